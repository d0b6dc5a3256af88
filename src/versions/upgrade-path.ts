import { compareVersions, features, hasFeature, isAtLeast, seriesOf } from './capabilities.ts';

export type PathVerdict =
  /** A rolling upgrade is supported. Includes upgrades within a series and to a higher package revision of the same version. */
  | { readonly kind: 'legal' }
  | { readonly kind: 'downgrade' }
  /** The target is newer than the tables, and they know no hop that must come first. */
  | { readonly kind: 'unknown' }
  /** `chain`: the series to go through, such as 3.8, 3.9, 3.10; empty if no path is supported. */
  | { readonly kind: 'illegal'; readonly chain: readonly string[]; readonly reason: string };

export interface PathFacts {
  /** khepri_db is on. */
  readonly khepri: boolean;
  /** All nodes stop before any is upgraded. */
  readonly fullStop?: boolean;
}

/**
 * The direct rolling upgrade targets of each series. Sources: RabbitMQ's upgrade guide (docs/upgrade.md, and
 * version-3.13's), release notes 3.8.0, 3.9.0, 3.10.0, 3.11.0, 3.12.0, 3.13.0, 4.0.1, 4.1.0, 4.2.0, 4.3.0, and the guide
 * rolling-upgrade of 4.4.
 */
export const hops: Readonly<Record<string, readonly string[]>> = {
  '3.7': ['3.8'],
  '3.8': ['3.9'],
  '3.9': ['3.10'],
  '3.10': ['3.11'],
  '3.11': ['3.12'],
  '3.12': ['3.13'],
  '3.13': ['4.0', '4.1', '4.2'],
  '4.0': ['4.1', '4.2'],
  '4.1': ['4.2'],
  '4.2': ['4.3', '4.4'],
  '4.3': ['4.4'],
  '4.4': [],
};

const newestSeries = Object.keys(hops).toSorted(compareVersions).at(-1) ?? '';

/** The newest series on which rabbitctl has run. The tables know later ones only from their notes and source. */
export const newestTestedSeries = '4.4';

/** Whether an upgrade enters a series that the tables know, but on which rabbitctl has never run. */
export const isUntestedHop = (from: string, to: string): boolean =>
  seriesOf(from) !== seriesOf(to) && compareVersions(seriesOf(to), newestTestedSeries) > 0 && !isBeyondTables(to);

/** Whether a version belongs to a series that is newer than all that the tables know. */
export const isBeyondTables = (version: string): boolean => compareVersions(seriesOf(version), newestSeries) > 0;

/**
 * Newest open-source patch of each series; later ones are accepted too. Source: the server's tags at v4.4.2 and the
 * website's oss-tags.json.
 */
export const newestPatch: Readonly<Record<string, string>> = {
  '3.8': '3.8.35',
  '3.9': '3.9.29',
  '3.10': '3.10.25',
  '3.11': '3.11.28',
  '3.12': '3.12.14',
  '3.13': '3.13.7',
  '4.0': '4.0.9',
  '4.1': '4.1.8',
  '4.2': '4.2.9',
  '4.3': '4.3.9',
  '4.4': '4.4.2',
};

/**
 * Minimum patch for a rolling upgrade to the next series. Sources: release notes 3.8.0 (from 3.7.18), 3.12.0 (from
 * 3.11.18).
 */
export const minimumPatch: Readonly<Record<string, string>> = { '3.7': '3.7.18', '3.11': '3.11.18' };

/** Whether RabbitMQ supports a rolling upgrade from one version to another. */
export function checkUpgradePath(from: string, to: string, { khepri, fullStop }: PathFacts): PathVerdict {
  const [source, target] = [seriesOf(from), seriesOf(to)];
  if (isBefore(to, from)) return { kind: 'downgrade' };
  if (source === target) return { kind: 'legal' };
  if (fullStop && needsFullStop(from, target)) return { kind: 'legal' };
  const chain = legalChain(from, to);
  if (isBeyondTables(target) && isAtLeast(source, newestSeries)) return { kind: 'unknown' };
  if (hops[source] === undefined || chain.length === 0) {
    const unknown = hops[source] === undefined ? source : target;
    return { kind: 'illegal', chain: [], reason: `this version of rabbitctl does not know RabbitMQ ${unknown}` };
  }
  // Release notes 4.0.1: only blue-green.
  if (source === '3.13' && khepri) {
    return {
      kind: 'illegal',
      chain: [],
      reason: 'khepri_db is enabled, and moving from 3.13 with Khepri to 4.x requires a new cluster',
    };
  }
  const least = minimumPatch[source];
  if (least !== undefined && !isAtLeast(from, least)) {
    return {
      kind: 'illegal',
      chain: [`${least} or a later ${source}`, ...chain.slice(1)],
      reason: `${chain[1]} requires upgrading from ${least} or later`,
    };
  }
  if (hops[source]?.includes(target)) return { kind: 'legal' };
  return { kind: 'illegal', chain, reason: 'it skips a required release series' };
}

