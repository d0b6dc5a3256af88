import { isDeepStrictEqual } from 'node:util';
import type { Consumer } from '../../api/connections.ts';
import { printJson } from '../../api/json.ts';
import type { Policy, PolicyKind } from '../../api/policies.ts';
import type { Queue } from '../../api/queues.ts';
import { highDeliveryLimit } from '../../run-options/conversion.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { mayMatch } from '../policies.ts';
import { planLaterQueues } from './later-queues.ts';
import {
  candidatesFor,
  currentPolicy,
  type FullPolicy,
  fitsType,
  hasClearWinner,
  noLimit,
  type PolicyCopy,
  type PolicyNeed,
  planCopies,
  withDefaults,
} from './policies.ts';
import {
  atLeastOnce,
  type Change,
  type ConversionTarget,
  convertSettings,
  foreignKeys,
  mergeDefinitions,
  type Settings,
} from './settings.ts';

/** One virtual host, as the HTTP API lists it or a definitions file has it. */
export interface VhostObjects {
  /** All queues, of every type: the copies of policies must not reach the queues that are not converted. */
  readonly queues: readonly Queue[];
  readonly policies: readonly Policy[];
  readonly operatorPolicies: readonly Policy[];
  /** Absent if they are unknown. */
  readonly consumers?: readonly Consumer[];
}

export interface ConversionOptions extends ConversionTarget {
  /** Chooses among the classic queues before their policies are matched; all by default. */
  readonly selectsName?: (name: string) => boolean;
  /** Chooses among those; all by default. `policies` names the queue's policy and operator policy. */
  readonly selects?: (name: string, policies: readonly string[], mirrored: boolean) => boolean;
  /** Goes into the policy of each converted queue that has no delivery limit. */
  readonly deliveryLimit?: number | undefined;
  /** The user has named the queues, so those with `expires` are converted too. */
  readonly convertsLeased?: boolean;
  /** The user has chosen the default queue type quorum, so a queue with `x-expires` is converted if it has a consumer. */
  readonly convertsConsumed?: boolean;
}

/** The policies of a queue, and their merged definition (`effective_policy_definition`). */
export interface EffectivePolicy {
  readonly policy: string | undefined;
  readonly operatorPolicy: string | undefined;
  readonly definition: Settings;
}

export interface QueueConversion {
  readonly name: string;
  readonly mirrored: boolean;
  /** `blocked`: one of `changes` blocks. `stays`: no quorum queue can replace it, see `staysBecause`. */
  readonly outcome: 'converted' | 'blocked' | 'stays';
  readonly staysBecause?: string;
  readonly oldArguments: Settings;
  /** The arguments to declare, with `x-queue-type`. The old arguments unless the queue is `converted`. */
  readonly arguments: Settings;
  readonly changes: readonly Change[];
  readonly before: EffectivePolicy;
  /** Once the copies exist. Compare it with the broker's through `policyMismatches`. */
  readonly after: EffectivePolicy;
}

/** A policy that converted queues lose. */
export interface SwitchedOffPolicy {
  readonly kind: PolicyKind;
  readonly name: string;
  /** The keys that switch it off; none if its `apply-to` does. */
  readonly keys: readonly string[];
}

export interface VhostConversion {
  /** The selected classic queues, in the given order. */
  readonly queues: readonly QueueConversion[];
  /**
   * The policies to add before the first queue is converted; the originals stay. Up to 3.8.9 a new quorum queue has the
   * original until a policy of its virtual host changes: call `reassignPolicies` after declaring the queues.
   */
  readonly copies: readonly PolicyCopy[];
  readonly switchedOff: readonly SwitchedOffPolicy[];
  /** The policies whose keys a quorum queue does not get if it is declared after the conversion. */
  readonly notInherited: readonly FullPolicy[];
  /** True if a queue stays classic to which a default queue type would apply. */
  readonly leavesDurableClassic: boolean;
}

