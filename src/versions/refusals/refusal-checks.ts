// The longer checks of the table in refusals.ts.
import type { Fields } from '../../api/definitions.ts';
import { asRecord } from '../../api/shapes.ts';
import { hasFeature, isInRange } from '../capabilities.ts';
import { nearestPolicyKey, number, policyKeys, queueArguments, type ValueRule } from './accepted-keys.ts';

/** The broker that gets the definitions. Only the version is required; other facts make the answer more exact. */
export interface Broker {
  readonly version: string;
  readonly plugins?: readonly string[] | undefined;
  readonly exchangeTypes?: readonly string[] | undefined;
  readonly disabledFlags?: readonly string[] | undefined;
  /** Whether each deprecated feature is permitted. A feature that is absent has the default of the version. */
  readonly permitted?: ReadonlyMap<string, boolean> | undefined;
}

/** A check returns false for each condition that the object meets. `uncertain`: the known facts do not decide. */
export type Problems = readonly (false | string | { readonly uncertain: string })[];

export const wrongValue = (key: string, value: unknown, rule: ValueRule | undefined): string | false =>
  rule !== undefined && !rule.accepts(value) && `${key} must be ${rule.expected}`;

/** Checks the tags and the password fields. The old field `administrator` can replace the tags. */
export function checkUser({ tags, administrator, password, password_hash: hash }: Fields): Problems {
  return [
    tags === undefined && administrator === undefined && 'the field tags is missing',
    password !== undefined && hash !== undefined && 'password and password_hash exclude each other',
    typeof hash === 'string' && /[^A-Za-z0-9+/=\s]/.test(hash) && 'password_hash must be Base64',
  ];
}

/** Checks the fields of a policy and the values of its known keys. */
export function checkPolicy(policy: Fields, { version }: Broker, kind: string): Problems {
  const { pattern, definition, priority = 0, 'apply-to': target = 'all' } = policy;
  const byType = hasFeature(version, 'policies_by_queue_type') ? ['classic_queues', 'quorum_queues', 'streams'] : [];
  const targets = ['all', 'exchanges', 'queues', ...byType];
  const entries = Object.entries(asRecord(definition));
  return [
    typeof pattern !== 'string' && 'pattern must be a string',
    wrongValue('priority', priority, number),
    !targets.includes(target as string) && `apply-to must be one of ${targets.join(', ')}`,
    // The node tool exports the definition of an operator policy as a list of pairs in some versions.
    entries.length === 0 &&
      !(kind !== 'policies' && Array.isArray(definition) && definition.length > 0) &&
      'the definition has no keys',
    ...entries.map(([key, value]) => wrongValue(key, value, policyKeys.get(key)?.value)),
  ];
}

/** Finds keys that this version does not accept in this kind of policy. */
export function checkPolicyKeys({ definition }: Fields, broker: Broker, kind: string): Problems {
  return Object.keys(Array.isArray(definition) ? {} : asRecord(definition)).map((key) => {
    const known = policyKeys.get(key);
    if (known === undefined) {
      const similar = nearestPolicyKey(key);
      return unlessExtended(broker, `${key} is not a known policy key${similar ? ` (did you mean ${similar}?)` : ''}`);
    }
    if (kind !== 'policies' && known.operator === undefined) return `${key} is not allowed in an operator policy`;
    const since = kind === 'policies' ? known.since : known.operator;
    return since !== undefined && !isInRange(broker.version, { since }) && `${key} needs RabbitMQ ${since} or later`;
  });
}

export const mirroringKeysOf = ({ definition }: Fields): readonly string[] =>
  Object.keys(asRecord(definition)).filter((key) => key.startsWith('ha-') && policyKeys.has(key));

/** Checks that the ha-* keys fit together. */
export function checkMirroring(policy: Fields): Problems {
  const { 'ha-mode': mode, 'ha-params': parameters } = asRecord(policy.definition);
  const isCount = Number.isInteger(parameters) && Number(parameters) > 0;
  return [
    mode === undefined && mirroringKeysOf(policy).length > 0 && 'ha-mode is missing',
    mode === 'all' && parameters !== undefined && 'ha-mode all takes no ha-params',
    mode === 'exactly' && !isCount && 'ha-mode exactly needs a positive number in ha-params',
    mode === 'nodes' && !Array.isArray(parameters) && 'ha-mode nodes needs a list in ha-params',
  ];
}

/** Finds policy keys and parameter components whose plugin is not enabled. */
export function checkPlugins({ definition, component }: Fields, broker: Broker): Problems {
  const needs = (subject: string, plugin: string | undefined) => {
    if (plugin === undefined || broker.plugins?.some((name) => name.includes(plugin))) return false;
    const problem = `${subject} needs the plugin rabbitmq_${plugin}`;
    return broker.plugins === undefined ? { uncertain: problem } : problem;
  };
  if (typeof component !== 'string')
    return Object.keys(asRecord(definition)).map((key) => needs(key, policyKeys.get(key)?.plugin));
  if (/^(policy|operator_policy|vhost-limits|exchange-delete-in-progress)$/.test(component)) return [];
  const plugin = /^shovel$|^federation(?=-upstream(-set)?$|$)/.exec(component)?.[0];
  return [plugin ? needs(component, plugin) : unlessExtended(broker, `no known plugin provides ${component}`)];
}

