import { isDeepStrictEqual } from 'node:util';
import type { ObjectKind } from '../api/definitions.ts';
import { printJson } from '../api/json.ts';
import type { ManagementApi } from '../api/management-api.ts';
import type { Policy, PolicyKind } from '../api/policies.ts';
import type { Queue } from '../api/queues.ts';
import { asRecord } from '../api/shapes.ts';
import { CheckFailed } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { visible } from '../format/visible.ts';
import { patternMatches } from '../queues/policies.ts';
import { typeOfQueue } from '../queues/quorum/convert.ts';
import {
  candidatesFor,
  currentPolicy,
  type FullPolicy,
  type PolicyUser,
  withDefaults,
} from '../queues/quorum/policies.ts';
import { mergeDefinitions, type Settings } from '../queues/quorum/settings.ts';
import { andMore } from '../text/first-few.ts';
import type { DefinedObjects } from './defined-objects.ts';
import { isOperatorPolicy, operatorPolicyOf } from './document.ts';
import { factsOverHttp, type PolicyFacts } from './policy-facts.ts';
import {
  type Contents,
  type Hit,
  limitKeys,
  limitsOf,
  lossAt,
  none,
  type Tightening,
  tightestOf,
} from './queue-limits.ts';

/** A policy that is about to be set, or without `policy`, cleared. */
export interface PolicyWrite {
  readonly kind: PolicyKind;
  readonly vhost: string;
  readonly name: string;
  readonly policy?: Policy | undefined;
  /** The keys of this policy whose end the operator has asked for, which is then no side effect. */
  readonly endedKeys?: readonly string[];
}

export interface PolicyJudgement {
  /** The queues for which other values would, or may, be in force, and the keys of those values. */
  readonly changed: readonly { readonly vhost: string; readonly queue: string; readonly keys: readonly string[] }[];
  /** At most one for each queue. */
  readonly losses: readonly Loss[];
}

/** What a tighter limit, or the end of its dead lettering, does to one queue. */
export interface Loss {
  readonly vhost: string;
  readonly queue: string;
  /** `max-length would delete 4900 of 5000 messages`. */
  readonly effect: string;
  /** `queue "orders" in shop: `, and the effect. */
  readonly text: string;
  /** How to avoid it by another change. */
  readonly avoid: readonly string[];
  /** How many of its present messages the queue could lose. Undefined if unknown. */
  readonly messages: number | undefined;
  /** False if the queue only loses its dead letter exchange. */
  readonly isByLimit: boolean;
  /** Present if the loss remains when the queue is empty. */
  readonly lasting?: {
    readonly keys: readonly string[];
    /** A policy for this queue alone that avoids the loss. Undefined if its present keys are not enough for that. */
    readonly shield: { readonly priority: number; readonly definition: Settings } | undefined;
  };
}

type Concerns = (queue: { readonly vhost: string; readonly name: string }) => boolean;

/** Like `judgeByFacts`, by what HTTP has published. */
export const judgePolicyWrites = (
  api: ManagementApi,
  writes: readonly PolicyWrite[],
  version: string,
  concerns?: Concerns,
) =>
  judgeByFacts(
    factsOverHttp(api, async () => version),
    writes,
    concerns,
  );

/**
 * Says what writing these policies in this order would do to the queues that exist, or to those that `concerns` selects. Every writer
 * of policies asks this first. Where the broker's choice of a policy is open, the worst counts. Writes that change
 * nothing, and virtual hosts that do not exist, are skipped. Throws the errors of `facts`.
 */
