// One key that quorum queues do not know switches a whole policy off for them. A copy without such keys keeps the rest
// in force. The copies change nothing for classic queues, so they can be written long before the conversion.

import { isDeepStrictEqual } from 'node:util';
import { printJson } from '../../api/json.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { deletePolicy, type Policy, type PolicyKind, putPolicy } from '../../api/policies.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { patternMatches, supportsPolicyKeys } from '../policies.ts';
import { foreignKeys, type Settings } from './settings.ts';

/** A new policy. Its name is not in use, so deleting it undoes it. */
export interface PolicyCopy extends FullPolicy {
  readonly kind: PolicyKind;
  /** The policy that it stands in for. Absent if it only holds moved arguments. */
  readonly original?: string;
  /** The converted queues that get it. */
  readonly queues: readonly string[];
}

/** The policy keys that a queue must have after its conversion. */
export interface PolicyNeed {
  readonly queue: string;
  readonly original: FullPolicy | undefined;
  readonly definition: Settings;
  /** True if the definition includes moved arguments, which other queues of the original must not get. */
  readonly isIndividual: boolean;
}

export interface PolicyContext {
  readonly kind: PolicyKind;
  readonly policies: readonly FullPolicy[];
  /** The existing quorum queues and streams, which must keep the policy that they have. */
  readonly bystanders: readonly PolicyUser[];
  readonly version: string;
}

export interface PolicyPlan {
  readonly copies: readonly PolicyCopy[];
  /** The policy of each converted queue that has one, by the queue's name. */
  readonly assigned: ReadonlyMap<string, FullPolicy>;
}

/** A policy needs a key. This one has no effect, and every version accepts it in both kinds of policy. */
export const noLimit: Settings = { 'max-length': Number.MAX_SAFE_INTEGER };

/** Returns the policies to add so that each queue gets its definition, and no other queue changes. */
export function planCopies(needs: readonly PolicyNeed[], context: PolicyContext): PolicyPlan {
  const copies: PolicyCopy[] = [];
  const assigned = new Map<string, FullPolicy>();
  const { kind, version } = context;
  for (const group of groupsInOrder(needs)) {
    const [{ original, definition: wanted, isIndividual }] = group;
    const definition = Object.keys(wanted).length === 0 ? noLimit : wanted;
    const policies = [...context.policies, ...copies];
    const candidates = new Map(group.map(({ queue }) => [queue, candidatesFor(policies, asQuorum(queue), version)]));
    const isServed = ([queue, found]: [string, readonly FullPolicy[]]) =>
      found[0] === undefined
        ? definition === noLimit
        : isDeepStrictEqual(found[0].definition, definition) &&
          (hasClearWinner(found, queue) || (found[0] === original && original.priority !== found[1]?.priority));
    if ([...candidates].every(isServed)) {
      for (const [queue, [policy]] of candidates) if (policy !== undefined) assigned.set(queue, policy);
      continue;
    }
    const rivals = [...new Set([...candidates.values()].flat())];
    const isOnlyLimit = original === undefined && Object.keys(definition).join() === 'delivery-limit';
    // The default priority is 0, so a policy that the user adds later wins.
    const priority = isOnlyLimit && rivals.length === 0 ? -1 : priorityFor(original, rivals, version);
    const applyTo = hasFeature(version, 'policies_by_queue_type') ? 'quorum_queues' : 'queues';
    const draft = { name: '', pattern: original?.pattern ?? '', 'apply-to': applyTo, priority, definition };
    const others = [
      ...context.bystanders,
      ...needs.filter(({ queue }) => !candidates.has(queue)).map(({ queue }) => asQuorum(queue)),
    ];
    const outranks = new Set(needs.filter((need) => comesLater(need, original)).map(({ queue }) => queue));
    const isShared =
      original !== undefined && !isIndividual && (applyTo === 'quorum_queues' || priority < original.priority);
    const protectedQueues = others.filter(({ name }) => !outranks.has(name));
    const pattern = isShared ? patternWithout(protectedQueues, draft, policies, version) : undefined;
    const queues = [...candidates.keys()];
    const isUsable = pattern === draft.pattern || queues.every((queue) => patternMatches(pattern ?? '', queue));
    for (const part of pattern !== undefined && isUsable ? [{ pattern, queues }] : exactPatterns(queues)) {
      const origin = original?.name ?? (isOnlyLimit ? 'delivery-limit' : 'arguments');
      const name = freeName(`${origin}-quorum`, [...context.policies, ...copies]);
      const copy = { ...draft, ...part, name, kind, ...(original && { original: original.name }) };
      copies.push(copy);
      for (const queue of part.queues) assigned.set(queue, copy);
    }
  }
  return { copies, assigned };
}

const asQuorum = (name: string): PolicyUser => ({ name, type: 'quorum' });
const rankOf = (policy: FullPolicy | undefined): number => policy?.priority ?? -Number.MAX_VALUE;

/** True if the need is planned after the shared copy of `original`, and can then outrank that copy. */
const comesLater = (need: PolicyNeed, original: FullPolicy | undefined): boolean =>
  rankOf(need.original) > rankOf(original) || (need.original === original && need.isIndividual);

