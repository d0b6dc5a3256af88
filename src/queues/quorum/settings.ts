// What the quorum queues of each version do with the arguments and policy keys of a classic queue. Source:
// rabbit_quorum_queue at the release tags. test/hosts/quorum-conversion.test.ts tries the tables on real nodes.
import { features, hasFeature, isAtLeast } from '../../versions/capabilities.ts';
import { policyKeys } from '../../versions/refusals/accepted-keys.ts';

/** The arguments of a queue, or the definition of a policy. */
export type Settings = Readonly<Record<string, unknown>>;

/** One difference between a classic queue and the quorum queue that replaces it. */
export interface Change {
  /** `dropped` and `moved` (into a policy) are harmless. Clients can notice `differs`. `blocks` prevents the conversion. */
  readonly effect: 'dropped' | 'moved' | 'differs' | 'blocks';
  readonly source: 'argument' | 'policy' | 'operator policy' | 'queue type';
  readonly key: string;
  readonly value?: unknown;
  /** A clause: `quorum queues have no message TTL before 3.10.0`. */
  readonly reason: string;
  /** The user's policy for quorum queues that would need this key. */
  readonly lackedBy?: string;
}

export interface ConversionTarget {
  /** The RabbitMQ version that runs the quorum queues. */
  readonly version: string;
  /** The version that runs the classic queues, if it is another one. */
  readonly sourceVersion?: string;
  /** The `droppableFeatures` that the user gives up where this version lacks them. */
  readonly drop?: readonly string[] | undefined;
  /** The quorum queues that have a dead letter exchange get `atLeastOnce`. */
  readonly keepsDeadLetters?: boolean;
}

/** With both keys, a quorum queue keeps a dead letter until its target has confirmed it. */
export const atLeastOnce: Settings = { 'dead-letter-strategy': 'at-least-once', overflow: 'reject-publish' };

export const atLeastOncePrice =
  'A full queue then refuses publishers. A dead letter can arrive twice, and stays in its queue while no binding routes it.';

/** For `overflow`, the policy outranks the argument. */
export const isAtLeastOnce = (args: Settings = {}, policy: Settings = {}): boolean =>
  (args['x-dead-letter-strategy'] ?? policy['dead-letter-strategy']) === 'at-least-once' &&
  (policy.overflow ?? args['x-overflow']) === 'reject-publish';

export interface ConvertedSettings {
  readonly kept: Settings;
  /** Policy keys that replace settings. As arguments they would make clients' declarations fail. */
  readonly moved: Settings;
  readonly changes: readonly Change[];
}

/** Splits arguments or policy keys into those that a quorum queue keeps, those with a replacement, and the changes. */
export function convertSettings(
  settings: Settings,
  source: Change['source'],
  target: ConversionTarget,
): ConvertedSettings {
  const kept: [string, unknown][] = [];
  const moved = {};
  const changes: Change[] = [];
  for (const [key, value] of Object.entries(settings)) {
    const fate = (source === 'argument' ? fateOfArgument : fateOfPolicyKey)(key, value, target.version);
    if (fate === undefined) kept.push([key, value]);
    else if (fate.effect === 'moved' && source === 'operator policy')
      changes.push({ ...classicOnly, source, key, value });
    else {
      const givenUp = fate.effect === 'blocks' && target.drop?.includes(featureOf(key)) === true;
      changes.push({ effect: givenUp ? 'differs' : fate.effect, source, key, value, reason: fate.reason });
      if (fate.nearestValue !== undefined) kept.push([key, fate.nearestValue]);
      Object.assign(moved, fate.policy);
    }
  }
  return { kept: Object.fromEntries(kept), moved, changes };
}

/** `message-ttl` for both the argument `x-message-ttl` and the policy key. */
export const featureOf = (key: string): string => key.replace(/^x-/, '').replace(/^federation-.*/, 'federation');

/** Returns the keys that each switch a whole policy off for quorum queues. */
export const foreignKeys = (definition: Settings, version: string): readonly string[] =>
  Object.keys(definition).filter((key) => {
    const since = lateFeatures.get(featureOf(key))?.since;
    if (since !== undefined) return !isAtLeast(version, since);
    return hasFeature(version, 'quorum_lists_foreign_keys') ? isForeign(key) : !earliestKey.test(key);
  });