/** The first version of each series that the table does not know. */
const firstUnknownVersion = ['4.3.10', '4.4.3'];
const bundledPlugin =
  /^rabbitmq_(amqp1_0|auth_|(consistent_hash|event|jms_topic|random|recent_history)_exchange|(exchange_|queue_)?federation|management|mqtt|peer_discovery|prometheus|sharding|shovel|stomp|stream|top|tracing|trust_store|web_)/;

/** A later version or a third-party plugin may know names that the table lacks. */
export function unlessExtended({ version, plugins }: Broker, problem: string): Problems[number] {
  const isKnown =
    isInRange(version, { until: firstUnknownVersion }) && plugins?.every((name) => bundledPlugin.test(name));
  return isKnown ? problem : { uncertain: problem };
}

export const checkPatterns = (object: Fields): Problems =>
  ['pattern', 'configure', 'write', 'read'].map(
    (field) => isBrokenPattern(object[field]) && `${field} is not a valid regular expression`,
  );

/** Syntax on which the broker's PCRE and JavaScript may disagree. */
const dialectSyntax = /\([?*]|[*+?]\+|[$^][*+?]|\\[A-Za-z0-9]|\[\^?\]|\[:|\{|[^ -~]/;

function isBrokenPattern(pattern: unknown): boolean {
  if (typeof pattern !== 'string' || dialectSyntax.test(pattern)) return false;
  try {
    new RegExp(pattern);
    return false;
  } catch {
    return true;
  }
}

export const argumentOf = (queue: Fields, key: string): unknown => asRecord(queue.arguments)[key];
export const queueTypeOf = (queue: Fields): string => String(argumentOf(queue, 'x-queue-type') ?? queue.type);
const queueTypes = ['classic', 'quorum', 'stream'];

/** Checks the type of a queue, or the default queue type of a virtual host. */
export function checkQueueType(object: Fields, broker: Broker, kind: string): Problems {
  const { version } = broker;
  const type = kind === 'queues' ? argumentOf(object, 'x-queue-type') : asRecord(object.metadata).default_queue_type;
  if (type === 'stream') return [!hasFeature(version, 'streams') && 'streams need RabbitMQ 3.9.0 or later'];
  if (type === undefined || queueTypes.includes(type as string)) return [];
  if (type === null && (kind === 'queues' || isInRange(version, { since: ['4.1.8', '4.2.8'] }))) return [];
  if (typeof type !== 'string') return ['the queue type must be a string'];
  const isReadBack = kind === 'vhosts' || hasFeature(version, 'import_reads_exported_types');
  if (isReadBack && /^(undefined$|rabbit_)/.test(type)) return [];
  return [unlessExtended(broker, `${type} is not a known queue type`)];
}

/** Before 3.10, only quorum queues refuse arguments. */
const oldQuorumLacks = (version: string): readonly string[] => [
  ...['x-message-ttl', 'x-max-priority', 'x-queue-mode'],
  ...(hasFeature(version, 'quorum_queue_ttl') ? [] : ['x-expires']),
  ...(hasFeature(version, 'quorum_overflow') ? [] : ['x-overflow']),
];

/** Checks the values of known arguments, and that the queue type accepts them. Brokers ignore other arguments. */
export function checkQueueArguments(queue: Fields, { version }: Broker): Problems {
  const type = queueTypeOf(queue);
  return Object.entries(asRecord(queue.arguments)).map(([key, value]) => {
    const known = queueArguments.get(key);
    if (known === undefined || !isInRange(version, { since: known.since ?? '0.0.0' })) return false;
    const isForeign = hasFeature(version, 'arguments_by_queue_type')
      ? queueTypes.includes(type) && known.types?.includes(type) === false
      : type === 'quorum' && oldQuorumLacks(version).includes(key);
    const isTooEarly =
      key === 'x-queue-leader-locator' &&
      type === 'classic' &&
      hasFeature(version, 'classic_queue_refuses_leader_locator');
    if (isForeign || isTooEarly) return `a ${type} queue does not accept ${key}`;
    if (key === 'x-dead-letter-routing-key' && argumentOf(queue, 'x-dead-letter-exchange') === undefined)
      return `${key} needs x-dead-letter-exchange`;
    return isInRange(version, known) && wrongValue(key, value, known.value);
  });
}

/** Checks the least segment size, as an argument of a stream or as the key of a policy. */
export function checkSegmentSize(object: Fields, { version }: Broker, kind: string): Problems {
  const key = `${kind === 'queues' ? 'x-' : ''}stream-max-segment-size-bytes`;
  const size = asRecord(kind === 'queues' ? object.arguments : object.definition)[key];
  return [Number(size) < 4096 && hasFeature(version, 'least_segment_size') && `${key} must be at least 4096`];
}

/** Quorum queues and streams must outlive their clients and a restart. */
export function checkReplicatedQueue(queue: Fields): Problems {
  const type = argumentOf(queue, 'x-queue-type');
  const isTemporary = queue.durable === false || queue.auto_delete === true;
  return [
    (type === 'quorum' || type === 'stream') && isTemporary && `a ${type} queue cannot be transient or auto-delete`,
  ];
}
