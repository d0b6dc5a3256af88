import { addMember, deleteMember } from '../../api/queues.ts';
import { runningVersion } from '../../checks/facts/node-queries.ts';
import { type QueueCopies, queueTitle } from '../../checks/survey/queue-copies.ts';
import { CliError, Interrupted, Locked } from '../../errors.ts';
import { objectKey } from '../../text/object-key.ts';
import { changeEach } from '../engine/change-each.ts';
import { assertNotNeeded, type NodeContext } from '../engine/node-turn.ts';
import { atomOf, binaryOf, callInBatches } from '../steps/broker-calls.ts';
import { cleanUpInterruptedChanges } from './interrupted-changes.ts';

type ReplicaChange = 'add' | 'delete';

/** A failed replica change, with the broker's reason. */
export interface ReplicaChangeFailure {
  readonly queue: QueueCopies;
  readonly message: string;
}

/**
 * Adds or deletes the node's replicas of these queues through a peer, and returns the failures. Only the queues' state
 * confirms success. `grow` and `shrink` would also change other queues. Throws API errors and those of `callInBatches`.
 */
export async function changeReplicas(
  context: NodeContext,
  change: ReplicaChange,
  copies: readonly QueueCopies[],
): Promise<readonly ReplicaChangeFailure[]> {
  const changed = await changeOverHttp(context, change, copies);
  const items = copies.filter((queue) => !changed.has(queue));
  // Without a majority, each further removal would wait for its time limit.
  if (change === 'delete' && items.length > 0) await assertNotNeeded(context);
  const callOf = (queue: QueueCopies) => callFor(change, queue, context.member.name);
  const failures: ReplicaChangeFailure[] = [];
  for await (const outcomes of callInBatches(context, { items, callOf })) {
    for (const { item: queue, failure: message } of outcomes) {
      if (message === undefined) changed.add(queue);
      else failures.push({ queue, message });
    }
    if (change === 'delete' && failures.length > 0) await assertNotNeeded(context);
    if (changed.size > 0) context.report(`${verbs[change]} replicas: ${changed.size} of ${copies.length}`);
  }
  const obstacles = await cleanUpInterruptedChanges(context, failures);
  return failures.map(({ queue, message }) => ({ queue, message: obstacles.get(queue) ?? message }));
}

/** Deletes these queues through a peer, and returns the failures. Throws the errors of `callInBatches`. */
export async function deleteQueues(
  context: NodeContext,
  items: readonly QueueCopies[],
): Promise<readonly ReplicaChangeFailure[]> {
  const callOf = ({ vhost, name }: QueueCopies) =>
    `{ok, Q} = rabbit_amqqueue:lookup(rabbit_misc:r(${binaryOf(vhost)}, queue, ${binaryOf(name)})),
    rabbit_amqqueue:delete(Q, false, false, <<"rabbitctl">>)`;
  const failures: ReplicaChangeFailure[] = [];
  for await (const outcomes of callInBatches(context, { items, callOf })) {
    for (const { item: queue, failure: message } of outcomes) {
      if (message === undefined) context.note(`deleted ${queueTitle(queue)}, which had no other replica`);
      else failures.push({ queue, message });
    }
  }
  return failures;
}

const verbs = { add: 'adding', delete: 'removing' } as const;

/**
 * Returns the quorum queues that were changed before the first failure. The node tool takes the rest and reports any
 * reason: HTTP lacks these requests before 3.12.1, and a setting can forbid them.
 */
async function changeOverHttp(
  { engine, member, report }: NodeContext,
  change: ReplicaChange,
  copies: readonly QueueCopies[],
): Promise<Set<QueueCopies>> {
  const changed = new Set<QueueCopies>();
  const queues = copies.filter(({ type }) => type === 'quorum');
  if (queues.length === 0) return changed;
  const peer = await engine.fromPeers(member, (candidate) => runningVersion(candidate).then(() => candidate));
  const request = change === 'add' ? addMember : deleteMember;
  const changeOne = async (queue: QueueCopies) => {
    await request(peer.node.api, { vhost: queue.vhost, queue: queue.name }, member.name);
    changed.add(queue);
  };
  try {
    await changeEach(engine, queues, changeOne, { doing: `${verbs[change]} quorum queue replicas`, report });
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Locked || error instanceof Interrupted) throw error;
  }
  return changed;
}

/** The functions behind add_member, delete_member, add_replica and delete_replica. */
function callFor(change: ReplicaChange, { type, vhost, name }: QueueCopies, node: string): string {
  const args = `${binaryOf(vhost)}, ${binaryOf(name)}, ${atomOf(node)}`;
  if (type === 'stream') return `rabbit_stream_queue:${change}_replica(${args})`;
  return change === 'add'
    ? `rabbit_quorum_queue:add_member(${args}, 30000)`
    : `rabbit_quorum_queue:delete_member(${args})`;
}

/** Returns a function that tells whether a round has changed a queue for the first time. A repeated success is no progress. */
export function successTracker(): (
  tried: readonly QueueCopies[],
  failures: readonly ReplicaChangeFailure[],
) => boolean {
  const changed = new Set<string>();
  return (tried, failures) => {
    const before = changed.size;
    const failed = new Set(failures.map(({ queue }) => queue));
    for (const queue of tried) if (!failed.has(queue)) changed.add(objectKey(queue));
    return changed.size > before;
  };
}