/** The steps that only a stopped cluster can take. Source: the upgrade guide of 3.13. */
const needsFullStop = (from: string, target: string): boolean =>
  (seriesOf(from) === '3.6' && ['3.7', '3.8'].includes(target)) ||
  (seriesOf(from) === '3.7' && isAtLeast(from, '3.7.27') && target === '3.9');

/**
 * Returns the shortest upgrade path between two series, including both; empty if there is none. The path to a series
 * beyond the tables leads through the newest known one, and its last hop is unknown.
 */
export function legalChain(from: string, to: string): readonly string[] {
  const target = seriesOf(to);
  if (isBeyondTables(target) && !isBeyondTables(from)) {
    const known = legalChain(from, newestSeries);
    return known.length === 0 ? [] : [...known, target];
  }
  let paths: readonly (readonly string[])[] = [[seriesOf(from)]];
  while (paths.length > 0) {
    const found = paths.find((path) => path.at(-1) === target);
    if (found !== undefined) return found;
    paths = paths.flatMap((path) => (hops[path.at(-1) ?? ''] ?? []).map((next) => [...path, next]));
  }
  return [];
}

interface UpgradeCaveat {
  /** A change of behaviour concerns every hop that crosses its release. A text names two series: `4.1 → 4.2`. */
  readonly concerns: VersionSpan | string;
  readonly onlyIf?: (from: string, to: string) => boolean;
  readonly message: string;
  /** Concerns only a cluster that runs both versions. */
  readonly whileMixed?: true;
}

const isConcerned = ({ concerns, onlyIf }: UpgradeCaveat, from: string, to: string): boolean =>
  (typeof concerns === 'string'
    ? concerns === `${seriesOf(from)} → ${seriesOf(to)}`
    : entersSpan(concerns, from, to)) &&
  (onlyIf?.(from, to) ?? true);

export const closeChannelAdvice =
  'set consumer_timeout_response = close_channel in rabbitmq.conf. The running version does not boot with that key, so install it with --put';

/** The changes that 4.3.8 and 4.4.1 share. */
export const stricterHttpSpan: VersionSpan = { since: '4.3.8', until: '4.4.0', againSince: '4.4.1' };

/** Supported upgrades with a known caveat. Sources: release notes 3.13.4, 4.0.1, 4.1.8, 4.2.3, 4.3.0, 4.3.5, 4.3.8, 4.4.0, 4.4.1; server#11380, #15271, #17331; deps/rabbit/Makefile of v4.4.1. */
export const caveats: readonly UpgradeCaveat[] = [
  {
    concerns: '3.12 → 3.13',
    onlyIf: (from, to) => isAtLeast(from, '3.12.14') && !isAtLeast(to, '3.13.4'),
    message: 'from 3.12.14, upgrade to 3.13.4 or later (server#11380)',
  },
  {
    concerns: '4.1 → 4.2',
    onlyIf: (from, to) => !isAtLeast(from, '4.1.8') && !isAtLeast(to, '4.2.3'),
    whileMixed: true,
    message: 'federation between 4.1 and 4.2 needs 4.1.8 or 4.2.3 (server#15271)',
  },
  {
    concerns: '4.2 → 4.3',
    onlyIf: (_, to) => !isAtLeast(to, '4.3.5'),
    whileMixed: true,
    message: 'use 4.3.5 or later: it fixes queries of quorum queues between 4.2 and 4.3',
  },
  {
    concerns: { since: '4.3.0' },
    message:
      "classic queues and streams no longer time out a stuck consumer. A quorum queue cancels that consumer instead of closing the consumer's channel",
  },
  {
    concerns: { since: '4.3.0' },
    onlyIf: (_, to) => hasFeature(to, 'consumer_timeout_response'),
    message: `to have quorum queues close the channel of a stuck consumer as before, ${closeChannelAdvice}`,
  },
  {
    concerns: { since: '4.3.6' },
    message: 'a transaction may publish at most 10,000 messages (channel_tx_message_max)',
  },
  {
    concerns: stricterHttpSpan,
    message:
      'the HTTP API refuses a request for more than 1,000 messages in one fetch from a queue, refuses to publish during an alarm, and needs the tag administrator for some runtime parameters. Check the scripts that use it',
  },
  {
    concerns: { since: '4.3.9', until: '4.4.0', againSince: '4.4.2' },
    message:
      "changing or clearing a user's permissions, or setting its topic permissions, closes that user's connections to the virtual host, even if the change allows more. Check the scripts and definition files that set permissions",
  },
  {
    concerns: { since: '4.4.0' },
    message:
      'messages that were stored by 3.13 or earlier lose their AMQP 1.0 sections, and such stream entries lose their delivery mode, priority and expiration. If that matters, consume them before the upgrade',
  },
  {
    concerns: { since: '4.4.1' },
    message:
      'the definition of a policy may have at most 64 KiB (policies.max_definition_size), and a global parameter 128 KiB (runtime_parameters.global.max_value_size)',
  },
  {
    concerns: features.channel_max_of_256,
    message:
      'the default channel_max falls from 2,047 to 256. Unless rabbitmq.conf sets it, a connection cannot open more channels, and a client that insists on a higher limit cannot connect',
  },
  {
    concerns: { since: '4.4.0' },
    onlyIf: (from) => !isAtLeast(from, '4.3.7'),
    whileMixed: true,
    message:
      'if this upgrade also moves Erlang from 27 to 28 or later, upgrade to 4.3.7 first. Or keep Erlang 27 with --erlang 27, and upgrade Erlang afterwards',
  },
];

