import type { Fields } from '../api/definitions.js';
import type { ManagementApi } from '../api/management-api.js';
import { listPolicies, type PolicyKind } from '../api/policies.js';
import { queueItems } from '../api/queues.js';
import type { CheckedKind, Refusal } from '../cluster/definitions/refusals.js';
import { NotPermitted } from '../errors.js';
import { joinNames, queueName } from './message-parts.js';

/**
 * Applies `judge` to the queues and policies that the user may see. Returns each distinct refusal with the names of its
 * objects, such as `queue orders in shop`. Throws API errors.
 */
export async function refusedDefinitions(
  api: ManagementApi,
  judge: (kind: CheckedKind, object: Fields) => readonly Refusal[],
): Promise<readonly (Refusal & { readonly objects: string })[]> {
  const groups = new Map<string, { refusal: Refusal; names: string[] }>();
  const add = (kind: CheckedKind, noun: string, object: { readonly vhost?: string; readonly name?: string }) => {
    for (const refusal of judge(kind, object)) {
      const group = groups.get(refusal.problem) ?? { refusal, names: [] };
      group.names.push(`${noun} ${queueName(object.vhost, object.name)}`);
      groups.set(refusal.problem, group);
    }
  };
  const [policies, operatorPolicies] = await Promise.all([
    visiblePolicies(api, 'policies'),
    visiblePolicies(api, 'operator-policies'),
  ]);
  for (const policy of policies) add('policies', 'policy', policy);
  for (const policy of operatorPolicies) add('operator_policies', 'operator policy', policy);
  for await (const queues of queueItems(api, undefined, ['type', 'durable', 'auto_delete', 'exclusive', 'arguments'])) {
    // The table refuses the names that the server generates, and would ignore the arguments of such queues.
    for (const queue of queues)
      add('queues', 'queue', queue.name?.startsWith('amq.') ? { ...queue, name: `"${queue.name}"` } : queue);
  }
  return [...groups.values()].map(({ refusal, names }) => ({ ...refusal, objects: joinNames(names) }));
}

/** `health` accepts users who may not list policies. */
const visiblePolicies = (api: ManagementApi, kind: PolicyKind) =>
  listPolicies(api, undefined, kind).catch((error: unknown) => {
    if (error instanceof NotPermitted) return [];
    throw error;
  });
