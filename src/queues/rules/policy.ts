// The settings that are in force for a queue. They are derived from the policies, because the statistics lag or are off.

import type { ManagementApi } from '../../api/management-api.ts';
import { listPolicies, type Policy } from '../../api/policies.ts';
import type { Queue } from '../../api/queues.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { mayMatch } from '../policies.ts';
import { typeOfQueue } from '../quorum/convert.ts';
import { currentPolicy, withDefaults } from '../quorum/policies.ts';
import { mergeDefinitions, type Settings } from '../quorum/settings.ts';

export interface VhostPolicies {
  readonly policies: readonly Policy[];
  readonly operatorPolicies: readonly Policy[];
}

/** Returns the merged keys of a queue's policy and operator policy. */
export function policyDefinitionOf(queue: Queue, vhost: VhostPolicies, version: string): Settings {
  const user = { name: queue.name ?? '', type: typeOfQueue(queue) };
  const definition = (policies: readonly Policy[], reported: Queue['policy']) => {
    const matching = policies.filter((policy) => mayMatch(policy, user.name)).map(withDefaults);
    return currentPolicy(matching, { ...user, reported }, version).policy?.definition;
  };
  return mergeDefinitions(
    definition(vhost.policies, queue.policy),
    definition(vhost.operatorPolicies, queue.operator_policy),
  );
}

/**
 * Returns a test for the queues that may have one of these keys, from an argument or a policy. It matches only the
 * policies with such a key, so ask it before `policyDefinitionOf` when searching all queues.
 */
export function mayHaveKey(vhost: VhostPolicies, ...keys: readonly string[]): (queue: Queue) => boolean {
  const givers = [...vhost.policies, ...vhost.operatorPolicies].filter(({ definition = {} }) =>
    keys.some((key) => key in definition),
  );
  return ({ name = '', arguments: args = {} }) =>
    keys.some((key) => `x-${key}` in args) || givers.some((policy) => mayMatch(policy, name));
}

/** Throws API errors. */
export async function readVhostPolicies(api: ManagementApi, vhost: string): Promise<VhostPolicies> {
  const [policies, operatorPolicies] = await Promise.all([
    listPolicies(api, vhost),
    listPolicies(api, vhost, 'operator-policies'),
  ]);
  return { policies, operatorPolicies };
}

/** Returns a numeric limit of a queue: the smaller of argument and policy, or infinity. */
export const limitOf = (key: string, args: Settings = {}, policy: Settings = {}): number =>
  Math.min(...[args[`x-${key}`], policy[key]].map((value) => Number(value ?? Number.POSITIVE_INFINITY)));

/** Returns where a queue sends its dead letters. An argument overrides the policy. */
export function deadLetterRoute(args: Settings = {}, policy: Settings = {}) {
  const read = (key: string) => (args[`x-dead-letter-${key}`] ?? policy[`dead-letter-${key}`]) as string | undefined;
  return { exchange: read('exchange'), routingKey: read('routing-key') };
}

/** Whether a policy outranks an argument: the calls of args_policy_lookup in each queue type (3.12.13 to 4.4.2). */
export function policyWins(key: string, policy: unknown, argument: unknown, type: string, version: string): boolean {
  const limit = (value: unknown) => (Number(value) < 0 ? Number.POSITIVE_INFINITY : Number(value));
  if (key === 'queue-master-locator') return hasFeature(version, 'master_locator_of_policy_wins');
  if (/-locator$|^member-placement-tag$/.test(key)) return true;
  if (type === 'stream' && key !== 'consumer-timeout') return true;
  if (type === 'quorum' && ['overflow', 'delayed-retry-type'].includes(key)) return true;
  if (type === 'quorum' && key === 'expires' && hasFeature(version, 'quorum_expires_of_policy_wins')) return true;
  return /^(max-|delayed-retry-)|(-ttl|-timeout|-limit|expires)$/.test(key) && limit(policy) < limit(argument);
}