/** Returns the caveats of a supported upgrade. */
export function pathWarnings(from: string, to: string, fullStop = false): readonly string[] {
  const messages = caveats
    .filter(({ whileMixed }) => !(fullStop && whileMixed))
    .filter((caveat) => isConcerned(caveat, from, to))
    .map(({ message }) => message);
  return seriesOf(from) === seriesOf(to) ? messages : [...messages, ...olderPatchWarnings(from, to)];
}

/** Source: docs/upgrade.md, release notes 4.3.0: the newest patch of the old series first, then that of the new one. */
export function olderPatchWarnings(from: string, to: string): readonly string[] {
  const older = [from, to].flatMap((version) => {
    const newest = newestPatch[seriesOf(version)];
    return newest !== undefined && !isAtLeast(version, newest) ? [`${version} (${newest} has been released)`] : [];
  });
  return older.length === 0
    ? []
    : [`RabbitMQ recommends the newest patch of both series, rather than ${older.join(' and ')}`];
}

/** A release candidate comes before its release. */
function isBefore(one: string, other: string): boolean {
  const difference = compareVersions(one, other);
  if (difference !== 0) return difference < 0;
  return compareVersions(prereleaseKey(one), prereleaseKey(other)) < 0;
}

/**
 * Returns a sort key for the pre-release stage: 1.x for an alpha, 2.x for a beta, 3.1 for `4.3.0-rc.1`. A release sorts
 * last.
 */
function prereleaseKey(version: string): string {
  const [, stage = '', number = '0'] = /[-~](alpha|beta|rc)\.?(\d*)/.exec(version) ?? [];
  return `${{ alpha: 1, beta: 2, rc: 3 }[stage] ?? 4}.${number || '0'}`;
}

/** Returns `3.13.7` for 3.13; undefined for an unknown series. */
export const newestKnownPatch = (series: string): string | undefined => newestPatch[series];

/** The guide which-erlang also describes commercial and announced patches, which no advice names. */
const lastDescribedPatch: Readonly<Record<string, string>> = { ...newestPatch, '4.2': '4.2.11' };

/** Returns the newest patch whose Erlang versions are known, if `version` is a later patch of that series. */
export function lastKnownPatchBefore(version: string): string | undefined {
  const newest = lastDescribedPatch[seriesOf(version)];
  return newest !== undefined && !isAtLeast(newest, version) ? newest : undefined;
}

/** The versions that have a behaviour. */
export interface VersionSpan {
  readonly since: string;
  /** The first later version without it. */
  readonly until?: string;
  /** For a change that two series got in different patches: its first patch in the newer series. */
  readonly againSince?: string;
}

/** Whether the target has a behaviour that the current version lacks. */
export function entersSpan({ since, until, againSince }: VersionSpan, from: string, to: string): boolean {
  const reaches = (version: string, limit: string | undefined) => limit !== undefined && isAtLeast(version, limit);
  const has = (version: string) =>
    (reaches(version, since) && !reaches(version, until)) || reaches(version, againSince);
  return !has(from) && has(to);
}
