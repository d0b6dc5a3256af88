import { type Feature, hasFeature } from './capabilities.js';

/**
 * Whether a policy with these keys applies to the queue type (rabbit_queue_type:is_policy_applicable). One unsupported
 * key rules it out. Returns undefined for an unknown key or type.
 */
export function supportsPolicyKeys(type: string, keys: readonly string[], rabbitmq: string): boolean | undefined {
  const typeKeys = keysByQueueType[type];
  if (typeKeys === undefined || keys.some((key) => !knownKeys.has(key))) return undefined;
  return keys.every((key) => {
    const requirement = typeKeys[key] ?? commonKeys[key];
    return requirement === true || (requirement !== undefined && hasFeature(rabbitmq, requirement));
  });
}

/** Supported keys: true for all versions, or the feature that the key requires. */
type SupportedKeys = Readonly<Record<string, true | Feature>>;

const supported = (...keys: readonly string[]): SupportedKeys => Object.fromEntries(keys.map((key) => [key, true]));

/** Keys that appear in no queue type's `unsupported_policies`. */
const commonKeys: SupportedKeys = {
  ...supported('max-length-bytes', 'stream-filter-size-bytes', 'queue-version', 'alternate-exchange'),
  ...supported('federation-upstream', 'federation-upstream-set', 'federation-upstream-pattern'),
  ...supported('consumer-timeout', 'consumer-disconnected-timeout', 'shards-per-node', 'routing-key'),
};
const limitKeys = [
  'expires',
  'message-ttl',
  'dead-letter-exchange',
  'dead-letter-routing-key',
  'max-length',
  'overflow',
];
const mirroringKeys = ['ha-mode', 'ha-params', 'ha-sync-mode', 'ha-promote-on-shutdown', 'ha-promote-on-failure'];
const inMemoryKeys = ['max-in-memory-length', 'max-in-memory-bytes'];

/**
 * Further keys per queue type. Source: unsupported_policies of rabbit_classic_queue, rabbit_quorum_queue and
 * rabbit_stream_queue, 3.12.9 to 4.3.5.
 */
const keysByQueueType: Readonly<Record<string, SupportedKeys>> = {
  classic: {
    ...supported(
      ...limitKeys,
      ...mirroringKeys,
      'max-priority',
      'queue-mode',
      'queue-master-locator',
      'single-active-consumer',
    ),
    'queue-leader-locator': 'leader_locator_of_classic_queue',
  },
  quorum: {
    ...supported(...limitKeys, ...inMemoryKeys, 'delivery-limit', 'dead-letter-strategy', 'target-group-size'),
    ...supported('queue-leader-locator'),
    'single-active-consumer': 'single_active_consumer_of_any_queue',
  },
  stream: {
    ...supported('max-age', 'stream-max-segment-size-bytes', 'initial-cluster-size', 'queue-leader-locator'),
    'single-active-consumer': 'single_active_consumer_of_any_queue',
  },
};

const knownKeys: ReadonlySet<string> = new Set(
  [commonKeys, ...Object.values(keysByQueueType)].flatMap((keys) => Object.keys(keys)),
);
