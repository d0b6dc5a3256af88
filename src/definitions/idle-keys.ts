// The keys of a policy that change nothing on an object, although the policy applies to it.

import { printJson } from '../api/json.ts';
import type { Policy } from '../api/policies.ts';
import { keysFor, type PolicyTarget } from '../queues/policies.ts';
import { policyWins } from '../queues/rules/policy.ts';

interface Target extends PolicyTarget {
  readonly arguments: Readonly<Record<string, unknown>>;
}

export interface IdleKey {
  readonly key: string;
  readonly reason: string;
}

export function idleKeys(policy: Policy, target: Target, version: string): readonly IdleKey[] {
  return keysFor(policy, target).flatMap((key) => {
    const value = policy.definition?.[key];
    const name = target.queueType === undefined ? key : `x-${key}`;
    const argument = withoutArgument.test(key) ? undefined : target.arguments[name];
    if (argument === value) return [];
    const fixed = target.queueType === 'stream' ? fixedInStream.get(key) : undefined;
    if (fixed !== undefined) return { key, reason: fixed };
    if (argument === undefined || policyWins(key, value, argument, target.queueType ?? '', version)) return [];
    return { key, reason: `the argument ${name} = ${printJson(argument)} overrides it` };
  });
}

/** The broker ignores an argument of such a name. */
const withoutArgument = /^(ha-|federation-|target-group-size|shards-per-node|routing-key)/;

/** A change of policies passes only the retention and the filter size to a stream (rabbit_stream_coordinator:update_config). */
const fixedInStream = new Map([
  [
    'stream-max-segment-size-bytes',
    'an existing stream keeps the segment size with which it was declared, by default 500 MB. Its limits delete only whole segments, and never the newest',
  ],
  ['initial-cluster-size', 'an existing stream keeps its replicas. Use add_replica or delete_replica'],
  ['queue-leader-locator', 'it places the leader only when a stream is declared'],
]);