const earliestKey =
  /^(max-length(-bytes)?|max-in-memory-(length|bytes)|delivery-limit|dead-letter-(exchange|routing-key))$/;

const isForeign = (key: string): boolean => policyKeys.get(key)?.types?.includes('quorum') === false;

const lateFeatures = new Map([
  ['message-ttl', { ...features.quorum_message_ttl, name: 'message TTL' }],
  ['expires', { ...features.quorum_queue_ttl, name: 'queue TTL' }],
  ['overflow', { ...features.quorum_overflow, name: 'overflow setting' }],
  ['federation', { ...features.quorum_federation, name: 'federation' }],
]);

interface Fate extends Pick<Change, 'effect' | 'reason'> {
  readonly policy?: Settings;
  readonly nearestValue?: string;
}

const classicOnly: Fate = { effect: 'dropped', reason: 'it has no meaning for quorum queues' };

const fateOfArgument = (key: string, value: unknown, version: string): Fate | undefined =>
  key.startsWith('x-') ? fateOf(featureOf(key), value, version) : undefined;

const fateOfPolicyKey = (key: string, value: unknown, version: string): Fate | undefined =>
  fateOf(featureOf(key), value, version) ??
  (foreignKeys({ [key]: value }, version).length > 0 ? classicOnly : undefined);

/** Undefined if a quorum queue has the feature too. */
function fateOf(feature: string, value: unknown, version: string): Fate | undefined {
  const late = lateFeatures.get(feature);
  if (late !== undefined && !isAtLeast(version, late.since)) {
    return feature === 'overflow' && value === 'drop-head'
      ? { effect: 'dropped', reason: 'drop-head is the default' }
      : { effect: 'blocks', reason: `quorum queues have no ${late.name} before ${late.since}` };
  }
  if (feature.startsWith('ha-')) return { effect: 'dropped', reason: 'quorum queues are always replicated' };
  if (feature === 'overflow' && value === 'reject-publish-dlx') {
    const reason = 'quorum queues have only reject-publish, which does not dead-letter the rejected messages';
    return { effect: 'blocks', reason, nearestValue: 'reject-publish' };
  }
  if (feature === 'max-priority') return Number(value) === 0 ? classicOnly : fateOfPriorities(version);
  if (feature === 'queue-mode' && value === 'lazy' && hasFeature(version, 'quorum_messages_in_memory'))
    return movedTo('max-in-memory-length', 0);
  if (feature === 'queue-master-locator' && value !== 'client-local' && hasFeature(version, 'quorum_leader_locator'))
    return movedTo('queue-leader-locator', 'balanced');
  return feature === 'queue-version' || isForeign(feature) ? classicOnly : undefined;
}

const movedTo = (key: string, value: string | number): Fate => ({
  effect: 'moved',
  reason: `the policy key ${key}=${value} replaces it`,
  policy: { [key]: value },
});

function fateOfPriorities(version: string): Fate {
  if (hasFeature(version, 'quorum_32_priorities'))
    return {
      effect: 'differs',
      reason:
        'quorum queues always have the priorities 0 to 31, and a message without a priority counts as 4, so it overtakes the priorities 1 to 3',
    };
  return hasFeature(version, 'quorum_priorities')
    ? { effect: 'differs', reason: 'quorum queues have two priorities, 0 to 4 and above 4, and deliver them 1:2' }
    : { effect: 'blocks', reason: 'quorum queues have no priorities before 4.0.0' };
}

/** Merges a policy and an operator policy like the broker: the stricter limit counts, otherwise the operator's value. */
export function mergeDefinitions(policy: Settings = {}, operator: Settings = {}): Settings {
  const limit = (value: unknown) => (Number(value) < 0 ? Number.POSITIVE_INFINITY : Number(value));
  const stays = (key: string) =>
    ['target-group-size', 'delayed-retry-min'].includes(key)
      ? Number(policy[key]) > Number(operator[key])
      : key !== 'queue-version' && limit(policy[key]) < limit(operator[key]);
  return { ...policy, ...Object.fromEntries(Object.entries(operator).filter(([key]) => !stays(key))) };
}
