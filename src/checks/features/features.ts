import type { Fields } from '../../api/definitions.ts';
import { type FeatureFlag, listFeatureFlags, listUsedDeprecatedFeatures } from '../../api/feature-flags.ts';
import { CheckFailed } from '../../errors.ts';
import { readContainerLog } from '../../machines/containers/container-log.ts';
import { script } from '../../ssh/script.ts';
import { runAsRoot } from '../../ssh/sudo.ts';
import { commandToType, lines, migrationAdvice } from '../../text/advice.ts';
import { type CheckedKind, findRefusals } from '../../versions/refusals/refusals.ts';
import { unreportedFeatures } from '../../versions/version-requirements.ts';
import { logEntries, logText, withoutCutEntry } from '../facts/log-entries.ts';
import { hiddenVhosts, hiddenVhostsReason } from '../facts/missing-data.ts';
import { firstNode, type NamedNode } from '../facts/node-queries.ts';
import { answering, type Snapshot } from '../facts/snapshot.ts';
import { type HealthFinding, joinNames, notChecked, type Outcome } from '../finding.ts';
import { distinctVersions } from '../nodes/versions.ts';
import { judgeDefinitions, type KnownQueues, queuesAndPolicies } from '../topology/live-definitions.ts';
import { type FlagMember, flagObstacle, khepriObstacle, readFlagMembers } from './flag-guard.ts';
import { enablesRiskyFlag, type FlagRisk, judgeRiskyFlag, mayHaveOldQueues } from './old-queues.ts';

/** Returns one finding for each deprecated feature that the broker or its definitions show to be in use. */
export async function checkDeprecatedFeatures(
  snapshot: Pick<Snapshot, 'nodes' | 'queueList' | 'hiddenVhosts'>,
): Promise<Outcome> {
  // Kept outside the callback, so that these findings survive a failure to list the queues.
  const reported: HealthFinding[] = [];
  const defined = await firstNode(snapshot, 'deprecated-features', async (member) => {
    const used = await reportedFeatures(member);
    if (used === undefined) return [];
    reported.push(...used);
    const version = member.overview.rabbitmq_version ?? '';
    const others = unreportedFeatures(version).filter((name) => !used.some((one) => featureOf(one) === name));
    const inDefinitions = await featuresInDefinitions(member, version, others, undefined, snapshot.queueList?.promise);
    for (const [name, users] of inDefinitions) reported.push(inUse(name, users));
    const hidden = await (snapshot.hiddenVhosts?.({}) ?? hiddenVhosts(member.node.api));
    if (hidden.length > 0) throw new CheckFailed(hiddenVhostsReason(hidden));
    return [];
  });
  return { ...defined, found: [...reported, ...defined.found] };
}

/** Returns the features that the broker itself reports as used; undefined before 3.13, which cannot list them. */
export async function reportedFeatures({ node }: NamedNode): Promise<readonly HealthFinding[] | undefined> {
  const used = await listUsedDeprecatedFeatures(node.api);
  return used?.flatMap(({ name, desc, doc_url: page }) => {
    const advice =
      [desc, page].filter(Boolean).join('\n') || commandToType('list_deprecated_features', [], { used: true });
    return name === undefined
      ? []
      : [inUse(name, name === 'classic_queue_mirroring' ? lines(advice, migrationAdvice()) : advice)];
  });
}

const inUse = (name: string, advice: string): HealthFinding => ({
  check: 'deprecated-features',
  level: 'warning',
  objects: [{ kind: 'deprecated_feature', name }],
  advice,
  problem: `${name} is in use but deprecated: a later version will remove it`,
});

export const featureOf = ({ objects }: HealthFinding): string => objects?.[0]?.name ?? '';

/** Maps each of `features` that queues or policies use to a text that names them, with the next step. */
export async function featuresInDefinitions(
  { node }: NamedNode,
  version: string,
  features: readonly string[],
  ignores?: ObjectFilter,
  known?: KnownQueues,
): Promise<ReadonlyMap<string, string>> {
  const permitted = new Map(features.map((name) => [name, false]));
  const refused = await judgeDefinitions(
    node.api,
    queuesAndPolicies,
    (kind, object) =>
      findRefusals(kind, object, { version, permitted }).filter(({ feature = '' }) => permitted.has(feature)),
    ignores,
    known,
  );
  const texts = new Map<string, string>();
  for (const { feature = '', objects, remedy } of refused) {
    texts.set(feature, `${texts.get(feature) ?? ''}\nUsed by ${objects}. ${remedy}`.trim());
  }
  return texts;
}

export type ObjectFilter = (kind: CheckedKind, object: Fields) => boolean;

export interface LoggedFeature {
  readonly name: string;
  /** The day of the latest warning, such as `2026-03-01`; undefined if the log has another time format. */
  readonly day: string | undefined;
  /** Logged in the last two days. A node repeats the warning at most once a day. */
  readonly isRecent: boolean;
}

/** Searches a node's log files and journal for deprecation warnings. Throws CheckFailed and the errors of `runAsRoot`. */
export async function loggedFeatures(
  { name, node }: NamedNode,
  unit: string,
  files: readonly string[],
): Promise<readonly LoggedFeature[]> {
  const { host } = node;
  const argv = ['sh', '-c', logScript, 'rabbitctl', unit];
  const options = { deadline: 60_000 };
  const printed =
    host.container && !files.some((file) => file.startsWith('/'))
      ? await readContainerLog(host.container, { lines: 200_000, bytes: 32 * 2 ** 20 })
      : undefined;
  const entries = logEntries(printed?.isShortened ? withoutCutEntry(printed.text) : (printed?.text ?? ''));
  const input = `${logText(entries.filter(({ text }) => text.startsWith('Deprecated features: ')))}\n`;
  const { code, stdout, stderr } = await (host.container
    ? host.run([...argv, ...(printed ? ['-'] : files)], { ...options, input })
    : runAsRoot(host, [...argv, ...files], options));
  if (code !== 0) throw new CheckFailed(`the log of ${name} cannot be searched`, { node: name, hint: stderr.trim() });
  const [firstRecentDay = '', ...rows] = stdout.trim().split('\n');
  const latest = new Map<string, LoggedFeature>();
  for (const line of rows.toSorted()) {
    const [feature = '', day] = line.trim().split(' ');
    latest.set(feature, { name: feature, day, isRecent: day !== undefined && day >= firstRecentDay });
  }
  return [...latest.values()];
}

