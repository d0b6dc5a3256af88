// Finds queues and streams that are down or have no leader.

import { ApiRefused } from '../../api/errors.ts';
import { path } from '../../api/management-api.ts';
import { type Queue, queueItems, queueItemsWithDown } from '../../api/queues.ts';
import { hasQueueTotals } from '../../api/unlisted-queues.ts';
import { collectItems } from '../../async/items.ts';
import { NotFound } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import type { NamedNode } from '../facts/node-queries.ts';
import { isOutOfService } from '../facts/queue-scan.ts';
import { type HealthFinding, joinNames, type QueueId, queueName, queueSubjects } from '../finding.ts';
import { type CriticalQueue, queuesInAnswer } from './quorum.ts';

/** Describes queues that are down or have no leader, each once. */
export function leaderlessFinding(queues: readonly QueueId[], allNodesRun = false): HealthFinding {
  const byName = new Map(queues.map((queue) => [queueName(queue.vhost, queue.name), queue]));
  return {
    check: 'leaders',
    level: 'critical',
    objects: queueSubjects([...byName.values()]),
    problem: `queues without a leader, or down: ${joinNames([...byName.keys()])}`,
    advice: `${allNodesRun ? 'All nodes run, so look for the cause in the logs of those that have the replicas' : 'Start the nodes that have their replicas'}. List those nodes: ${commandToType('list_queues', ['name', 'type', 'state', 'members'], { 'all-vhosts': true })}`,
  };
}

/** Returns the queues and streams that have no leader or are not running, as `VHOST NAME`. Throws API errors. */
export async function listLeaderlessQueues(via: NamedNode): Promise<readonly string[]> {
  const list = (await hasQueueTotals(via.node.api)) ? queueItemsWithDown : queueItems;
  const queues = await collectItems(list(via.node.api, undefined, ['type', 'state', 'leader', 'node']));
  return queues.filter(isLeaderless).map(({ vhost, name }) => `${vhost} ${name}`);
}

/** Needs the columns type, state, leader and node. A quorum queue that has lost its majority still names its last leader. */
export function isLeaderless(queue: Queue): boolean {
  const { state, type, leader, node } = queue;
  if (isOutOfService(queue)) return true;
  return type !== 'classic' && state !== undefined && !(leader ?? node) && !isStreamWithoutPlacement(queue);
}

/**
 * Returns the quorum queues of all virtual hosts that this member sees without an elected leader. Undefined before 4.1,
 * which lacks the check. The caller reports hidden virtual hosts. Throws API errors.
 */
export async function withoutElectedLeader({ node }: NamedNode): Promise<readonly CriticalQueue[] | undefined> {
  try {
    await node.api.request('GET', path`health/checks/quorum-queues-without-elected-leaders/all-vhosts`);
    return [];
  } catch (error) {
    if (error instanceof NotFound) return undefined;
    if (!(error instanceof ApiRefused) || error.answer.status !== 'failed') throw error;
    return queuesInAnswer(error.answer, String(error.answer.reason ?? error.message));
  }
}

/** With `management.enable_queue_totals`, the list never names the node of a stream. */
export const isStreamWithoutPlacement = ({ type, state, leader, node }: Queue): boolean =>
  type === 'stream' && state === 'running' && leader === undefined && node === undefined;