export async function judgeByFacts(
  facts: PolicyFacts,
  writes: readonly PolicyWrite[],
  concerns: Concerns = () => true,
): Promise<PolicyJudgement> {
  const byVhost = groupByVhost(writes);
  const read = async (kind: PolicyKind, vhosts: readonly string[]) => {
    const stored = groupByVhost(await facts.policies(kind, vhosts));
    return new Map(vhosts.map((one) => [one, lifetimesOf(stored.get(one) ?? [], byVhost.get(one) ?? [], kind)]));
  };
  // The first request goes alone: it often shows that nothing changes, and each refused login can count towards a lockout.
  const written = new Map<PolicyKind, ReadonlyMap<string, Lifetimes>>();
  for (const kind of new Set(writes.map((write) => write.kind)))
    written.set(kind, await read(kind, [...byVhost.keys()]));
  const changedPatterns = (vhost: string) =>
    [...written.values()]
      .flatMap((kind) => [...(kind.get(vhost) ?? [])])
      .flatMap(([{ pattern }, { from, until }]) => (from > 0 || until < none ? pattern : []));
  const vhosts = [...byVhost.keys()].filter((vhost) => changedPatterns(vhost).length > 0);
  if (vhosts.length === 0) return { changed: [], losses: [] };
  const [version, queues, own, operator] = await Promise.all([
    facts.version(),
    facts.queues(vhosts, vhosts.flatMap(changedPatterns)).then(groupByVhost),
    written.get('policies') ?? read('policies', vhosts),
    written.get('operator-policies') ?? read('operator-policies', vhosts),
  ]);
  const outcomes = vhosts.flatMap((vhost) => {
    const lifetimes = [own.get(vhost) ?? new Map(), operator.get(vhost) ?? new Map()] as const;
    const patterns = changedPatterns(vhost);
    return (queues.get(vhost) ?? []).flatMap((listed) => {
      if (patterns.every((pattern) => patternMatches(pattern, listed.name ?? '') === false)) return [];
      const queue = { ...listed, vhost, name: listed.name ?? '', type: typeOfQueue(listed) };
      // An MQTT queue for QoS 0 stores nothing.
      if (queue.type === 'mqtt_qos0') return [];
      return (concerns(queue) && outcomeFor(queue, ...lifetimes, byVhost.get(vhost) ?? [], version)) || [];
    });
  });
  const contents = await facts.contents(outcomes.filter(({ keys }) => keys.length > 0));
  return {
    changed: outcomes.flatMap(({ queue: { vhost, name }, changed: keys }) =>
      keys.length === 0 ? [] : { vhost, queue: name, keys },
    ),
    losses: outcomes.flatMap((outcome) => lossOf(outcome, contents.get(outcome)) ?? []),
  };
}

/**
 * The last check of a run whose plan has chosen harmless policies. Throws CheckFailed with `hint` if they would delete
 * present messages after all. A queue without a count passes, because the run may just have declared it.
 */
export async function refuseDeletions(
  api: ManagementApi,
  writes: readonly PolicyWrite[],
  version: string,
  hint: string,
  concerns?: Concerns,
): Promise<void> {
  const { losses } = await judgePolicyWrites(api, writes, version, concerns);
  const deletions = losses.filter(({ messages = 0 }) => messages > 0);
  if (deletions.length > 0) throw new CheckFailed(lossLines('the new policies', deletions, 20).join('\n'), { hint });
}

/** Returns the policies that an import sets, in its order. Omits those that the server cannot read. */
export function policyWritesOf({ objects }: { readonly objects: DefinedObjects }): readonly PolicyWrite[] {
  const records = (kind: ObjectKind) => [...objects.ofKind(kind)].map(({ record }) => record);
  const writes = (kind: PolicyKind, policies: readonly Policy[]) =>
    policies.flatMap(({ vhost, name, ...policy }) =>
      typeof vhost === 'string' && typeof name === 'string' && typeof policy.pattern === 'string'
        ? { kind, vhost, name, policy: { ...policy, definition: asRecord(policy.definition) } }
        : [],
    );
  return [
    ...writes('policies', records('policies')),
    ...writes('operator-policies', records('parameters').filter(isOperatorPolicy).map(operatorPolicyOf)),
  ];
}

const groupByVhost = <Item extends Pick<Queue, 'vhost'>>(items: readonly Item[]) =>
  Map.groupBy(items, ({ vhost = '' }) => vhost);

