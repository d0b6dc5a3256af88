import { listQueues } from '../../api/queues.ts';
import { runsWith } from '../../checks/facts/node-queries.ts';
import { joinNames } from '../../checks/finding.ts';
import { isSyncing } from '../../checks/queue-health/mirrors.ts';
import { initialSyncPending } from '../../checks/queue-health/quorum.ts';
import {
  isReplicated,
  listLiveReplicasOn,
  listRecordedCopies,
  type QueueCopies,
  queueTitle,
} from '../../checks/survey/queue-copies.ts';
import type { Member, QueryableMember } from '../../cluster/stored-runs/member.ts';
import { replacedNode } from '../../cluster/stored-runs/run-options.ts';
import { toolWords } from '../../cluster/tool-words.ts';
import { counted } from '../../format/prose.ts';
import { parseToolJson } from '../../machines/broker/rabbitmqctl.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import type { Engine } from '../engine/engine.ts';
import type { NodeContext, Step } from '../engine/node-turn.ts';
import type { Poll, PollAnswer, Remaining } from '../engine/wait-until.ts';
import { LagTracker } from '../rolling/await-positions.ts';
import { askEveryMember, fromCluster } from './ask-members.ts';
import { changeReplicas, type ReplicaChangeFailure, successTracker } from './change-replicas.ts';
import { cleanUpQueues } from './interrupted-changes.ts';
import type { JoinFacts } from './join-steps.ts';
import { isDeferredUntilForget, needsNodeForMajority, readLiveCopies } from './leave-steps.ts';
import { findGroupsWithout } from './raft-members.ts';
import { leavingNodeContext } from './rollback.ts';

/** Selects the quorum queues and streams that need a replica on a node. */
export type ReplicaFilter = (queue: QueueCopies) => boolean;

/** The extra steps that give a joining node its replicas. */
export const growSteps = (wanted: (engine: Engine) => ReplicaFilter): readonly Step<JoinFacts>[] => [
  { state: 'grow', isDone: () => false, perform: (context) => addReplicas(context, wanted(context.engine)) },
  {
    state: 'await-sync',
    isDone: () => false,
    perform: async (context) => {
      const { engine } = context;
      await awaitSync(context);
      // That wait covers only the replicas that exist. A replacement checks for others before the old node leaves.
      if (replacedNode(engine.plan.options) === undefined) await completeReplicas(context, wanted(engine));
    },
  },
];

/** Proves that the node has all its replicas. If some are missing, adds them and waits until they are in sync. */
export async function completeReplicas(context: NodeContext, wanted: ReplicaFilter): Promise<void> {
  let isComplete = false;
  await context.wait(async () => {
    const { missing, recorded } = await readReplicas(context, wanted);
    isComplete = missing.length === 0 && (await findUnconfirmed(context, recorded)).length === 0;
    return true;
  });
  if (isComplete) return;
  await addReplicas(context, wanted);
  await awaitSync(context);
}

/** Adds replicas to the node until none is missing: a queue may be declared at any time. */
async function addReplicas(context: NodeContext, wanted: ReplicaFilter): Promise<void> {
  const { engine } = context;
  let lastError = '';
  const hasNewSuccess = successTracker();
  // Streams whose outdated replica was deleted still need a new one; those that cannot grow are skipped.
  const overruled = new Map<string, boolean>();
  await engine.lock.check();
  const read = () => readReplicas(context, (queue) => overruled.get(objectKey(queue)) ?? wanted(queue));
  const poll: Poll = async (progressed) => {
    const { missing, recorded } = await read();
    if (missing.length === 0) return confirmOrCorrect(context, recorded);
    const failures = await changeReplicas(context, 'add', missing);
    if (hasNewSuccess(missing, failures)) progressed();
    lastError = failures[0]?.message ?? lastError;
    const { deleted = [], stuck = [] } = await deleteStaleReplicas(context, failures);
    for (const stream of [...deleted, ...stuck]) overruled.set(objectKey(stream), deleted.includes(stream));
    const left = (await read()).missing.length;
    return left === 0 || `${counted(left, 'replica')} to add${lastError === '' ? '' : `: ${lastError}`}`;
  };
  // A peer may learn of a new queue a moment later.
  await context.wait(poll, { every: 3000, times: 2 });
}

/** Divides the wanted queues by whether their records list the node, according to a peer. Throws API errors. */
async function readReplicas(context: NodeContext, wanted: ReplicaFilter) {
  const copies = (await fromCluster(context, listRecordedCopies)).filter(
    (queue) => isReplicated(queue) && wanted(queue),
  );
  const isRecorded = ({ members }: QueueCopies) => members.includes(context.member.name);
  return { missing: copies.filter((queue) => !isRecorded(queue)), recorded: copies.filter(isRecorded) };
}

/** Returns the quorum queues whose own members lack the node. For streams, `awaitSync` asks the coordinator. */
function findUnconfirmed({ engine, member }: NodeContext, recorded: readonly QueueCopies[]) {
  const queues = recorded.filter(({ type }) => type === 'quorum');
  return engine.fromPeers(member, (peer) => findGroupsWithout(member.name, queues, peer.node));
}