/** Groups the queues that can share a policy. The lowest priority comes first, so each copy knows those below it. */
function groupsInOrder(needs: readonly PolicyNeed[]): readonly (readonly [PolicyNeed, ...PolicyNeed[]])[] {
  const groups = new Map<string, [PolicyNeed, ...PolicyNeed[]]>();
  for (const need of needs) {
    const key = printJson([need.original?.name, need.isIndividual, need.definition]);
    if (groups.get(key)?.push(need) === undefined) groups.set(key, [need]);
  }
  return [...groups.values()].toSorted(
    ([a], [b]) => rankOf(a.original) - rankOf(b.original) || Number(a.isIndividual) - Number(b.isIndividual),
  );
}

/**
 * Returns a priority above the rivals. Before 3.12 a copy also matches classic queues, so it stays below an original
 * that quorum queues ignore. If no whole number lies between the two, it takes a fraction, which the broker accepts.
 */
function priorityFor(original: FullPolicy | undefined, rivals: readonly FullPolicy[], version: string): number {
  const highest = Math.max(...rivals.map(({ priority }) => priority));
  const own = original?.priority ?? 0;
  const staysBelow =
    original !== undefined && !hasFeature(version, 'policies_by_queue_type') && !fitsType(original, 'quorum', version);
  if (!staysBelow || highest >= own) return Math.max(own, Math.floor(highest) + 1);
  return highest < own - 1 ? own - 1 : (highest + own) / 2;
}

function wouldCapture(copy: FullPolicy, queue: PolicyUser, policies: readonly FullPolicy[], version: string): boolean {
  if (candidatesFor([copy], queue, version).length === 0) return false;
  return !candidatesFor(policies, queue, version).some(
    ({ priority, pattern }) => priority > copy.priority && patternMatches(pattern, queue.name) === true,
  );
}

/**
 * Returns the pattern of a copy, without the queues that it would take from another policy or from none. Queues that are
 * declared later still match it. Undefined if it would be too long, or too complex to evaluate.
 */
export function patternWithout(
  queues: readonly PolicyUser[],
  copy: FullPolicy,
  policies: readonly FullPolicy[],
  version: string,
): string | undefined {
  const captured = queues.filter((queue) => wouldCapture(copy, queue, policies, version));
  if (captured.length === 0) return Buffer.byteLength(copy.pattern) <= maxPatternBytes ? copy.pattern : undefined;
  const names = captured.map(({ name }) => name);
  // The user's policies for quorum queues keep their later queues too. Only a prefix tells those from the others.
  const reserved = [...new Set(captured.flatMap((queue) => candidatesFor(policies, queue, version).slice(0, 1)))]
    .filter((policy) => !('kind' in policy) && !fitsType(policy, 'classic', version))
    .map(({ pattern }) => pattern);
  if (!reserved.every((pattern) => /^\^\w[^|]*$/.test(pattern))) return undefined;
  const prefixes = reserved.length === 0 ? '' : `(?!(?:${reserved.toSorted().join('|')}))`;
  const pattern = `^${prefixes}(?!${anyOf(names.toSorted())}${afterExclusions(copy.pattern)}`;
  const fits = Buffer.byteLength(pattern) <= maxPatternBytes;
  return fits && names.every((name) => patternMatches(pattern, name) === false) ? pattern : undefined;
}

const afterExclusions = (pattern: string): string =>
  /^(\^|\.\*)[^|]*$/.test(pattern) ? `$)${pattern.replace(/^\^/, '')}` : `$).*?(?:${pattern})`;

/** Whether a policy has the pattern of `original`, apart from excluded names. */
export const hasPatternOf = (original: FullPolicy, { pattern }: FullPolicy): boolean =>
  pattern === original.pattern ||
  (pattern.startsWith('^(?!(?:') && pattern.endsWith(afterExclusions(original.pattern)));

const anyOf = (names: readonly string[]): string =>
  `(?:${names.map((name) => name.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('|')})`;

/** From 4.2.8 and 4.3.2 on, the broker refuses a longer pattern. Policies outlast upgrades, so it applies to all versions. */
const maxPatternBytes = 1024;

/** Returns policy patterns that together match exactly these names. */
export function exactPatterns(names: readonly string[]): readonly Pick<PolicyCopy, 'pattern' | 'queues'>[] {
  const patternOf = (queues: readonly string[]) => `^${anyOf(queues)}$`;
  const groups: string[][] = [];
  for (const name of names) {
    const last = groups.at(-1);
    if (last !== undefined && Buffer.byteLength(patternOf([...last, name])) <= maxPatternBytes) last.push(name);
    else groups.push([name]);
  }
  return groups.map((queues) => ({ pattern: patternOf(queues), queues }));
}

/** Returns the wanted name, with a number if a policy already has it. */
export function freeName(wanted: string, policies: readonly FullPolicy[]): string {
  const taken = new Set(policies.map(({ name }) => name));
  let name = wanted;
  for (let number = 2; taken.has(name); number++) name = `${wanted}-${number}`;
  return name;
}

// Which policy the broker gives to a queue, now and as a quorum queue.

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
  if (!hasFeature(version, 'policy_keys_by_queue_type')) return true;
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
  if (hasFeature(version, 'policy_keys_by_queue_type')) return;
  const name = 'rabbitctl-reassign';
  await putPolicy(api, vhost, name, {
    pattern: '^$',
    'apply-to': 'queues',
    priority: 0,
    definition: { 'max-length': 1 },
  });
  await deletePolicy(api, vhost, name);
}