/** Undefined if the writes change no value for the queue. */
function outcomeFor(
  queue: Tightening['queue'],
  own: Lifetimes,
  operator: Lifetimes,
  writes: readonly PolicyWrite[],
  version: string,
) {
  const ofPolicy = choices(own, { ...queue, reported: queue.policy }, version);
  const ofOperator = choices(operator, { ...queue, reported: queue.operator_policy }, version);
  const before = mergeDefinitions(ofPolicy.before?.definition, ofOperator.before?.definition);
  const [after, meanwhile] = [
    merged(ofPolicy.after, ofOperator.after),
    merged(ofPolicy.meanwhile, ofOperator.meanwhile),
  ];
  if (meanwhile.every((one) => isDeepStrictEqual(one, before))) return undefined;
  const changed = [...new Set([before, ...after].flatMap((one) => Object.keys(one)))].filter((key) =>
    after.some((one) => !isDeepStrictEqual(one[key], before[key])),
  );
  const tightest = (all: readonly Settings[]) => tightestOf(all.map((one) => limitsOf(queue, one, before, version)));
  const [old, last, passing] = [tightest([before]), tightest(after), tightest(meanwhile)];
  // A length limit acts at once, even if the next write lifts it.
  const limits = { ...last, 'max-length': passing['max-length'], 'max-length-bytes': passing['max-length-bytes'] };
  const keys: Tightening['keys'] = [
    ...limitKeys.filter((key) => limits[key] < old[key]),
    ...(old.holdsDeadLetters && !passing.holdsDeadLetters ? (['dead-letter-strategy'] as const) : []),
  ];
  const shielded = tightest(merged([ofPolicy.before], ofOperator.meanwhile));
  const kept = limitKeys.every((key) => shielded[key] >= old[key]) ? ofPolicy.before?.definition : undefined;
  const priority = own.keys().reduce((highest, one) => Math.max(highest, one.priority), 0) + 1;
  const losesRoute = old.deadLetters && !last.deadLetters && !endsKey(writes, ofPolicy.before, 'dead-letter-exchange');
  const switches = [switchText('policy', ofPolicy), switchText('operator policy', ofOperator)].flat();
  const shield = kept && { priority, definition: kept };
  return { queue, keys, limits, last, before, changed, losesRoute, switches, shield };
}

/** Whether the operator has asked for the end of this key of the policy. `writes` are those of its virtual host. */
export const endsKey = (writes: readonly PolicyWrite[], policy: Policy | undefined, key: string): boolean =>
  writes.some(({ kind, name, endedKeys }) => kind === 'policies' && name === policy?.name && endedKeys?.includes(key));

function lossOf(outcome: NonNullable<ReturnType<typeof outcomeFor>>, contents: Contents | undefined): Loss | undefined {
  const { queue, limits, last, before, losesRoute, switches, shield } = outcome;
  const hits = outcome.keys.flatMap((key) => {
    const hit = lossAt(key, outcome, contents);
    const isLifted = key !== 'dead-letter-strategy' && limits[key] < last[key];
    return hit
      ? { ...hit, key, text: hit.text + (isLifted ? ', before a later policy raises that limit again' : '') }
      : [];
  });
  const all = losesRoute ? [...hits, lostRoute] : hits;
  if (all.length === 0) return undefined;
  const isKnown = all.every(({ messages }) => messages !== undefined);
  const isStream = queue.type === 'stream';
  const keys = [...(isStream ? hits.map(({ key }) => key) : []), ...(losesRoute ? ['dead-letter-exchange'] : [])];
  const effect = [...all.map(({ text }) => text), ...switches].join('; ');
  const route = Object.fromEntries(Object.entries(before).filter(([key]) => key.startsWith('dead-letter-')));
  return {
    vhost: queue.vhost,
    queue: queue.name,
    effect,
    text: `queue ${JSON.stringify(queue.name)} in ${queue.vhost}: ${effect}`,
    avoid: [
      ...hits.map(({ key }) => remedies[isStream ? 'max-age' : key]),
      ...(losesRoute
        ? [`Only one policy applies to a queue. To keep the dead letters, that policy needs ${printJson(route)} too.`]
        : []),
    ],
    messages: isKnown ? Math.max(...all.map(({ messages }) => Number(messages))) : undefined,
    isByLimit: hits.length > 0,
    ...(keys.length > 0 && { lasting: { keys, shield } }),
  };
}

const lengthRemedy =
  'To keep the messages, let consumers take them first, or raise the limit. A queue that already has overflow reject-publish keeps them too, and refuses new ones.';
const remedies = {
  'max-length': lengthRemedy,
  'max-length-bytes': lengthRemedy,
  expires: 'To keep the messages, start a consumer first, or give the queue a policy without expires.',
  'max-age': 'To keep the messages of a stream, give it a policy with a longer retention.',
  'dead-letter-strategy': 'To keep the dead letters, wait until their target has taken them.',
};

