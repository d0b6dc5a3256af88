import { commandToType } from '../../advice.js';
import { viewFrom } from '../../checks/views.js';
import type { NodeContext } from '../engine/node-context.js';
import { replacedNode } from '../engine/run-options.js';
import { changeReplicas, type ReplicaChangeFailure } from './change-replicas.js';
import { leavingNodeContext } from './leave-rollback.js';
import { isDeferredUntilForget, needsNodeForMajority } from './leave-steps.js';
import { type QueueCopies, queueTitle } from './replicas.js';

/**
 * Deletes the replicas of a dead, replaced node that keep their streams from growing. A stream refuses a new replica
 * while another one lags by more than 10 s (rabbit_stream_coordinator:add_replica/2).
 *
 * Returns these streams, and those that cannot grow: before 3.12.5, RabbitMQ does not delete the replica of a node that is down.
 * Throws if no peer answers.
 */
export async function deleteStaleReplicas(
  context: NodeContext,
  failures: readonly ReplicaChangeFailure[],
): Promise<{ readonly deleted?: readonly QueueCopies[]; readonly stuck?: readonly QueueCopies[] }> {
  const { engine, member } = context;
  const { options, nodes } = engine.plan;
  const old = nodes.find(({ name }) => name === replacedNode(options));
  if (old === undefined) return {};
  const blocked = failures
    .filter(({ message }) => message.includes('out_of_sync_replica'))
    .map(({ queue }) => queue)
    .filter((queue) => queue.members.includes(old.name) && !needsNodeForMajority(queue, old.name));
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