// $1 is the unit, the rest are log files, or - for stdin. Prints the first day that counts as recent, then lines of feature and day.
const logScript = `
export LC_ALL=C${script('checks/facts/scripts/log-entries.sh')}unit=$1; shift
date -d "@$(($(date +%s) - 172800))" +%F || exit
readable=
for log; do [ ! -f "$log" ] && [ "$log" != - ] || readable=yes; done
[ -n "$readable$(journalctl -q -u "$unit" -n 1 --no-pager 2>/dev/null)" ] || { echo "it has neither a log file nor a journal" >&2; exit 1; }
{
  [ "$1" != - ] || cat
  journalctl -u "$unit" -o cat --since=-3d -n 200000 --no-pager 2>/dev/null | mark_cut
  for log; do for file in "$log" "$log.0" "$log.1"; do [ ! -f "$file" ] || end_of_file 200000000 "$file"; done; done
} | select_entries 'Deprecated features: ' | awk '
  match($0, /Deprecated features: \`[a-z0-9_]+/) {
    name = substr($0, RSTART + 22, RLENGTH - 22)
    print name, (match($0, /20[0-9][0-9]-[0-9][0-9]-[0-9][0-9]/) ? substr($0, RSTART, 10) : "")
  }' | sort -u
`;

/** Finds disabled stable feature flags. */
export function checkStableFlags(
  flags: readonly FeatureFlag[],
  members: readonly FlagMember[],
  risk: FlagRisk = {},
): readonly HealthFinding[] {
  // During an upgrade, the newer version's flags cannot be enabled yet.
  if (distinctVersions(members.map(({ version }) => version)).length > 1) return [];
  const disabled = flags.filter(isStableAndOff);
  const names = disabled.flatMap(({ name }) => name ?? []);
  if (names.length === 0) return [];
  const problem = `stable feature flags are off: ${joinNames(names)}`;
  const objects = names.map((name) => ({ kind: 'feature_flag' as const, name }));
  return [
    { check: 'feature-flags', level: 'warning', objects, problem, advice: enableFlagsText(disabled, members, risk) },
  ];
}

const isStableAndOff = ({ state, stability }: FeatureFlag): boolean => state === 'disabled' && stability === 'stable';

/** Runs `checkStableFlags` on a snapshot. Sends no request during an upgrade. */
export async function checkFeatureFlags(snapshot: Snapshot): Promise<Outcome> {
  const versions = answering(snapshot.nodes).map(({ overview }) => overview.rabbitmq_version);
  if (new Set(versions).size > 1) return notChecked(['feature-flags'], mixedVersions);
  return firstNode(snapshot, 'feature-flags', async ({ node }) => {
    const flags = await listFeatureFlags(node.api);
    if (!flags.some(isStableAndOff)) return [];
    const members = await readFlagMembers(node.api, answering(snapshot.nodes));
    // A member that only its peers describe may run another version.
    if (distinctVersions(members.map(({ version }) => version)).length > 1) throw new CheckFailed(mixedVersions);
    const tools = snapshot.apiOnly ? [] : [node];
    return checkStableFlags(flags, members, mayHaveOldQueues(flags, versions[0]) ? await judgeRiskyFlag(tools) : {});
  });
}

const mixedVersions = 'the nodes run different versions';

const khepriCaveat =
  'khepri_db moves all metadata to Khepri. This cannot be undone, and deletes the waiting messages of the delayed-message plugin and the retained messages of MQTT.';

/**
 * Returns the commands that enable the flags, or what must happen first. `members` are all members of the cluster.
 * Experimental flags (khepri_db before 4.2) need --experimental.
 */
export function enableFlagsText(
  flags: readonly FeatureFlag[],
  members: readonly FlagMember[],
  risk: FlagRisk = {},
): string {
  const uneven = flagObstacle(members);
  if (uneven !== undefined) return `Leave the flags off for now: ${uneven}`;
  const { obstacle, unchecked } = flags.some(({ name }) => enablesRiskyFlag(name)) ? risk : {};
  if (obstacle !== undefined) return `Leave the flags off for now. ${obstacle}`;
  const others = flags.filter(({ name }) => name !== 'khepri_db');
  const withKhepri = others.length < flags.length;
  const noKhepri = withKhepri ? khepriObstacle(members) : undefined;
  if (noKhepri !== undefined) {
    const rest =
      others.length > 0 ? `\nThe other flags are not affected. ${enableFlagsText(others, members, risk)}` : '';
    return `Leave khepri_db off for now: ${noKhepri}${rest}`;
  }
  const commands = flags.map(({ name = 'NAME', stability }) =>
    commandToType('enable_feature_flag', [name], { experimental: stability === 'experimental' }),
  );
  const caveat = withKhepri ? `${khepriCaveat} ` : '';
  return lines(
    unchecked,
    `${caveat}Turn ${flags.length === 1 ? 'it' : 'them'} on when all nodes are up:`,
    lines(...commands),
  );
}
