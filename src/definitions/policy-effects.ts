import type { ManagementApi } from '../api/management-api.ts';
import { narrowedTo } from '../api/name-filter.ts';
import { listPolicies, type Policy, type PolicyKind } from '../api/policies.ts';
import { listQueues } from '../api/queues.ts';
import { exchangeItems } from '../api/topology.ts';
import { collectItems } from '../async/items.ts';
import { counted } from '../format/prose.ts';
import { visible } from '../format/visible.ts';
import { keysFor, type PolicyTarget, patternMatches, whyNotApplied, winningPolicies } from '../queues/policies.ts';
import { joinFirst } from '../text/first-few.ts';
import { type IdleKey, idleKeys } from './idle-keys.ts';

/** All policies of one kind in a virtual host. */
export interface PolicyChange {
  readonly vhost: string;
  readonly kind: PolicyKind;
  readonly before: readonly Policy[];
  readonly after: readonly Policy[];
}

/** What a change of policies does to some queues or exchanges. */
export interface Effect {
  readonly kind: 'queue' | 'exchange';
  readonly names: string[];
  /** Follows the names: `would have policy "ttl" instead of no policy`. */
  readonly text: string;
  /** The keys that would, or may, no longer be in force, with their present values. */
  readonly lost: Readonly<Record<string, unknown>>;
  /** Whether they get, or may get, another policy or none. Undefined if only the broker knows. */
  readonly switches: boolean | undefined;
  /** True if queues lose their policy by the broker's order, and not only because a tie begins or ends. */
  readonly displaces?: boolean;
  /** True if they have, or may have, one of the changed policies afterwards. */
  readonly isReached: boolean;
  /** The policies that they have now and would have. */
  readonly old?: Policy | undefined;
  readonly next?: Policy | undefined;
  /** The keys of the changed policy that would have no effect, for each name. */
  readonly idle?: (IdleKey & { readonly name: string })[];
}

interface Target extends PolicyTarget {
  readonly arguments: Readonly<Record<string, unknown>>;
  /** The present policy, which settles a tie. */
  readonly reported: string | null | undefined;
}

/** Compares the policy of each queue and exchange before and after a change. Reads no statistics. Throws API errors. */
export async function findEffects(api: ManagementApi, change: PolicyChange, version: string): Promise<Effect[]> {
  const { vhost, kind, before, after } = change;
  const isOperator = kind === 'operator-policies';
  const changed = [...before, ...after].filter((policy) => !before.includes(policy) || !after.includes(policy));
  const concernsExchanges = !isOperator && [...before, ...after].some((one) => keysFor(one, { name: '' }).length > 0);
  const patterns = changed.map(({ pattern = '' }) => ({ source: pattern }));
  const lists = narrowedTo(narrowedTo(api, 'queues', patterns), 'exchanges', patterns);
  const [queues, exchanges, others] = await Promise.all([
    listQueues(lists, vhost, ['type', 'arguments', 'policy']),
    concernsExchanges ? collectItems(exchangeItems(lists, vhost, ['name', 'arguments', 'policy'])) : [],
    listPolicies(api, vhost, isOperator ? 'policies' : 'operator-policies'),
  ]);
  const targets = [...queues, ...exchanges.filter(({ name }) => name !== '')].map((object, at): Target => {
    const { name = '', type = '', arguments: given = {}, policy } = object;
    const reported = isOperator ? undefined : policy;
    return at < queues.length
      ? { name, queueType: type, arguments: given, reported }
      : { name, arguments: given, reported };
  });
  const effects = new Map<string, Effect>();
  for (const target of targets) {
    if (changed.every(({ pattern = '' }) => patternMatches(pattern, target.name) === false)) continue;
    const effect = effectOn(target, change, others, version);
    if (effect === undefined) continue;
    const key = `${effect.kind} ${effect.text}`;
    const same = effects.get(key);
    if (same === undefined) effects.set(key, effect);
    same?.names.push(target.name);
    same?.idle?.push(...(effect.idle ?? []));
  }
  return [...effects.values()];
}

