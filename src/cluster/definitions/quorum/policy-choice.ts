// Which policy the broker gives to a queue, now and as a quorum queue.
import type { ManagementApi } from '../../../api/management-api.js';
import { deletePolicy, type Policy, putPolicy } from '../../../api/policies.js';
import { patternMatches, supportsPolicyKeys } from '../../policy-matching.js';
import { foreignKeys, isAtLeast } from './settings.js';

/** A policy with every field that the broker needs. */
export type FullPolicy = Required<Omit<Policy, 'vhost'>>;

export interface PolicyUser {
  readonly name: string;
  /** `classic`, `quorum` or `stream`. */
  readonly type: string;
  /** The policy that the broker reports: null for none, undefined if unknown. */
  readonly reported?: string | null | undefined;
}

/** Returns the policy that a queue has now. It is not `certain` if only the broker can tell. */
export function currentPolicy(
  policies: readonly FullPolicy[],
  queue: PolicyUser,
  version: string,
): { readonly policy: FullPolicy | undefined; readonly certain: boolean } {
  const candidates = candidatesFor(policies, queue, version);
  // The broker's report can be seconds old, so it only settles what the patterns leave open.
  if (hasClearWinner(candidates, queue.name)) return { policy: candidates[0], certain: true };
  const reported = candidates.find(({ name }) => name === queue.reported);
  if (reported !== undefined || queue.reported === null) return { policy: reported, certain: true };
  return { policy: candidates[0], certain: false };
}

/** Returns the policies that match a queue or might do so, highest priority first. */
export const candidatesFor = (
  policies: readonly FullPolicy[],
  { name, type }: PolicyUser,
  version: string,
): readonly FullPolicy[] =>
  policies
    .filter((policy) => patternMatches(policy.pattern, name) !== false && fitsType(policy, type, version))
    .toSorted((one, other) => other.priority - one.priority);

/** False if the first candidate shares its priority, or has a pattern that only the broker can evaluate. */
export const hasClearWinner = ([first, second]: readonly FullPolicy[], name: string): boolean =>
  first === undefined || (first.priority !== second?.priority && patternMatches(first.pattern, name) === true);

/** Whether `apply-to` and the keys of a policy allow it for a type of queue. */
export function fitsType({ 'apply-to': applyTo, definition }: FullPolicy, type: string, version: string): boolean {
  if (!['all', 'queues', type === 'stream' ? 'streams' : `${type}_queues`].includes(applyTo)) return false;
  if (type === 'quorum') return foreignKeys(definition, version).length === 0;
  if (!isAtLeast(version, '3.8.10')) return true;
  return Object.keys(definition).every((key) => supportsPolicyKeys(type, [key], version) !== false);
}

export const withDefaults = (policy: Policy): FullPolicy => ({
  name: policy.name ?? '',
  pattern: policy.pattern ?? '',
  'apply-to': policy['apply-to'] ?? 'all',
  priority: Number(policy.priority ?? 0),
  definition: policy.definition ?? {},
});

/**
 * Up to 3.8.9 the broker ignores the type of a queue that it is declaring. This makes it choose the policies again, by
 * adding and deleting one that matches nothing: it ignores a write that changes no value. Throws API errors.
 */
export async function reassignPolicies(api: ManagementApi, vhost: string, version: string): Promise<void> {
  if (isAtLeast(version, '3.8.10')) return;
  const name = 'rabbitctl-reassign';
  await putPolicy(api, vhost, name, { pattern: '^$', 'apply-to': 'queues', definition: { 'max-length': 1 } });
  await deletePolicy(api, vhost, name);
}