/** Says which policy a queue gets, if that may be another one. */
function switchText(noun: string, { before, after }: ReturnType<typeof choices>): readonly string[] {
  if (after.every((policy) => policy?.name === before?.name)) return [];
  const shown = (policy: FullPolicy | undefined) => (policy ? `${noun} ${JSON.stringify(policy.name)}` : `no ${noun}`);
  const next = after.map(shown).join(' or ');
  if (after.length > 1)
    return [`it would have ${next}, because priorities are equal or only RabbitMQ can match a pattern`];
  return [`it would have ${next}${before ? ` instead of ${shown(before)}` : ''}`];
}

const lostRoute: Hit = {
  text: 'it would lose its dead letter exchange, so messages that expire or are rejected would be deleted',
  messages: 0,
};

/** Each policy of one kind, with the numbers of the writes that begin and end it. A stored policy begins at 0. */
type Lifetimes = ReadonlyMap<FullPolicy, { readonly from: number; until: number }>;

function lifetimesOf(stored: readonly Policy[], writes: readonly PolicyWrite[], kind: PolicyKind): Lifetimes {
  const lifetimes = new Map(stored.map((policy) => [withDefaults(policy), { from: 0, until: none }]));
  const byName = new Map<string, FullPolicy | undefined>([...lifetimes.keys()].map((policy) => [policy.name, policy]));
  for (const [index, { name, policy }] of writes.filter((write) => write.kind === kind).entries()) {
    const [old, next] = [byName.get(name), policy && withDefaults({ ...policy, name })];
    if (isDeepStrictEqual(old, next)) continue;
    const lifetime = old && lifetimes.get(old);
    if (lifetime) lifetime.until = index + 1;
    if (next) lifetimes.set(next, { from: index + 1, until: none });
    byName.set(name, next);
  }
  return lifetimes;
}

/** The policy of one kind that a queue has, and all that it may have after each write and in the end. */
function choices(lifetimes: Lifetimes, queue: PolicyUser, version: string) {
  const candidates = candidatesFor([...lifetimes.keys()], queue, version);
  const spans = candidates.map((policy) => ({ policy, from: 0, until: none, ...lifetimes.get(policy) }));
  const at = (time: number) =>
    spans.filter(({ from, until }) => from <= time && time < until).map(({ policy }) => policy);
  const present = currentPolicy(at(0), queue, version).policy;
  // The broker's report proves a match that only the broker can evaluate.
  const proven = present?.name === queue.reported ? present?.pattern : undefined;
  const possible = (policies: readonly FullPolicy[]) => {
    const sure = policies.find(({ pattern }) => pattern === proven || patternMatches(pattern, queue.name));
    return sure ? policies.filter(({ priority }) => priority >= sure.priority) : [...policies, undefined];
  };
  const first = possible(at(0));
  const winnersAt = (time: number) => {
    const winners = possible(at(time));
    const isSame = winners.length === first.length && winners.every((policy) => first.includes(policy));
    return isSame ? [present] : winners;
  };
  const times = new Set(spans.flatMap(({ from, until }) => [from, until]).filter((time) => time > 0 && time < none));
  const after = winnersAt(Math.max(0, ...times));
  return { before: present, after, meanwhile: [...new Set([...after, ...[...times].flatMap(winnersAt)])] };
}

const merged = (policies: readonly (FullPolicy | undefined)[], operator: typeof policies): readonly Settings[] =>
  policies.flatMap((one) => operator.map((other) => mergeDefinitions(one?.definition, other?.definition)));

/** `cause` begins the first line. The largest losses come first. */
export function lossLines(cause: string, losses: readonly Loss[], shown: number): readonly string[] {
  const total = losses.reduce((sum, { messages = 0 }) => sum + messages, 0);
  const isKnown = losses.every(({ messages }) => messages !== undefined);
  const amount = total === 0 ? 'messages' : `${counted(total, 'message')}${isKnown ? '' : ' or more'}`;
  const sorted = losses.toSorted((one, other) => (other.messages ?? 1) - (one.messages ?? 1));
  return [
    `${cause} can remove ${amount} from ${counted(losses.length, 'queue')}:`,
    ...sorted.slice(0, shown).map(({ text }) => `  ${visible(text)}`),
    ...andMore(losses.length - shown, '  '),
  ];
}
