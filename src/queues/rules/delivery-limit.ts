import { type ManagementApi, path } from '../../api/management-api.ts';
import type { Queue } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import { expectObject } from '../../api/shapes.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { highDeliveryLimit } from '../../run-options/conversion.ts';
import { commandToType } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { typeOfQueue } from '../quorum/convert.ts';
import { exactPatterns } from '../quorum/policies.ts';
import type { Settings } from '../quorum/settings.ts';
import { policyDefinitionOf, readVhostPolicies } from './policy.ts';

export interface DeliveryLimit {
  readonly limit: number;
  /** Since 4.3, a reject or a lost connection counts against the limit, and a nack does not. */
  readonly countsNacks: boolean;
  readonly definition: Queue;
}

/**
 * Returns a queue's delivery limit, or undefined if it has none that `isLowLimit` or does not exist. Reads the policies,
 * because the statistics lag or are off. Throws API errors.
 */
export async function findDeliveryLimit(
  cluster: Pick<Cluster, 'api' | 'version'>,
  vhost: string,
  name: string,
): Promise<DeliveryLimit | undefined> {
  const { api } = cluster;
  const request = getDefinition(api, vhost, name);
  if (!(await isFound(request)) || typeOfQueue(await request) !== 'quorum') return undefined;
  const [definition, { rabbitmq }, policies] = await Promise.all([
    request,
    cluster.version(),
    readVhostPolicies(api, vhost),
  ]);
  const limit = deliveryLimitOf(definition, policyDefinitionOf({ ...definition, name }, policies, rabbitmq), rabbitmq);
  return isLowLimit(limit)
    ? { limit, definition, countsNacks: hasFeature(rabbitmq, 'requeue_counts_as_delivery') }
    : undefined;
}

/** False for a limit that only a loop of requeues can reach, and no operator's commands. */
export const isLowLimit = (limit: number | undefined): limit is number =>
  limit !== undefined && limit < highDeliveryLimit;

/** Asks for no counts, so a busy queue cannot delay the answer. */
export const getDefinition = async (api: ManagementApi, vhost: string, name: string): Promise<Queue> =>
  expectObject(api, await api.request('GET', path`queues/${vhost}/${name}`, { query: { disable_stats: true } }));

/** The lower of argument and policy applies. Since 4.0 the default is 20, and a negative value means no limit. */
export function deliveryLimitOf(queue: Queue, policy: Settings, version: string): number | undefined {
  if (typeOfQueue(queue) !== 'quorum') return undefined;
  const given = [queue.arguments?.['x-delivery-limit'], policy['delivery-limit']].filter((one) => one !== undefined);
  const hasDefault = hasFeature(version, 'default_delivery_limit');
  if (given.length === 0) return hasDefault ? 20 : undefined;
  const limits = given.map(Number).filter((limit) => limit >= 0 || !hasDefault);
  return limits.length === 0 ? undefined : Math.min(...limits);
}

/** Undefined if an argument sets the limit, because no policy can raise that. */
export function raiseLimitAdvice(
  vhost: string,
  {
    name,
    definition,
    deliveryLimit,
  }: { readonly name: string; readonly definition: Queue; readonly deliveryLimit: number | undefined },
  version: string,
): string | undefined {
  const { policy } = definition;
  const hasDefault = hasFeature(version, 'default_delivery_limit');
  if (definition.arguments?.['x-delivery-limit'] !== undefined) return undefined;
  if (policy && !hasDefault) return `Remove delivery-limit from policy ${policy}, or from its operator policy.`;
  if (policy)
    return `Unless an operator policy sets it, raise the limit for all queues of policy ${policy}: ${commandToType('update_policy', [policy], { vhost, set: `delivery-limit=${highDeliveryLimit}` })}`;
  if (!hasDefault || deliveryLimit !== 20) return 'Remove delivery-limit from its operator policy.';
  const [pattern = ''] = exactPatterns([name]).map((exact) => exact.pattern);
  return `Raise the limit: ${commandToType('set_policy', [`${name}-delivery-limit`, pattern, `{"delivery-limit":${highDeliveryLimit}}`], { vhost, 'apply-to': 'queues' })}`;
}
