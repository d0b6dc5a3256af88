// What each RabbitMQ version refuses in definitions. test/hosts/definition-refusals.test.ts tests the table against
// real brokers.

import { type Fields, type ObjectKind, objectKinds } from '../../api/definitions.ts';
import { asRecord } from '../../api/shapes.ts';
import { commandToType, migrationAdvice } from '../../text/advice.ts';
import { remembered } from '../../text/remembered.ts';
import { features, hasFeature, isInRange } from '../capabilities.ts';
import { oneOf, policyKeys, type VersionRange } from './accepted-keys.ts';
import { checkFields, checkParameter, checkUserLimits, isTopicBinding } from './field-types.ts';
import { checkLink } from './link-refusals.ts';
import * as checks from './refusal-checks.ts';

export type Broker = checks.Broker;

/** Definitions hold operator policies as parameters. The API lists them in the shape of policies. */
export type CheckedKind = ObjectKind | 'operator_policies';

export interface Refusal {
  readonly rule: string;
  /**
   * `refused`: an import fails. `skipped`: an import leaves the object out and reports success; a client that declares
   * it gets an error. `uncertain`: the outcome depends on facts that the table lacks.
   */
  readonly effect: 'refused' | 'skipped' | 'uncertain';
  /** A clause about the object: `ha-mode is missing`. */
  readonly problem: string;
  /** A sentence with the next step. */
  readonly remedy: string;
  /** The deprecated feature that lifts the refusal if it is permitted. */
  readonly feature?: string;
}

/**
 * Returns the broker's objections to one object, given as definitions or the API write it. Ignores references. The
 * caller adds the type of a binding's exchange as `source_type`.
 */
export function findRefusals(kind: CheckedKind, object: Fields, broker: Broker): readonly Refusal[] {
  const found: Refusal[] = [];
  if (kind === 'parameters' && object.component === 'operator_policy' && !Array.isArray(object.value))
    found.push(...findRefusals('operator_policies', asRecord(object.value), broker));
  for (const { rule, row, applies } of rowsFor(`${kind} ${broker.version}`, kind, broker.version)) {
    const { feature, skipped, find, remedy = 'Correct it.' } = row;
    const permitted = feature === undefined ? undefined : broker.permitted?.get(feature);
    if (permitted ?? !applies) continue;
    for (const problem of find(object, broker, kind)) {
      if (problem === false) continue;
      const effect = skipped !== undefined && isInRange(broker.version, skipped) ? 'skipped' : 'refused';
      const common = {
        rule,
        remedy: typeof remedy === 'string' ? remedy : remedy(),
        ...(feature !== undefined && { feature }),
      };
      if (typeof problem === 'string') found.push({ ...common, effect, problem });
      else found.push({ ...common, effect: 'uncertain', problem: problem.uncertain });
    }
  }
  // The server skips a reserved name before any other check.
  return found[0]?.rule === 'reserved-name' ? found.slice(0, 1) : found;
}

/** Comparing the versions again for each of 100,000 queues would cost more than the checks. */
const rowsFor = remembered((_, kind: CheckedKind, version: string) =>
  rows
    .filter(([, { kinds }]) => kinds.includes(kind))
    .map(([rule, row]) => ({ rule, row, applies: isInRange(version, row) })),
);

/** Returns the objections that the broker `to` has and the broker `from` has not: those that an upgrade brings. */
export function findNewRefusals(kind: CheckedKind, object: Fields, from: Broker, to: Broker): readonly Refusal[] {
  const old = new Set(findRefusals(kind, object, from).map(({ problem }) => problem));
  return findRefusals(kind, object, to).filter(({ problem }) => !old.has(problem));
}

/** What an import does with an object that refers to a missing user, virtual host, exchange or queue. */
export const missingReferenceEffect = (kind: ObjectKind, version: string): Refusal['effect'] =>
  kind === 'bindings' && hasFeature(version, 'import_skips_dangling_bindings') ? 'skipped' : 'refused';

interface Rule extends VersionRange {
  readonly kinds: readonly CheckedKind[];
  readonly find: (object: Fields, broker: Broker, kind: CheckedKind) => checks.Problems;
  /** A function if it advises a command, whose options are known only at run time. */
  readonly remedy?: string | (() => string);
  /** The versions whose import skips the object instead of failing. */
  readonly skipped?: VersionRange;
  readonly feature?: string;
  /** For docs/reference/versions.md, if an upgrade brings the refusal. Without `since`, it names the versions itself. */
  readonly change?: string;
}

const policies = ['policies', 'operator_policies'] as const;
const everyVersion = {};

