// Each way with global prefetch has a price, so plans print all of them and choose none.

import { type Channel, type Consumer, channelItems, consumerItems } from '../../api/connections.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { collectItems } from '../../async/items.ts';
import { exactPatterns } from '../../queues/quorum/policies.ts';
import { lines } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { permitKey } from '../../versions/config-settings.ts';
import { type Rollout, settingsCommands } from './advised-settings.ts';
import type { Verdict } from './verdict.ts';

export const permitGlobalQos = `${permitKey('global_qos')} = true`;
export const denyGlobalQos = `${permitKey('global_qos')} = false`;

export interface PrefetchWays {
  /** Installs a file of settings. */
  readonly rollout?: Rollout;
  /** The nodes cannot deny it before the conversion. */
  readonly cannotDeny?: boolean;
  /** Returns the command with `--keep-classic`, and with the file that permits global prefetch, if one is needed. */
  readonly keep?: (pattern: string, file?: string) => string;
  /** The present value of `--keep-classic`. */
  readonly kept?: string | undefined;
}

/** Joins the findings about global prefetch into one, and adds the ways with their prices and commands. */
export function withPrefetchWays(verdicts: readonly Verdict[], ways: PrefetchWays = {}): readonly Verdict[] {
  const all = verdicts.filter(({ rule }) => rule === 'global-prefetch' || rule === 'celery-prefetch');
  const objects = all.flatMap((verdict) => verdict.objects ?? []);
  // The logs add nothing to the consumers that are connected.
  const shown = all.filter((one) => objects.length === 0 || one.objects !== undefined || !isOfConversion(one));
  const blockers = shown.filter(({ level }) => level === 'blocker');
  const [main] = [...blockers, ...shown];
  if (main === undefined) return verdicts;
  const { vhost: _, summary: __, override, ...rest } = main;
  const joined: Verdict = {
    ...rest,
    ...(override !== undefined && blockers.every((one) => one.override === override) && { override }),
    ...(objects.length > 0 && { objects }),
    problem: [...new Set(shown.map(({ problem }) => problem))].join('\n'),
    advice: waysText(all, ways),
    separator: '\n',
  };
  return verdicts.flatMap((verdict) => (verdict === all[0] ? joined : all.includes(verdict) ? [] : verdict));
}

const isOfConversion = ({ check }: Verdict): boolean => check === 'clients';

function waysText(found: readonly Verdict[], { rollout = {}, keep, kept, cannotDeny }: PrefetchWays): string {
  const [converts, needsPermit] = [found.some(isOfConversion), !found.every(isOfConversion)];
  const isCelery = found.some(({ rule }) => rule === 'celery-prefetch');
  const names = [...new Set(found.flatMap(({ objects = [] }) => objects.map(({ name }) => name)))].toSorted();
  const pattern = [kept ?? [], exactPatterns(names).map((one) => one.pattern)].flat().join('|');
  const keeping = keep && names.length > 0 ? (file?: string) => keep(pattern, file) : undefined;
  const permitting = keeping ? { put: rollout.put, command: keeping } : rollout;
  const unnamed = converts && !keeping ? ' Name them with --keep-classic, or start the consumers and plan again.' : '';
  const denying = cannotDeny
    ? '  This needs an upgrade to 3.13 first.'
    : isCelery
      ? '  Only if no task ever waits, type the commands in docs/upgrade-from-3.md#global-prefetch.'
      : settingsCommands([denyGlobalQos], rollout);
  return lines(
    `${isCelery ? 'Celery workers are connected, and they use' : 'Celery uses'} it by default. Choose one of these:`,
    `- Keep it. ${keepPrice}${unnamed}`,
    needsPermit ? settingsCommands([permitGlobalQos], permitting) : keeping && `  ${keeping()}`,
    `- ${changeText} Then plan again${needsPermit ? '. You can then deny it without harm' : ''}.`,
    `- Deny it. ${denyPrice}`,
    denying,
  );
}

const keepPrice =
  'The queues of its consumers must stay classic. On 4.x they have no replicas, and each is down while its node is.';

const denyPrice =
  'The prefetch then counts for each consumer, and cannot change. A Celery worker stalls once it holds 4 tasks per process that wait for an ETA, countdown or retry.';

const changeText =
  'Change the clients to a prefetch for each consumer. In Celery, set worker_prefetch_multiplier = 0; a worker then takes all ready tasks. Or stop Celery 5.5 or later, convert its queues, and start it with task_default_queue_type = "quorum" and a new topic exchange.';

/** For a report that has no command to repeat. */
export const prefetchChoices = [
  `To keep it, have ${permitGlobalQos} set on every node, and add --permitted global_qos to this check. ${keepPrice}`,
  `Or accept the denial. ${denyPrice}`,
  changeText,
].join('\n');

/** Returns the consumers whose channel has a global prefetch. */
export function withGlobalPrefetch(consumers: readonly Consumer[], channels: readonly Channel[]): readonly Consumer[] {
  const names = new Set(channels.filter((one) => Number(one.global_prefetch_count) > 0).map(({ name }) => name));
  return consumers.filter(({ channel_details: channel }) => names.has(channel?.name));
}

/** Lists the connected consumers with a global prefetch; none if the version does not report it. Throws API errors. */
export async function listGlobalPrefetch(api: ManagementApi, version: string): Promise<readonly Consumer[]> {
  if (!hasFeature(version, 'global_prefetch_of_channel')) return [];
  const [consumers, channels] = await Promise.all([
    collectItems(consumerItems(api, undefined, ['queue', 'channel_details'])),
    collectItems(channelItems(api, ['name', 'global_prefetch_count'])),
  ]);
  return withGlobalPrefetch(consumers, channels);
}
