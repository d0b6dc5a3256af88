import type { ManagementApi } from '../../api/management-api.ts';
import type { Queue } from '../../api/queues.ts';
import { hasQueueTotals } from '../../api/unlisted-queues.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { CliError, Interrupted, NotPermitted } from '../../errors.ts';
import { countMessages } from '../../queues/message-counts.ts';
import { listQueuesWithPolicies } from '../../queues/queue-policies.ts';
import { lacksReplicas, listsMirrors, withLiveMirrors, withLiveReplicas } from '../../queues/queue-replicas.ts';
import { objectKey } from '../../text/object-key.ts';
import { hiddenVhosts, hiddenVhostsReason } from '../facts/missing-data.ts';

/**
 * Lists all queues for the checks, and takes from other sources what the statistics lack. Throws API errors, those of
 * `withLiveReplicas`, and NotPermitted if the list would be incomplete.
 */
export async function surveyQueues(api: ManagementApi, members: readonly QueryableMember[]): Promise<readonly Queue[]> {
  const [queues] = await Promise.all([listQueuesWithPolicies(api, columns), requireAllVhosts(api)]);
  const hasOldMirrors = queues.some(listsMirrors) && (await hasQueueTotals(api));
  return withMirroredCounts(api, await withAllReplicas(queues, members, hasOldMirrors));
}

const columns = [
  ...['type', 'state', 'node', 'leader', 'members', 'durable', 'auto_delete', 'exclusive'],
  ...['online', 'slave_nodes', 'synchronised_slave_nodes', 'messages', 'arguments', 'operator_policy'],
];

/** Throws NotPermitted if the server omits queues from this user's lists. */
export async function requireAllVhosts(api: ManagementApi): Promise<void> {
  const hidden = await hiddenVhosts(api);
  if (hidden.length > 0)
    throw new NotPermitted(hiddenVhostsReason(hidden), { hint: 'Use a user with the tag administrator.' });
}

async function withAllReplicas(
  queues: readonly Queue[],
  [via, ...others]: readonly QueryableMember[],
  hasOldMirrors: boolean,
): Promise<readonly Queue[]> {
  if (via === undefined) return queues;
  try {
    const withMirrors = await withLiveMirrors(via.node, queues, () => hasOldMirrors);
    return await withLiveReplicas(via.node, withMirrors, lacksReplicas);
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted || others.length === 0) throw error;
    return withAllReplicas(queues, others, hasOldMirrors);
  }
}

/** The checks need the length of mirrored queues only. */
async function withMirroredCounts(api: ManagementApi, queues: readonly Queue[]): Promise<readonly Queue[]> {
  const lacksCount = ({ slave_nodes: mirrors, messages }: Queue) => Array.isArray(mirrors) && messages === undefined;
  if (!queues.some(lacksCount)) return queues;
  const counts = new Map((await countMessages(api, {})).map((queue) => [objectKey(queue), queue.messages]));
  return queues.map((queue) => {
    const messages = counts.get(objectKey(queue));
    return messages === undefined ? queue : { ...queue, messages };
  });
}