/** Works out how the classic queues of one virtual host become quorum queues. Pure; the result is plain data. */
export function convertVhost(objects: VhostObjects, options: ConversionOptions): VhostConversion {
  const { version, selectsName = () => true, selects = () => true } = options;
  const policies = {
    policies: objects.policies.map(withDefaults),
    'operator-policies': objects.operatorPolicies.map(withDefaults),
  };
  const consumed = new Set(objects.consumers?.map(({ queue }) => queue?.name));
  const drafts = objects.queues
    .filter((queue) => typeOfQueue(queue) === 'classic' && selectsName(queue.name ?? ''))
    .map((queue) => draftQueue(queue, policies, options, consumed.has(queue.name)))
    .filter(({ queue: { name, before, mirrored } }) =>
      selects(name, [before.policy ?? [], before.operatorPolicy ?? []].flat(), mirrored),
    );
  const converted = drafts.filter(({ queue }) => queue.outcome === 'converted');
  const bystanders = objects.queues
    .map((queue) => ({ name: queue.name ?? '', type: typeOfQueue(queue) }))
    .filter(({ type }) => type !== 'classic');
  const plan = (kind: PolicyKind) => ({
    ...planCopies(
      converted.map((draft) => draft[kind].need),
      { kind, policies: policies[kind], bystanders, version },
    ),
    switchedOff: [...new Set(converted.flatMap((draft) => draft[kind].current ?? []))]
      .filter((policy) => !fitsType(policy, 'quorum', version))
      .map(({ name, definition }) => ({ kind, name, keys: foreignKeys(definition, version) })),
  });
  const [user, operator] = [plan('policies'), plan('operator-policies')];
  const leavesDurableClassic = objects.queues.filter(isDurableClassic).length > converted.length;
  const existing = [...bystanders, ...converted.map(({ queue }) => ({ name: queue.name, type: 'quorum' }))];
  const planLater = (kind: PolicyKind, copies: readonly PolicyCopy[]) =>
    planLaterQueues(copies, { kind, policies: policies[kind], bystanders: existing, version }, options);
  // Only a complete conversion makes later queues quorum queues.
  const later =
    leavesDurableClassic || converted.length === 0
      ? []
      : [planLater('policies', user.copies), planLater('operator-policies', operator.copies)];
  return {
    queues: drafts.map(({ queue }) => {
      if (queue.outcome !== 'converted') return queue;
      const after = effectivePolicy(user.assigned.get(queue.name), operator.assigned.get(queue.name));
      return {
        ...queue,
        after,
        changes: [...queue.changes, ...changesByType(queue.arguments, after.definition, version)],
      };
    }),
    copies: [...user.copies, ...operator.copies, ...later.flatMap(({ copies }) => copies)],
    notInherited: later.flatMap(({ notInherited }) => notInherited),
    switchedOff: [...user.switchedOff, ...operator.switchedOff],
    leavesDurableClassic,
  };
}

/** Returns the keys in which the broker's `effective_policy_definition` of a converted queue is not as planned. */
export function policyMismatches(
  { after }: Pick<QueueConversion, 'after'>,
  actual: Settings,
  version: string,
): readonly string[] {
  const ignored = foreignKeys(actual, version);
  const value = (settings: Settings, key: string) => settings[key] ?? noLimit[key];
  return Object.keys({ ...after.definition, ...actual }).filter(
    (key) => !ignored.includes(key) && !isDeepStrictEqual(value(after.definition, key), value(actual, key)),
  );
}

/** `classic`, `quorum` or `stream`. Some versions name the module, and definitions may only have the argument. */
export const typeOfQueue = (queue: Queue): string =>
  String(queue.type ?? queue.arguments?.['x-queue-type'] ?? 'classic').replace(/^rabbit_(.*)_queue$/, '$1');

export const isDurableClassic = (queue: Queue): boolean =>
  typeOfQueue(queue) === 'classic' && queue.durable !== false && !queue.auto_delete && !queue.exclusive;

