import { commandToType } from '../../advice.js';
import { getFullOverview, getOverview, identityColumns } from '../../api/overview.js';
import { listQueues, type Queue } from '../../api/queues.js';
import { asRecord } from '../../api/shapes.js';
import { isLeaderless } from '../../checks/leaders.js';
import { joinNames, queueName } from '../../checks/message-parts.js';
import { hasStaleMirror, syncsAutomatically } from '../../checks/mirrors.js';
import type { Cluster } from '../../cluster/cluster.js';
import type { Member } from '../member.js';
import type { Verdict } from '../preflight/verdict.js';

/** The state of the cluster before the run, for the final verification. */
export interface Baseline {
  /** Durable queues that outlive a restart, as `VHOST\0NAME`, sorted. */
  readonly queues: readonly string[];
  /** The `queues` that have no leader. */
  readonly leaderless: readonly string[];
  /** The `queues` with unsynchronised mirrors that do not synchronise automatically. */
  readonly unsynchronised?: readonly string[];
  readonly messages: number;
  /** Leaders by node, of queues and streams of every type. */
  readonly leaders: Readonly<Record<string, number>>;
  readonly connections: number;
  readonly members: readonly string[];
  /** RabbitMQ's version by node. */
  readonly versions: Readonly<Record<string, string>>;
}

/** Captures the current state of the cluster. API errors propagate. */
export async function takeBaseline(cluster: Cluster, members: readonly Member[]): Promise<Baseline> {
  const [queues, overview, versions] = await Promise.all([
    listQueues(cluster.api, undefined, columns),
    getFullOverview(cluster.api),
    Promise.all(
      members.map(async ({ name, node }) => {
        const { rabbitmq_version: version = '' } = await getOverview(node.api, identityColumns);
        return [name, version] as const;
      }),
    ),
  ]);
  const durable = queues.filter(outlivesRestart);
  const mirrored = durable.filter((queue) => hasStaleMirror(queue) && !syncsAutomatically(queue));
  return {
    queues: durable.map(identityOf).toSorted(),
    leaderless: durable.filter(isLeaderless).map(identityOf).toSorted(),
    ...(mirrored.length > 0 && { unsynchronised: mirrored.map(identityOf).toSorted() }),
    messages: overview.queue_totals?.messages ?? 0,
    leaders: leadersOf(queues),
    connections: overview.object_totals?.connections ?? 0,
    members: members.map(({ name }) => name).toSorted(),
    versions: Object.fromEntries(versions),
  };
}

const columns = [
  ...['type', 'node', 'leader', 'state', 'durable', 'auto_delete', 'exclusive'],
  ...['arguments', 'effective_policy_definition', 'slave_nodes', 'synchronised_slave_nodes'],
];

/** Excludes queues that depend on their clients: exclusive, auto-delete and expiring ones, such as MQTT sessions. */
const outlivesRestart = (queue: Queue): boolean =>
  queue.durable === true && queue.auto_delete !== true && queue.exclusive !== true && !expires(queue);

const expires = ({ arguments: args, effective_policy_definition: policy }: Queue): boolean =>
  asRecord(args)['x-expires'] !== undefined || asRecord(policy).expires !== undefined;

const identityOf = ({ vhost, name }: Queue): string => `${vhost}\0${name}`;

function leadersOf(queues: readonly Queue[]): Readonly<Record<string, number>> {
  const leaders: Record<string, number> = {};
  for (const { leader, node } of queues) {
    const at = leader ?? node;
    if (at !== undefined) leaders[at] = (leaders[at] ?? 0) + 1;
  }
  return leaders;
}

/** Queues that were there before and are gone, as `VHOST\0NAME`. */
export const missingQueues = (before: Baseline, after: Baseline): readonly string[] =>
  missing(before.queues, after.queues);

/** Returns the baseline without the given queues. */
export function withoutQueues(before: Baseline, gone: readonly string[]): Baseline {
  return { ...before, queues: missing(before.queues, gone), leaderless: missing(before.leaderless, gone) };
}

/** Compares two baselines. Missing queues, leaders and members are blockers; other changes are only reported. */
export function compareBaseline(before: Baseline, after: Baseline): readonly Verdict[] {
  const check = 'verify';
  const gone = missingQueues(before, after).map(nameOf);
  const leaderless = missing(after.leaderless, before.leaderless).map(nameOf);
  const members = missing(before.members, after.members);
  const blocker = (names: readonly string[], what: string): Verdict[] =>
    names.length === 0 ? [] : [{ check, level: 'blocker', message: `${what}: ${joinNames(names)}` }];
  const versions = [...new Set(Object.values(after.versions))];
  const summary = `${after.queues.length} durable queues (${before.queues.length} before), ${after.connections} connections (${before.connections}), leaders ${leadersText(after)} (${leadersText(before)}), ${versions.join(' and ')}. Messages according to the statistics, which lag behind: ${after.messages} (${before.messages})`;
  return [
    ...blocker(gone, 'queues that existed before are missing'),
    ...blocker(leaderless, 'queues have lost their leader'),
    ...blocker(members, 'previous members are missing'),
    ...messageDropWarnings(before, after),
    ...mirrorWarnings(before, after),
    ...idleNodeWarnings(before, after),
    ...(versions.length > 1
      ? [{ check, level: 'warning', message: `members run ${versions.join(' and ')}` } as const]
      : []),
    { check, level: 'ok', message: summary },
  ];
}

/** A steep drop is only a warning: consumers keep taking messages, and statistics lag after a restart. */
function messageDropWarnings(before: Baseline, after: Baseline): readonly Verdict[] {
  if (after.messages >= before.messages / 2) return [];
  const message = `the statistics count ${after.messages} messages, down from ${before.messages}. They lag behind after a restart, and consumers take messages: check again in a minute (${commandToType('list_queues', ['name', 'messages'])})`;
  return [{ check: 'verify', level: 'warning', message }];
}

/** Warns about newly unsynchronised mirrors. Those on the nodes restarted last are still empty. */
function mirrorWarnings(before: Baseline, after: Baseline): readonly Verdict[] {
  const names = missing(after.unsynchronised ?? [], before.unsynchronised ?? []).map(nameOf);
  if (names.length === 0) return [];
  const message = `some mirrors of ${joinNames(names)} are no longer synchronised. When the queue can be blocked for a while: ${commandToType('sync_queue', ['NAME'])}`;
  return [{ check: 'verify', level: 'warning', message }];
}

/** Warns about nodes that no longer lead any queue. Ignores nodes that led only a few, where this can be chance. */
function idleNodeWarnings(before: Baseline, after: Baseline): readonly Verdict[] {
  const idle = after.members.filter((name) => (before.leaders[name] ?? 0) >= 3 && (after.leaders[name] ?? 0) === 0);
  if (idle.length === 0) return [];
  const message = `${joinNames(idle)} ${idle.length === 1 ? 'leads' : 'lead'} no queue any more: ${commandToType('rebalance-leaders')}`;
  return [{ check: 'verify', level: 'warning', message }];
}

function missing(names: readonly string[], present: readonly string[]): readonly string[] {
  const known = new Set(present);
  return names.filter((name) => !known.has(name));
}

function nameOf(identity: string): string {
  const [vhost, name] = identity.split('\0');
  return queueName(vhost, name);
}

const leadersText = ({ leaders }: Baseline): string =>
  Object.entries(leaders)
    .toSorted()
    .map(([node, count]) => `${node}: ${count}`)
    .join(', ') || 'none';
