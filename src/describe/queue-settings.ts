import type { Policy } from '../api/policies.ts';
import type { Queue } from '../api/queues.ts';
import { keysFor, type PolicyTarget, patternMatches, whyNotApplied } from '../queues/policies.ts';
import { currentPolicy, withDefaults } from '../queues/quorum/policies.ts';
import { mergeDefinitions } from '../queues/quorum/settings.ts';
import { deliveryLimitOf } from '../queues/rules/delivery-limit.ts';
import { whyIgnored } from '../queues/rules/ignored-settings.ts';
import { policyWins, type VhostPolicies } from '../queues/rules/policy.ts';
import { policyKeys } from '../versions/refusals/accepted-keys.ts';
import type { Gaps } from './gaps.ts';

export interface Source {
  readonly value: unknown;
  readonly origin: 'argument' | 'policy' | 'operator_policy' | 'default';
  readonly policy: string | null;
}

/** A setting that is in force. Its key is that of a policy, or the name of an argument that no policy can set. */
export interface Setting extends Source {
  readonly key: string;
  readonly overrides: readonly Source[];
  /** Why RabbitMQ ignores the first of `overrides`. `value` is then what it uses instead, or null for none. */
  readonly ignored_because: string | null;
}

/** Says where each setting of a queue comes from, and why the other policies whose patterns match do not apply. */
export function explainSettings(queue: Queue, all: VhostPolicies, version: string, gaps: Gaps) {
  const { name = '', type = '', arguments: args = {} } = queue;
  const target = { name, queueType: type };
  const contest = (kind: 'policy' | 'operator_policy', candidates: readonly Policy[]) => {
    const full = candidates.map(withDefaults);
    const { policy: winner, certain } = currentPolicy(full, { name, type, reported: queue[kind] }, version);
    if (!certain)
      gaps.add(`which ${kind.replace('_', ' ')} applies`, `only the broker knows; "${winner?.name}" is assumed`);
    const rows = policyRows(kind, candidates, winner?.name, target, version);
    const source = (key: string): Source | undefined =>
      winner && key in winner.definition
        ? { value: winner.definition[key], origin: kind, policy: winner.name }
        : undefined;
    return { rows, source, definition: winner?.definition, keys: keysFor(winner, target) };
  };
  const [user, operator] = [contest('policy', all.policies), contest('operator_policy', all.operatorPolicies)];
  const merged = mergeDefinitions(user.definition, operator.definition);
  const argumentOf = (key: string) => (policyKeys.has(key) ? `x-${key}` : key);
  const ownKeys = Object.keys(args)
    .filter((key) => key !== 'x-queue-type')
    .map((key) => (key.startsWith('x-') && policyKeys.has(key.slice(2)) ? key.slice(2) : key))
    .filter((key) => argumentOf(key) in args);
  const keys = new Set([...ownKeys, ...user.keys, ...operator.keys]);
  const defaults = {
    'delivery-limit': deliveryLimitOf(queue, {}, version),
    overflow: type !== 'stream' && (keys.has('max-length') || keys.has('max-length-bytes')) ? 'drop-head' : undefined,
    'dead-letter-strategy': type === 'quorum' && keys.has('dead-letter-exchange') ? 'at-most-once' : undefined,
  };
  const given = [...keys].flatMap((key): Setting[] => {
    const value = args[argumentOf(key)];
    const argument: Source[] = value === undefined ? [] : [{ value, origin: 'argument', policy: null }];
    const ofPolicies = [operator.source(key), user.source(key)]
      .filter((one) => one !== undefined)
      .toSorted((one, other) => Number(other.value === merged[key]) - Number(one.value === merged[key]));
    const isFirst = policyWins(key, merged[key], value, type, version);
    const [winner, ...overrides] = isFirst ? [...ofPolicies, ...argument] : [...argument, ...ofPolicies];
    return winner === undefined ? [] : [{ key, ...winner, overrides, ignored_because: null }];
  });
  const values = Object.fromEntries(given.map(({ key, value }) => [key, value]));
  const effective = given.map((setting): Setting => {
    const { key, value, origin, policy, overrides } = setting;
    const ignored = whyIgnored(key, values, type, version);
    if (ignored === undefined) return setting;
    const all = [{ value, origin, policy }, ...overrides];
    return {
      key,
      value: ignored.value,
      origin: 'default',
      policy: null,
      overrides: all,
      ignored_because: ignored.reason,
    };
  });
  const implied = Object.entries(defaults)
    .filter(([key, value]) => value !== undefined && !keys.has(key))
    .map(
      ([key, value]): Setting => ({
        key,
        value,
        origin: 'default',
        policy: null,
        overrides: [],
        ignored_because: null,
      }),
    );
  return {
    settings: [...effective, ...implied].toSorted((one, other) => (one.key < other.key ? -1 : 1)),
    policies: [...user.rows, ...operator.rows],
  };
}

/** Lists the policies whose patterns match a queue or an exchange, and says why all but the `applied` one lose. */
export function policyRows(
  kind: 'policy' | 'operator_policy',
  candidates: readonly Policy[],
  applied: string | undefined,
  target: PolicyTarget,
  version: string,
) {
  const full = candidates.map(withDefaults);
  const winner = full.find(({ name }) => name === applied);
  const isOfKind = (applyTo: string) =>
    applyTo === 'all' || (applyTo === 'exchanges') === (target.queueType === undefined);
  return full
    .filter((one) => one === winner || (isOfKind(one['apply-to']) && patternMatches(one.pattern, target.name)))
    .toSorted((one, other) => other.priority - one.priority)
    .map((one) => {
      const why = whyNotApplied(one, target, winner ? [winner] : [], version);
      const isTie = why?.rival?.priority === one.priority;
      const reason = isTie ? `"${winner?.name}" has the same priority, and RabbitMQ chose it` : why?.text;
      return { name: one.name, kind, priority: one.priority, applies: one === winner, reason: reason ?? null };
    });
}