function draftQueue(
  source: Queue,
  policies: Record<PolicyKind, readonly FullPolicy[]>,
  target: ConversionOptions,
  hasConsumer: boolean,
) {
  const { name = '', arguments: oldArguments = {} } = source;
  const own = convertSettings(oldArguments, 'argument', target);
  const operator = draftPolicy(source, 'operator policy', policies['operator-policies'], {}, target);
  const hasLimit = 'x-delivery-limit' in oldArguments || 'delivery-limit' in operator.need.definition;
  const limit = hasLimit || target.deliveryLimit === undefined ? {} : { 'delivery-limit': target.deliveryLimit };
  const user = draftPolicy(source, 'policy', policies.policies, own.moved, target, limit);
  const before = effectivePolicy(user.current, operator.current);
  const losesLease = target.drop?.includes('expires') && !hasFeature(target.version, 'quorum_queue_ttl');
  const staysBecause =
    reasonToStay(source) ??
    (losesLease || target.convertsLeased
      ? undefined
      : reasonOfLease(source, before.definition, hasConsumer, target.convertsConsumed));
  const changes = staysBecause === undefined ? [...own.changes, ...user.changes, ...operator.changes] : [];
  const possible = changes.some(({ effect }) => effect === 'blocks') ? 'blocked' : 'converted';
  const outcome = staysBecause === undefined ? possible : 'stays';
  const queue: QueueConversion = {
    name,
    outcome,
    oldArguments,
    changes,
    before,
    after: before,
    ...(staysBecause !== undefined && { staysBecause }),
    mirrored:
      'ha-mode' in before.definition && source.exclusive !== true && hasFeature(target.version, 'mirrored_queues'),
    arguments: outcome === 'converted' ? { ...own.kept, 'x-queue-type': 'quorum' } : oldArguments,
  };
  return { queue, policies: user, 'operator-policies': operator };
}

/** Returns why no quorum queue can replace a classic queue; undefined if one can. */
export function reasonToStay({
  name = '',
  exclusive,
  auto_delete,
  durable,
  arguments: args,
}: Queue): string | undefined {
  if (exclusive === true) return 'it is exclusive';
  if (auto_delete === true) return 'it is auto-delete';
  if (durable === false) return 'it is not durable';
  if (name.startsWith('amq.')) return 'only the server can declare a name that starts with amq.';
  const isOfPlugin = args?.['x-internal-purpose'] !== undefined || /^(mqtt-(subscription|will)-|sharding: )/.test(name);
  return isOfPlugin ? 'a plugin declares it' : undefined;
}

/**
 * Returns why a queue with `expires` stays classic. A declaration does not renew the lease of a quorum queue, which is
 * then deleted with its messages. The argument marks a delay queue, or the queue of one process, whose successor has
 * replicas only under the default queue type quorum. A policy may cover lasting queues too.
 */
export function reasonOfLease(queue: Queue, policy: Settings, hasConsumer: boolean, convertsConsumed = false) {
  if ('x-expires' in (queue.arguments ?? {}))
    return convertsConsumed && hasConsumer && !isDelayQueue(queue, policy)
      ? undefined
      : 'declaring a quorum queue again would not reset its x-expires timer';
  if (!('expires' in policy)) return undefined;
  if (!hasConsumer) return 'a policy sets expires, and no consumer is known that would keep a quorum queue alive';
  return Number(policy.expires) < 60_000 ? 'a policy sets expires to less than a minute' : undefined;
}

export const isDelayQueue = ({ arguments: args = {} }: Queue, policy: Settings): boolean =>
  'x-message-ttl' in args && ('x-dead-letter-exchange' in args || 'dead-letter-exchange' in policy);

/** `pattern` is the value of `--keep-classic`. */
export const isKeptClassic = (name: string, pattern: string | undefined): boolean =>
  pattern !== undefined && new RegExp(pattern).test(name);

/** Returns the feature that a queue declares and that the quorum queues of this version lack, such as priorities. */
export const lackingFeature = ({ arguments: args = {} }: Queue, version: string): Change | undefined =>
  convertSettings(args, 'argument', { version }).changes.find(({ effect }) => effect === 'blocks');

