import type { ManagementApi } from '../api/management-api.ts';
import { listPolicies } from '../api/policies.ts';
import { listQueues, type Queue } from '../api/queues.ts';
import { objectKey } from '../text/object-key.ts';

/**
 * Lists the queues of all virtual hosts with `effective_policy_definition`. With the statistics off, the server only
 * names the policy, so its definition is looked up; the keys of an operator policy are then missing. Throws API errors.
 */
export async function listQueuesWithPolicies(
  api: ManagementApi,
  columns: readonly string[],
): Promise<readonly Queue[]> {
  const queues = await listQueues(api, undefined, [...columns, 'policy', 'effective_policy_definition']);
  if (!queues.some(lacksDefinition)) return queues;
  const definitions = new Map((await listPolicies(api)).map((one) => [objectKey(one), one.definition]));
  return queues.map((queue) => {
    const definition = lacksDefinition(queue) && definitions.get(objectKey({ vhost: queue.vhost, name: queue.policy }));
    return definition ? { ...queue, effective_policy_definition: definition } : queue;
  });
}

const lacksDefinition = (queue: Queue): boolean =>
  Boolean(queue.policy) && queue.effective_policy_definition === undefined;