export const refusalRules: Readonly<Record<string, Rule>> = {
  'reserved-name': {
    kinds: ['queues', 'exchanges'],
    skipped: everyVersion,
    find: ({ name }, _broker, kind) => [
      (String(name).startsWith('amq.') || (kind === 'exchanges' && name === '')) &&
        'the name is reserved for the server',
    ],
    remedy: 'Rename or remove it.',
  },
  fields: { kinds: objectKinds, find: checkFields },
  patterns: { kinds: [...policies, 'permissions', 'topic_permissions'], find: checks.checkPatterns },
  user: { kinds: ['users'], find: checks.checkUser },
  'user-limits': { kinds: ['users'], since: '3.10.0', find: checkUserLimits },
  // The import stores any module's name, and only a login finds that it is missing.
  pbkdf2: {
    kinds: ['users'],
    until: features.pbkdf2_passwords.since,
    find: ({ password_hash: hash, hashing_algorithm: algorithm }) => [
      Boolean(hash) &&
        algorithm === 'rabbit_password_hashing_pbkdf2_sha256' && {
          uncertain: 'the user could not log in, because RabbitMQ checks a PBKDF2 hash only from 4.4 on',
        },
    ],
    remedy:
      'Replace the hash with one from hash_password, and set hashing_algorithm to rabbit_password_hashing_sha256.',
  },
  'tag-list': {
    kinds: ['users'],
    until: '3.9.0',
    find: ({ tags }) => [Array.isArray(tags) && 'a list of tags needs RabbitMQ 3.9.0 or later'],
    remedy: 'Write the tags as one string, separated by commas.',
  },
  'default-queue-type': {
    kinds: ['vhosts'],
    ...features.default_queue_type,
    skipped: { until: '4.0.0' },
    find: checks.checkQueueType,
  },
  policy: { kinds: policies, find: checks.checkPolicy },
  'policy-keys': { kinds: policies, find: checks.checkPolicyKeys, remedy: 'Correct or remove the key.' },
  plugins: { kinds: ['policies', 'parameters'], find: checks.checkPlugins, remedy: 'Enable the plugin on every node.' },
  'parameter-values': { kinds: ['parameters'], find: checkParameter },
  'link-values': { kinds: ['parameters'], find: checkLink },
  'mirroring-values': { kinds: policies, ...features.mirrored_queues, find: checks.checkMirroring },
  mirroring: {
    change: 'A policy cannot have the ha-* keys of mirroring.',
    kinds: policies,
    since: features.mirrored_queues.until,
    find: (policy) => {
      const keys = checks.mirroringKeysOf(policy);
      return [keys.length > 0 && `RabbitMQ 4 has no mirrored queues (${keys.join(', ')})`];
    },
    remedy: () =>
      `Remove the ha-* keys and set apply-to to classic_queues, or its other keys begin to apply to quorum queues. Remove the whole policy if it has no other keys. ${migrationAdvice()}`,
  },
  'unlimited-deliveries': {
    kinds: policies,
    until: features.default_delivery_limit.since,
    find: ({ definition }) => [
      Number(asRecord(definition)['delivery-limit']) < 0 && 'a negative delivery-limit needs RabbitMQ 4.0.0 or later',
    ],
    remedy: 'Remove the key.',
  },
  'delayed-retry': {
    change: 'A policy with delayed-retry-type needs delayed-retry-min, and delayed-retry-max cannot be below that.',
    kinds: policies,
    since: '4.3.1',
    find: ({ definition }) => {
      const [type = 'disabled', min, max] = ['type', 'min', 'max'].map(
        (end) => asRecord(definition)[`delayed-retry-${end}`],
      );
      return [
        type !== 'disabled' && min === undefined && 'delayed-retry-type needs delayed-retry-min',
        Number(max) < Number(min) && 'delayed-retry-max is below delayed-retry-min',
      ];
    },
  },
  'master-locator-policy': {
    change: 'A policy cannot have queue-master-locator, unless the nodes permit that feature.',
    kinds: policies,
    since: '4.3.0',
    feature: 'queue_master_locator',
    find: ({ definition }) => [
      'queue-master-locator' in asRecord(definition) && 'queue-master-locator is not permitted',
    ],
    remedy: 'Use queue-leader-locator, or set deprecated_features.permit.queue_master_locator = true.',
  },
  'exchange-type': {
    kinds: ['exchanges'],
    find: ({ type }, { exchangeTypes }) => [
      typeof type === 'string' && exchangeTypes?.includes(type) === false && `the broker has no exchange type ${type}`,
    ],
    remedy: 'Correct the type, or enable its plugin on every node.',
  },
  'queue-type': { kinds: ['queues'], find: checks.checkQueueType },
  'queue-type-flag': {
    kinds: ['queues'],
    skipped: { since: '3.9.0' },
    find: (queue, { disabledFlags = [] }) => {
      const flag = `${checks.queueTypeOf(queue)}_queue`;
      return [disabledFlags.includes(flag) && `the feature flag ${flag} is disabled`];
    },
    remedy: () => `Enable it: ${commandToType('enable_feature_flag', ['FLAG'])}`,
  },
  'queue-arguments': {
    change: 'From 4.3.2, only a quorum queue may have x-consumer-timeout.',
    kinds: ['queues'],
    find: checks.checkQueueArguments,
    remedy: 'Correct or remove the argument.',
  },
  'replicated-queue': {
    kinds: ['queues'],
    skipped: { since: '3.9.0' },
    find: checks.checkReplicatedQueue,
    remedy: 'Set durable to true and auto_delete to false.',
  },
  'stream-filter-size': {
    kinds: ['queues'],
    since: '3.13.0',
    skipped: everyVersion,
    find: (queue) => {
      const key = 'x-stream-filter-size-bytes';
      const size = checks.argumentOf(queue, key);
      if (size === undefined || checks.queueTypeOf(queue) !== 'stream') return [];
      return [checks.wrongValue(key, size, policyKeys.get('stream-filter-size-bytes')?.value)];
    },
  },
  'segment-size-argument': {
    change: 'From 4.3.8 and 4.4.1, the segments of a stream must have at least 4,096 bytes.',
    kinds: ['queues'],
    skipped: everyVersion,
    find: checks.checkSegmentSize,
  },
  'segment-size-policy': { kinds: ['policies'], find: checks.checkSegmentSize },
  'initial-offset-flag': {
    kinds: ['queues'],
    skipped: everyVersion,
    find: (queue, { disabledFlags = [] }) => [
      checks.argumentOf(queue, 'x-stream-initial-offset') !== undefined &&
        disabledFlags.includes('rabbitmq_4.4.0') &&
        'x-stream-initial-offset needs the feature flag rabbitmq_4.4.0',
    ],
    remedy: () => `Enable it: ${commandToType('enable_feature_flag', ['rabbitmq_4.4.0'])}`,
  },
  'queue-version-1': {
    change: 'A queue cannot have x-queue-version 1.',
    kinds: ['queues'],
    since: '4.3.0',
    find: (queue) => [checks.argumentOf(queue, 'x-queue-version') === 1 && 'x-queue-version 1 is no longer supported'],
    remedy: 'Remove the argument.',
  },
  'master-locator-argument': {
    change: 'A queue cannot have x-queue-master-locator, unless the nodes permit that feature.',
    kinds: ['queues'],
    since: '4.3.0',
    feature: 'queue_master_locator',
    skipped: everyVersion,
    find: (queue) => [
      'x-queue-master-locator' in asRecord(queue.arguments) && 'x-queue-master-locator is not permitted',
    ],
    remedy: 'Use x-queue-leader-locator, or set deprecated_features.permit.queue_master_locator = true.',
  },
  'transient-queue': {
    change: 'A queue must be durable or exclusive, unless the nodes permit transient_nonexcl_queues.',
    kinds: ['queues'],
    since: '4.3.0',
    feature: 'transient_nonexcl_queues',
    skipped: everyVersion,
    find: ({ durable, exclusive }) => [durable === false && exclusive !== true && 'transient queues are not permitted'],
    remedy: 'Make it durable, or set deprecated_features.permit.transient_nonexcl_queues = true.',
  },
  'default-exchange': {
    kinds: ['bindings'],
    find: ({ source }) => [source === '' && { uncertain: 'the default exchange does not use bindings' }],
    remedy: 'Remove the binding.',
  },
  'header-match': {
    kinds: ['bindings'],
    skipped: features.import_skips_dangling_bindings,
    find: (binding, { version }) => {
      const match = checks.argumentOf(binding, 'x-match');
      const isHeaders = binding.source_type === 'headers' || /^amq\.(headers|match)$/.test(String(binding.source));
      if (!isHeaders || match === undefined) return [];
      const newer = isInRange(version, { since: '3.10.0' }) ? ['all-with-x', 'any-with-x'] : [];
      return [checks.wrongValue('x-match', match, oneOf('all', 'any', ...newer))];
    },
  },
  'topic-wildcards': {
    change: 'A topic binding may have at most two # wildcards.',
    kinds: ['bindings'],
    since: '4.3.5',
    find: (binding) => [
      isTopicBinding(binding) &&
        String(binding.routing_key)
          .split('.')
          .filter((word) => word === '#').length > 2 &&
        'a topic binding may have at most two # wildcards',
    ],
    remedy: 'Use several bindings, or * for a single word.',
  },
  // Seen on 4.3.6: a binding that 4.2.5 has stored makes the flag tie_binding_to_dest_with_keep_while_cond fail.
  'reply-to-binding': {
    change: 'Direct reply-to cannot be bound, and a stored binding to it blocks an upgrade to 4.3.',
    kinds: ['bindings'],
    since: '4.2.6',
    // The problem differs in 4.3, so that it is new also to a version that refuses such a binding but has kept one.
    find: ({ destination }, { version }) => [
      String(destination).startsWith('amq.rabbitmq.reply-to.') &&
        `direct reply-to cannot be bound${hasFeature(version, 'flag_needs_bound_queues') ? ', or stay bound' : ''}`,
    ],
    // 4.2.5 does not delete such a binding over HTTP.
    remedy:
      'Such a binding makes a feature flag of 4.3 fail: delete its exchange, then declare it and its other bindings again.',
  },
  'hash-weight': {
    change: 'The weight of a consistent-hash binding may be at most 10,000.',
    kinds: ['bindings'],
    since: '4.2.6',
    find: ({ source_type: type, routing_key: key }) => [
      type === 'x-consistent-hash' && Number(key) > 10_000 && 'a consistent-hash weight may be at most 10000',
    ],
    remedy: 'Scale down the weights of all bindings of that exchange.',
  },
};

const rows = Object.entries(refusalRules);
