import { commandToType } from '../../advice.js';
import { listQueues } from '../../api/queues.js';
import { asRecord } from '../../api/shapes.js';
import { isSyncing } from '../../checks/mirrors.js';
import { runsAtLeast } from '../../checks/node-queries.js';
import { initialSyncPending } from '../../checks/quorum.js';
import {
  isReplicated,
  listAllCopies,
  listLiveCopiesOn,
  type QueueCopies,
  queueKey,
  queueTitle,
} from '../../checks/survey/queue-copies.js';
import { viewFrom } from '../../checks/views.js';
import type { Member, QueryableMember } from '../../cluster/runs/member.js';
import { replacedNode } from '../../cluster/runs/run-options.js';
import { toolWords } from '../../cluster/tool-words.js';
import { CheckFailed } from '../../errors.js';
import { parseToolJson } from '../../ssh/rabbitmqctl.js';
import type { Engine } from '../engine/engine.js';
import type { NodeContext, Step } from '../engine/node-turn.js';
import { changeReplicas, type ReplicaChangeFailure } from '../steps/replicas.js';
import type { JoinFacts } from './join-steps.js';
import { isDeferredUntilForget, needsNodeForMajority } from './leave-steps.js';
import { leavingNodeContext } from './rollback.js';

/** Selects the quorum queues and streams that need a replica on a node. */
export type ReplicaFilter = (queue: QueueCopies) => boolean;

/** The extra steps that give a joining node its replicas. */
export const growSteps = (wanted: (engine: Engine) => ReplicaFilter): readonly Step<JoinFacts>[] => [
  { state: 'grow', isDone: () => false, perform: (context) => addReplicas(context, wanted(context.engine)) },
  { state: 'await-sync', isDone: () => false, perform: awaitSync },
];

/** Adds replicas to the node until none is missing: a queue may be declared at any time. */
export async function addReplicas(context: NodeContext, wanted: ReplicaFilter): Promise<void> {
  const { engine } = context;
  let lastError = '';
  // Streams whose outdated replica was deleted still need a new one; those that cannot grow are skipped.
  const overruled = new Map<string, boolean>();
  await engine.lock.check();
  const poll = async (): Promise<true | string> => {
    const missing = await findMissingReplicas(context, (queue) => overruled.get(queueKey(queue)) ?? wanted(queue));
    if (missing.length === 0) return true;
    const failures = await changeReplicas(context, 'add', missing);
    lastError = failures[0]?.message ?? lastError;
    const { deleted = [], stuck = [] } = await deleteStaleReplicas(context, failures);
    for (const stream of [...deleted, ...stuck]) overruled.set(queueKey(stream), deleted.includes(stream));
    return `${missing.length} replica${missing.length === 1 ? '' : 's'} to add${lastError === '' ? '' : `: ${lastError}`}`;
  };
  // A peer may learn of a new queue a moment later.
  await context.wait(poll, { every: 3000, times: 2 });
}

/** Returns the wanted queues that lack a replica on the node, according to a peer. Throws API errors. */
export async function findMissingReplicas(
  { member, engine }: NodeContext,
  wanted: ReplicaFilter,
): Promise<readonly QueueCopies[]> {
  const copies = await engine.fromPeers(member, listAllCopies);
  return copies.filter((queue) => isReplicated(queue) && wanted(queue) && !queue.members.includes(member.name));
}

/** Waits until all replicas on the node are up and have reached the position that their leaders had at the first check. */
export async function awaitSync(context: NodeContext): Promise<void> {
  const { member, engine } = context;
  const lag = new ReplicaLag(member);
  const poll = async (): Promise<true | string> => {
    const copies = (await engine.fromPeers(member, (peer) => listLiveCopiesOn(member.name, peer))).filter(isReplicated);
    const offline = copies.filter(({ online }) => !online.includes(member.name));
    if (offline.length > 0) return `the replica of ${offline[0]?.name} is not online yet`;
    const behind = await engine.fromPeers(member, (peer) => lag.describe(copies, peer));
    if (behind !== undefined) return behind;
    const unreadable = await describeUnreadableStreams(copies, member);
    if (unreadable !== undefined) return unreadable;
    const { syncing, manual } = await engine.fromPeers(member, (peer) => listUnsyncedMirrors(member.name, peer));
    if (syncing.length > 0) return `mirrors of ${syncing.join(', ')} are synchronising`;
    if (manual.length > 0) unsynchronised = manual;
    return true;
  };
  let unsynchronised: readonly string[] = [];
  await context.wait(poll, { every: 2000, times: 2 });
  if (unsynchronised.length === 0) return;
  context.warn(
    `these mirrors on the node need manual synchronisation: ${unsynchronised.join(', ')}. For each: ${commandToType('sync_queue', ['NAME'], { vhost: 'VHOST' })}`,
  );
}