/** Corrects a record that lists a replica wrongly, because the broker would answer an addition with "ok". */
async function confirmOrCorrect(context: NodeContext, recorded: readonly QueueCopies[]): Promise<PollAnswer> {
  const unconfirmed = await findUnconfirmed(context, recorded);
  if (unconfirmed.length === 0) return true;
  const [obstacle] = (await cleanUpQueues(context, unconfirmed)).values();
  return obstacle ?? `the members of ${joinNames(unconfirmed.map(queueTitle))} do not include the node yet`;
}

/** Waits until all replicas on the node are up and have reached the position that their leaders had at the first check. */
export async function awaitSync(context: NodeContext): Promise<void> {
  const { member, engine } = context;
  const lag = new LagTracker(member.node);
  const poll: Poll = async (progressed) => {
    // Copying may take hours, and needs no list of queues meanwhile.
    const copying = lag.isBehind ? await lag.measure(progressed) : undefined;
    const replicas = copying ?? (await checkReplicas(context, lag, progressed));
    if (replicas !== true) return replicas;
    if (!(await runsWith(member, 'mirrored_queues'))) return true;
    const { syncing, manual } = await engine.fromPeers(member, (peer) => listUnsyncedMirrors(member.name, peer));
    if (syncing.length > 0)
      return { reason: `mirrors of ${joinNames(syncing)} are synchronising`, left: syncing.length, unit: 'mirrors' };
    if (manual.length > 0) unsynchronised = manual;
    return true;
  };
  let unsynchronised: readonly string[] = [];
  await context.wait(poll, { every: 2000, times: 2 });
  if (unsynchronised.length === 0) return;
  context.warn(
    `these mirrors on the node need manual synchronisation: ${joinNames(unsynchronised)}. For each: ${commandToType('sync_queue', ['NAME'], { vhost: 'VHOST' })}`,
  );
}

async function checkReplicas(
  { member, engine }: NodeContext,
  lag: LagTracker,
  progressed: () => void,
): Promise<PollAnswer> {
  const copies = await engine.fromPeers(member, (peer) => listLiveReplicasOn(member.name, peer));
  if (copies.length === 0) return true;
  const offline = copies.filter(({ online }) => !online.includes(member.name));
  if (offline.length > 0) {
    const reason = `the replica of ${offline[0]?.name} is not online yet; ${copies.length - offline.length} of ${copies.length} are`;
    return { reason, left: offline.length, unit: 'offline' };
  }
  // The node may learn of its replicas later than its peers.
  const expected = copies.filter(({ members }) => members.length > 1).length;
  const obstacle =
    (await describeUnreadableStreams(copies, member, engine.plan.options.kind === 'add-node')) ??
    (await lag.measure(progressed, expected));
  return obstacle ?? (!(await initialSyncPending(member)) || 'quorum queue replicas are still synchronising');
}

/**
 * A node closes the connections of stream consumers until it is a member of the stream coordinator, which adds one
 * node every 30 s (rabbit_stream_coordinator:maybe_resize_coordinator_cluster/0). Until then, `stream_status` fails
 * on that node too.
 */
async function describeUnreadableStreams(
  copies: readonly QueueCopies[],
  member: Member,
  isAdded: boolean,
): Promise<Remaining | undefined> {
  const stream = copies.find(({ type }) => type === 'stream');
  if (stream === undefined) return undefined;
  const args = toolWords('stream_status', [stream.name], { vhost: stream.vhost, formatter: 'json' });
  const { code, stdout } = await member.node.tool('rabbitmq-streams', args, { quiet: true, deadline: 120_000 });
  if (code === 0 && Array.isArray(parseToolJson(stdout))) return undefined;
  const reason = `the node does not serve streams yet: rabbitmq-streams stream_status failed for ${stream.name} on ${member.name} with code ${code}`;
  if (!isAdded) return { reason, left: 1, unit: 'coordinator' };
  const hint = lines(
    'A node that was forgotten and has joined again by hand may have kept its old stream coordinator, and then never serves streams. If health reports that, abort this run, repair the node, and add its replicas:',
    `  ${commandToType('repair-node', [member.name])}`,
    `  ${commandToType('add-node', [member.name], { 'with-replicas': true })}`,
  );
  return { reason, left: 1, unit: 'coordinator', hint };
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
    failures.filter(({ message }) => message.includes('out_of_sync_replica')).map(({ queue }) => objectKey(queue)),
  );
  if (refused.size === 0) return {};
  const oldContext = leavingNodeContext(engine, old, 'grow');
  const copies = await readLiveCopies(oldContext);
  const blocked = copies.filter((queue) => refused.has(objectKey(queue)) && !needsNodeForMajority(queue, old.name));
  if (blocked.length === 0) return {};
  if ((await askEveryMember(oldContext)).runs) return {};
  await engine.lock.check();
  const refusals = await changeReplicas(oldContext, 'delete', blocked);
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