function effectOn(
  target: Target,
  change: PolicyChange,
  others: readonly Policy[],
  version: string,
): Effect | undefined {
  const { before, after } = change;
  const kind = target.queueType === undefined ? 'exchange' : 'queue';
  const names = [target.name];
  const isArgument = (key: string) => [key, `x-${key}`].some((name) => name in target.arguments);
  const [had, winners] = [before, after].map((policies) => winningPolicies(policies, target, version));
  if (had === undefined || winners === undefined) {
    const present = before.filter(({ name, pattern = '' }) =>
      target.reported ? name === target.reported : patternMatches(pattern, target.name) !== false,
    );
    const atRisk = present.flatMap((one) =>
      keysFor(one, target).flatMap((key) => (isArgument(key) ? [] : [[key, one.definition?.[key]] as const])),
    );
    const lost = Object.fromEntries(atRisk);
    const loss = atRisk.length === 0 ? '' : `, and lose ${Object.keys(lost).join(', ')}`;
    const text = `could get another policy${loss}: rabbitctl cannot evaluate the keys or patterns of these policies`;
    return { kind, names, text, lost, switches: undefined, isReached: true };
  }
  const old = had.find(({ name }) => name === target.reported) ?? had[0];
  const fresh = after.filter((policy) => !before.includes(policy));
  if (kind === 'exchange' && [old, ...winners, ...fresh].every((one) => keysFor(one, target).length === 0))
    return undefined;
  const [supplier] = (kind === 'queue' && winningPolicies(others, target, version)) || [];
  const staysInForce = (key: string) =>
    isArgument(key) ||
    keysFor(supplier, target).includes(key) ||
    (winners.length > 0 && winners.every((one) => keysFor(one, target).includes(key)));
  const next = winners.find((one) => fresh.includes(one)) ?? winners[0];
  const isReached = next !== undefined && fresh.includes(next);
  const switches = winners.length > 1 ? isReached || !winners.some((one) => one === old) : next?.name !== old?.name;
  const lostKeys = switches || isReached ? keysFor(old, target).filter((key) => !staysInForce(key)) : [];
  const reasons = fresh.flatMap((policy) => whyNotApplied(policy, target, winners, version)?.text ?? []);
  if (!switches && !isReached && reasons.length === 0) return undefined;
  const shown = (policy: Policy | undefined) => {
    const noun = change.kind === 'policies' ? 'policy' : 'operator policy';
    return policy === undefined ? `no ${noun}` : `${noun} ${JSON.stringify(policy.name)}`;
  };
  const isTie = switches && winners.length > 1;
  const outcome = isTie
    ? `would have ${winners.map(shown).join(' or ')} (RabbitMQ does not define which, because their priorities are equal)`
    : switches
      ? `would have ${shown(next)} instead of ${shown(old)}`
      : `would ${old === undefined ? 'still have' : 'keep'} ${shown(old)}`;
  const loss = lostKeys.length === 0 ? '' : `, and ${isTie ? 'may ' : ''}lose ${lostKeys.join(', ')}`;
  const text = `${outcome}${loss}${reasons.length === 0 ? '' : `, because ${reasons.join(', and ')}`}`;
  const lost = Object.fromEntries(lostKeys.map((key) => [key, old?.definition?.[key]]));
  const displaces = kind === 'queue' && had[0]?.name !== winners[0]?.name;
  const idle = isReached ? idleKeys(next, target, version).map((one) => ({ ...one, name: target.name })) : [];
  return { kind, names, text, lost, switches, displaces, isReached, old, next, idle };
}

/** `2 queues in shop (orders, audit)`. */
export const subjectOf = ({ kind, names }: Pick<Effect, 'kind' | 'names'>, vhost: string, shown = 5): string =>
  `${counted(names.length, kind)} in ${vhost} (${visible(joinFirst(names, shown))})`;

/** One warning for each key and reason. `keys` limits the warnings to those keys. */
export function idleKeyLines(effects: readonly Effect[], vhost: string, keys?: readonly string[]): readonly string[] {
  const groups = new Map<string, IdleKey & Pick<Effect, 'kind' | 'names'>>();
  for (const { kind, idle = [] } of effects)
    for (const { key, reason, name } of idle) {
      if (keys?.includes(key) === false) continue;
      const id = `${kind} ${key} ${reason}`;
      if (groups.get(id)?.names.push(name) === undefined) groups.set(id, { key, reason, kind, names: [name] });
    }
  return [...groups.values()].map(
    (one) => `Warning: ${one.key} would have no effect on ${subjectOf(one, vhost, 20)}: ${visible(one.reason)}.`,
  );
}

export const losesKeys = ({ lost }: Effect): boolean => Object.keys(lost).length > 0;