function draftPolicy(
  queue: Queue,
  source: 'policy' | 'operator policy',
  all: readonly FullPolicy[],
  movedArguments: Settings,
  target: ConversionTarget,
  defaults: Settings = {},
): { current: FullPolicy | undefined; need: PolicyNeed; changes: readonly Change[] } {
  const { version } = target;
  const { name = '', arguments: args = {} } = queue;
  const policies = all.filter((policy) => mayMatch(policy, name));
  const deadLetters = (keys: Settings) => 'dead-letter-exchange' in keys || 'x-dead-letter-exchange' in args;
  const reported = source === 'policy' ? queue.policy : queue.operator_policy;
  const { policy: current, certain } = currentPolicy(
    policies,
    { name, type: 'classic', reported },
    target.sourceVersion ?? version,
  );
  const converted = convertSettings(current?.definition ?? {}, source, target);
  const changes = [...converted.changes];
  const candidates = candidatesFor(policies, { name, type: 'quorum' }, version);
  const [next] = candidates;
  let [original, definition] = [current, { ...converted.moved, ...converted.kept }];
  let isClear = certain;
  if (next !== undefined && !fitsType(next, 'classic', version)) {
    // The user wrote this policy for quorum queues. It counts unless it would displace a higher policy's keys.
    if (Object.keys(definition).length === 0 || next.priority >= (current?.priority ?? 0)) {
      const lost = Object.keys(definition).filter((key) => !(key in next.definition || `x-${key}` in args));
      const reason = `quorum queues get this ${source} instead${lost.length > 0 ? `, and lose ${lost.join(', ')}` : ''}: ${printJson(next.definition)}`;
      const route = deadLetters(definition) ? lost.filter((key) => routeKeys.includes(key)) : [];
      for (const key of route) {
        const reason = `quorum queues get the ${source} ${next.name}, which lacks this key of ${current?.name}`;
        changes.push({ effect: 'blocks', source, key, value: definition[key], reason, lackedBy: next.name });
      }
      if (
        route.length === 0 &&
        !isDeepStrictEqual({ ...noLimit, ...defaults, ...next.definition }, { ...noLimit, ...defaults, ...definition })
      )
        changes.push({ effect: 'differs', source, key: next.name, reason });
      [original, definition] = [next, next.definition];
      isClear &&= hasClearWinner(candidates, name);
    } else if ('dead-letter-strategy' in next.definition && deadLetters(definition) && !target.keepsDeadLetters) {
      const reason = `the copy of ${current?.name} outranks this ${source}, so its dead-letter-strategy does not apply`;
      changes.push({ effect: 'differs', source, key: next.name, reason });
    }
  } else if (next !== undefined && next === current && changes.every(({ effect }) => effect === 'dropped')) {
    definition = next.definition;
  }
  // Before 3.12, a copy cannot outrank such a rival without taking the original from the classic queue.
  if (
    original !== undefined &&
    !fitsType(original, 'quorum', version) &&
    !hasFeature(version, 'policies_by_queue_type')
  )
    isClear &&= next === undefined || next.priority < original.priority;
  if (!isClear) {
    const reason = `it is not certain which ${source} applies: give the matching policies different priorities and simple patterns`;
    changes.push({ effect: 'blocks', source, key: original?.name ?? '', reason });
  }
  const safe = source === 'policy' && target.keepsDeadLetters && deadLetters(definition) ? atLeastOnce : {};
  const whole = { ...defaults, ...definition, ...movedArguments, ...safe };
  // The user's own policy for quorum queues must keep its other queues.
  const shared =
    original === current
      ? { ...defaults, ...definition, ...('dead-letter-exchange' in definition && safe) }
      : { ...definition };
  const need = { queue: name, original, definition: whole, isIndividual: !isDeepStrictEqual(whole, shared) };
  return { current, need, changes };
}

const routeKeys = ['dead-letter-exchange', 'dead-letter-routing-key'];

const effectivePolicy = (policy: FullPolicy | undefined, operator: FullPolicy | undefined): EffectivePolicy => ({
  policy: policy?.name,
  operatorPolicy: operator?.name,
  definition: mergeDefinitions(policy?.definition, operator?.definition),
});

/** Returns the ways in which a quorum queue behaves differently with the same settings. */
function changesByType(args: Settings, policy: Settings, version: string): readonly Change[] {
  const has = (key: string) => `x-${key}` in args || key in policy;
  const changes: Change[] = [];
  if (hasFeature(version, 'default_delivery_limit') && !has('delivery-limit')) {
    const reason = `a message is ${has('dead-letter-exchange') ? 'dead-lettered' : 'deleted'} after 20 redeliveries, unless a policy sets a higher delivery-limit, such as ${highDeliveryLimit}`;
    changes.push({ effect: 'differs', source: 'queue type', key: 'delivery-limit', value: 20, reason });
  }
  if (hasFeature(version, 'quorum_counts_properties') && has('max-length-bytes')) {
    const reason = 'quorum queues count properties and headers towards the limit, so fewer messages fit';
    changes.push({ effect: 'differs', source: 'queue type', key: 'max-length-bytes', reason });
  }
  if ('x-overflow' in args && 'overflow' in policy && args['x-overflow'] !== policy.overflow) {
    const reason = `on a quorum queue the policy's overflow=${policy.overflow} overrides it`;
    changes.push({ effect: 'differs', source: 'argument', key: 'x-overflow', value: args['x-overflow'], reason });
  }
  return changes;
}