/**
 * A node closes the connections of stream consumers until it is a member of the stream coordinator, which adds one
 * node every 30 s (rabbit_stream_coordinator:maybe_resize_coordinator_cluster/0). Until then, `stream_status` fails
 * on that node too.
 */
async function describeUnreadableStreams(copies: readonly QueueCopies[], member: Member): Promise<string | undefined> {
  const stream = copies.find(({ type }) => type === 'stream');
  if (stream === undefined) return undefined;
  try {
    await fetchReplicaStatus(stream, member);
    return undefined;
  } catch (error) {
    if (!(error instanceof CheckFailed)) throw error;
    return `the node does not serve streams yet: ${error.message}`;
  }
}

/**
 * Tracks whether a node's replicas have caught up with their leaders. Since 3.13 the node reports this for quorum
 * queues. For streams and older versions, compares log positions with the leader's position at the first query, because
 * followers of a busy queue always lag.
 */
class ReplicaLag {
  readonly #member: Member;
  readonly #goals = new Map<string, number>();
  readonly #reached = new Set<string>();

  constructor(member: Member) {
    this.#member = member;
  }

  /** Describes a lagging replica; undefined if none lags. Throws the node tool's errors. */
  async describe(copies: readonly QueueCopies[], via: QueryableMember): Promise<string | undefined> {
    if (await initialSyncPending(this.#member)) return 'quorum queue replicas are still synchronising';
    const reportsInitialSync = await runsAtLeast(this.#member, '3.13.0');
    for (const queue of copies.filter(({ type }) => type === 'stream' || !reportsInitialSync)) {
      const key = queueKey(queue);
      if (this.#reached.has(key)) continue;
      const { goal, own } = parseLogPositions(await fetchReplicaStatus(queue, via), this.#member.name);
      if (goal === undefined) return `${queue.name} has no leader`;
      const wanted = this.#goals.get(key) ?? goal;
      this.#goals.set(key, wanted);
      if (own === undefined || own < wanted)
        return `the replica of ${queue.name} is at position ${own ?? '?'} of ${wanted}`;
      this.#reached.add(key);
    }
    return undefined;
  }
}

async function fetchReplicaStatus({ name, vhost, type }: QueueCopies, { name: peer, node }: QueryableMember) {
  const [tool, command] =
    type === 'stream' ? ['rabbitmq-streams', 'stream_status'] : ['rabbitmq-queues', 'quorum_status'];
  const args = toolWords(command, [name], { vhost, formatter: 'json' });
  const { code, stdout, stderr } = await node.tool(tool, args, { quiet: true, deadline: 120_000 });
  const rows = parseToolJson(stdout);
  if (code === 0 && Array.isArray(rows)) return rows.map(asRecord);
  throw new CheckFailed(`${tool} ${command} ${name} failed on ${peer} with code ${code}`, {
    node: peer,
    hint: stderr.trim() || stdout.trim(),
  });
}

type ReplicaStatusRow = Readonly<Record<string, unknown>>;

/** Returns the positions of the leader and the node: the log index for quorum queues, the offset for streams. */
export function parseLogPositions(
  rows: readonly ReplicaStatusRow[],
  node: string,
): { readonly goal?: number; readonly own?: number } {
  const leader = rows.find((row) => ['leader', 'writer'].includes(String(row['Raft State'] ?? row.role)));
  const nodeRow = rows.find((row) => String(row['Node Name'] ?? row.node) === node);
  const goal = leader && numberIn(leader, ['Commit Index', 'committed_offset', 'committed_chunk_id']);
  const position =
    nodeRow && numberIn(nodeRow, ['Last Written', 'Last Log Index', 'Log Index', 'offset', 'committed_offset']);
  // An empty stream has no offset yet.
  return { ...(leader && { goal: goal ?? 0 }), ...(nodeRow && { own: position ?? 0 }) };
}

function numberIn(row: ReplicaStatusRow, keys: readonly string[]): number | undefined {
  return keys.map((key) => Number.parseInt(String(row[key]), 10)).find(Number.isFinite);
}

/** Names of the classic queues with an unsynchronised mirror on a node (before 4.0). */
export interface UnsyncedMirrors {
  readonly syncing: readonly string[];
  /** Queues whose policy requires manual synchronisation. */
  readonly manual: readonly string[];
}

/** Returns the node's unsynchronised mirrors, according to `via`. Throws API errors. */
async function listUnsyncedMirrors(node: string, via: QueryableMember): Promise<UnsyncedMirrors> {
  const queues = await listQueues(via.node.api, undefined, [
    'type',
    'state',
    'slave_nodes',
    'synchronised_slave_nodes',
    'sync_messages',
  ]);
  const includesNode = (list: unknown) => Array.isArray(list) && list.includes(node);
  const unsynced = queues.filter(
    (queue) => includesNode(queue.slave_nodes) && !includesNode(queue.synchronised_slave_nodes),
  );
  const names = (selected: typeof queues) => selected.map(({ name = '' }) => name);
  return { syncing: names(unsynced.filter(isSyncing)), manual: names(unsynced.filter((queue) => !isSyncing(queue))) };
}

/**
 * Deletes the replicas of a dead, replaced node that keep their streams from growing. A stream refuses a new replica
 * while another one lags by more than 10 s (rabbit_stream_coordinator:add_replica/2).
 *
 * Returns these streams, and those that cannot grow: before 3.12.5, RabbitMQ does not delete the replica of a node that is down.
 * Throws if no peer answers.
 */
async function deleteStaleReplicas(
  context: NodeContext,
  failures: readonly ReplicaChangeFailure[],
): Promise<{ readonly deleted?: readonly QueueCopies[]; readonly stuck?: readonly QueueCopies[] }> {
  const { engine, member } = context;
  const { options, nodes } = engine.plan;
  const old = nodes.find(({ name }) => name === replacedNode(options));
  if (old === undefined) return {};
  const refused = new Set(
    failures.filter(({ message }) => message.includes('out_of_sync_replica')).map(({ queue }) => queueKey(queue)),
  );
  if (refused.size === 0) return {};
  const copies = await engine.fromPeers(member, (peer) => listLiveCopiesOn(old.name, peer));
  const blocked = copies.filter((queue) => refused.has(queueKey(queue)) && !needsNodeForMajority(queue, old.name));
  if (blocked.length === 0) return {};
  const views = await engine.fromPeers(member, viewFrom);
  if (views.some(({ name, running }) => name === old.name && running === true)) return {};
  await engine.lock.check();
  const refusals = await changeReplicas(leavingNodeContext(engine, old, 'grow'), 'delete', blocked);
  const deleted = blocked.filter((stream) => !refusals.some(({ queue }) => queue === stream));
  if (deleted.length > 0)
    context.note(
      `deleted the outdated replicas on ${old.name} first: ${deleted.map(queueTitle).join(', ')}. If this run stops, check that each gets a replica on ${member.name}`,
    );
  const stuck = refusals.filter(isDeferredUntilForget).map(({ queue }) => queue);
  const [first] = stuck;
  if (first !== undefined) {
    context.warn(
      `these streams get no replica on the node, because RabbitMQ before 3.12.5 keeps their outdated replica on ${old.name}: ${stuck.map(queueTitle).join(', ')}. To see the replicas: ${commandToType('stream_status', [first.name], { vhost: first.vhost })}`,
    );
  }
  return { deleted, stuck };
}
