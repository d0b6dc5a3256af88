import { isDeepStrictEqual } from 'node:util';
import type { ObjectKind } from '../api/definitions.js';
import { type ManagementApi, path, type RequestOptions } from '../api/management-api.js';
import { listPolicies, type Policy, type PolicyKind } from '../api/policies.js';
import { listQueues, type Queue } from '../api/queues.js';
import { asRecord, expectList } from '../api/shapes.js';
import { listVhosts } from '../api/vhosts.js';
import { mapSideBySide } from '../async/side-by-side.js';
import { asUnknown, CheckFailed, NotFound } from '../errors.js';
import { counted } from '../format/prose.js';
import { visible } from '../format/visible.js';
import { patternMatches } from '../queues/policies.js';
import { typeOfQueue } from '../queues/quorum/convert.js';
import {
  candidatesFor,
  currentPolicy,
  type FullPolicy,
  type PolicyUser,
  withDefaults,
} from '../queues/quorum/policies.js';
import { mergeDefinitions, type Settings } from '../queues/quorum/settings.js';
import { readVhostPolicies, type VhostPolicies } from '../queues/rules/policy.js';
import { countColumns } from '../queues/withheld-messages.js';
import { andMore } from '../text/first-few.js';
import type { DefinedObjects } from './defined-objects.js';
import { isOperatorPolicy, operatorPolicyOf } from './document.js';
import { type Hit, limitKeys, limitsOf, lossAt, none, tightestOf } from './queue-limits.js';

/** A policy that is about to be set, or without `policy`, cleared. */
export interface PolicyWrite {
  readonly kind: PolicyKind;
  readonly vhost: string;
  readonly name: string;
  readonly policy?: Policy | undefined;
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
  /** `queue "orders" in shop: max-length would delete 4900 of 5000 messages`. */
  readonly text: string;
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

/**
 * Says what writing these policies in this order would do to the queues that exist, or to those that `concerns` selects. Every writer
 * of policies asks this first. Where the broker's choice of a policy is open, the worst counts. Writes that change
 * nothing, and virtual hosts that do not exist, are skipped. Throws API errors, but gives those of a single virtual
 * host to `onFailure`, if there is one.
 */
export async function judgePolicyWrites(
  api: ManagementApi,
  writes: readonly PolicyWrite[],
  version: string,
  concerns: (queue: { readonly vhost: string; readonly name: string }) => boolean = () => true,
  onFailure?: (error: unknown) => void,
): Promise<PolicyJudgement> {
  const byVhost = groupByVhost(writes);
  const read = byVhost.size > 10 ? await readAllPolicies(api) : (vhost: string) => readVhostPolicies(api, vhost);
  const judged = await mapSideBySide([...byVhost], async ([vhost, own]) => {
    try {
      const stored = await read(vhost);
      return stored ? await judgeVhost(api, vhost, stored, own, version, concerns) : harmless;
    } catch (error) {
      if (error instanceof NotFound) return harmless;
      if (onFailure === undefined) throw error;
      onFailure(error);
      return harmless;
    }
  });
  return { changed: judged.flatMap(({ changed }) => changed), losses: judged.flatMap(({ losses }) => losses) };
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
  concerns?: Parameters<typeof judgePolicyWrites>[3],
): Promise<void> {
  const { losses } = await judgePolicyWrites(api, writes, version, concerns);
  const deletions = losses.filter(({ messages = 0 }) => messages > 0);
  if (deletions.length > 0) throw new CheckFailed(lossLines('the new policies', deletions, 20).join('\n'), { hint });
}

const harmless: PolicyJudgement = { changed: [], losses: [] };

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
    ...writes(
      'policies',
      records('parameters')
        .filter(({ component }) => component === 'policy')
        .map(operatorPolicyOf),
    ),
    ...writes('operator-policies', records('parameters').filter(isOperatorPolicy).map(operatorPolicyOf)),
  ];
}

function groupByVhost<Item extends Policy>(items: readonly Item[]): ReadonlyMap<string, readonly Item[]> {
  const groups = new Map<string, Item[]>();
  for (const item of items) {
    const { vhost = '' } = item;
    if (groups.get(vhost)?.push(item) === undefined) groups.set(vhost, [item]);
  }
  return groups;
}

/** Three requests instead of two for each virtual host. The reader returns undefined for one that does not exist. */
async function readAllPolicies(api: ManagementApi) {
  const [vhosts, own, operator] = await Promise.all([
    listVhosts(api, ['name']),
    listPolicies(api).then(groupByVhost),
    listPolicies(api, undefined, 'operator-policies').then(groupByVhost),
  ]);
  const names = new Set(vhosts.map(({ name }) => name));
  return (vhost: string) =>
    names.has(vhost) ? { policies: own.get(vhost) ?? [], operatorPolicies: operator.get(vhost) ?? [] } : undefined;
}

async function judgeVhost(
  api: ManagementApi,
  vhost: string,
  stored: VhostPolicies,
  writes: readonly PolicyWrite[],
  version: string,
  concerns: (queue: { readonly vhost: string; readonly name: string }) => boolean,
): Promise<PolicyJudgement> {
  const own = lifetimesOf(stored.policies, writes, 'policies');
  const operator = lifetimesOf(stored.operatorPolicies, writes, 'operator-policies');
  if ([...own.values(), ...operator.values()].every(({ from, until }) => from === 0 && until === none)) return harmless;
  const queues = await listQueues(api, vhost, ['type', 'arguments', 'policy']);
  const outcomes = queues.flatMap((queue) => {
    const { name = '' } = queue;
    if (!concerns({ vhost, name })) return [];
    const user = { name, type: typeOfQueue(queue) };
    const ofPolicy = choices(own, { ...user, reported: queue.policy }, version);
    const ofOperator = choices(operator, { ...user, reported: queue.operator_policy }, version);
    const before = mergeDefinitions(ofPolicy.before, ofOperator.before);
    const [after, meanwhile] = [
      merged(ofPolicy.after, ofOperator.after),
      merged(ofPolicy.meanwhile, ofOperator.meanwhile),
    ];
    if (meanwhile.every((one) => isDeepStrictEqual(one, before))) return [];
    const keys = [...new Set([before, ...after].flatMap((one) => Object.keys(one)))].filter((key) =>
      after.some((one) => !isDeepStrictEqual(one[key], before[key])),
    );
    const tightest = (all: readonly Settings[]) => tightestOf(all.map((one) => limitsOf(queue, one, version)));
    const [old, last, passing] = [tightest([before]), tightest(after), tightest(meanwhile)];
    // A length limit acts at once, even if the next write lifts it.
    const limits = { ...last, 'max-length': passing['max-length'], 'max-length-bytes': passing['max-length-bytes'] };
    const tighter = limitKeys.filter((key) => limits[key] < old[key]);
    const shielded = tightest(merged([ofPolicy.before], ofOperator.meanwhile));
    const kept = limitKeys.every((key) => shielded[key] >= old[key]) ? ofPolicy.before : undefined;
    return { ...user, keys, limits, last, tighter, kept, losesRoute: old.deadLetters && !last.deadLetters };
  });
  const tightened = new Set(outcomes.flatMap(({ tighter }) => tighter));
  const totals = { columns: `name,state,${countColumns}`, disable_stats: true, enable_queue_totals: true };
  const [counts, samples] = await Promise.all([
    tightened.size > 0 ? listInTime(api, vhost, totals) : undefined,
    tightened.has('max-length-bytes')
      ? listInTime(api, vhost, { columns: 'name,messages_ready,message_bytes_ready' })
      : undefined,
  ]);
  const priority = [...own.keys()].reduce((highest, one) => Math.max(highest, one.priority), 0) + 1;
  const losses = outcomes.flatMap(({ name, type, limits, last, tighter, kept, losesRoute }) => {
    const hits = tighter.flatMap((key) => {
      const hit = lossAt(key, limits, { ...counts?.get(name), type }, samples?.get(name));
      const when = limits[key] < last[key] ? ', before a later policy raises that limit again' : '';
      return hit ? { ...hit, text: hit.text + when } : [];
    });
    const all = losesRoute ? [...hits, lostRoute] : hits;
    if (all.length === 0) return [];
    const isKnown = all.every(({ messages }) => messages !== undefined);
    const keys = [...(type === 'stream' ? tighter : []), ...(losesRoute ? ['dead-letter-exchange'] : [])];
    return {
      vhost,
      queue: name,
      text: `queue ${JSON.stringify(name)} in ${vhost}: ${all.map(({ text }) => text).join('; ')}`,
      messages: isKnown ? Math.max(...all.map(({ messages }) => Number(messages))) : undefined,
      isByLimit: hits.length > 0,
      ...(keys.length > 0 && { lasting: { keys, shield: kept && { priority, definition: kept } } }),
    };
  });
  const changed = outcomes.flatMap(({ name, keys }) => (keys.length === 0 ? [] : { vhost, queue: name, keys }));
  return { changed, losses };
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

/** The keys that a queue has from one kind of policy, and all that it may have after each write and in the end. */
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
  const keysAt = (time: number) => {
    const winners = possible(at(time));
    const isSame = winners.length === first.length && winners.every((policy) => first.includes(policy));
    return (isSame ? [present] : winners).map((policy) => policy?.definition);
  };
  const times = new Set(spans.flatMap(({ from, until }) => [from, until]).filter((time) => time > 0 && time < none));
  const after = keysAt(Math.max(0, ...times));
  return { before: present?.definition, after, meanwhile: [...new Set([...after, ...[...times].flatMap(keysAt)])] };
}

const merged = (policies: readonly (Settings | undefined)[], operator: typeof policies): readonly Settings[] =>
  policies.flatMap((one) => operator.map((other) => mergeDefinitions(one, other)));

/** The lines of a warning, with the largest losses first. */
export const describeLosses = (losses: readonly Loss[], shown: number): readonly string[] =>
  lossLines('Warning: this change', losses, shown, ' (--dry-run lists all)');

/** `cause` begins the first line, and `hint` says where to see the queues that are not shown. */
export function lossLines(cause: string, losses: readonly Loss[], shown: number, hint = ''): readonly string[] {
  const total = losses.reduce((sum, { messages = 0 }) => sum + messages, 0);
  const isKnown = losses.every(({ messages }) => messages !== undefined);
  const amount = total === 0 ? 'messages' : `${counted(total, 'message')}${isKnown ? '' : ' or more'}`;
  const sorted = losses.toSorted((one, other) => (other.messages ?? 1) - (one.messages ?? 1));
  return [
    `${cause} can remove ${amount} from ${counted(losses.length, 'queue')}:`,
    ...sorted.slice(0, shown).map(({ text }) => `  ${visible(text)}`),
    ...andMore(losses.length - shown, '  ', hint),
  ];
}

/** Returns the queues by name, or none after 10 s: one hung queue blocks the list, and must not block the change. */
async function listInTime(api: ManagementApi, vhost: string, query: NonNullable<RequestOptions['query']>) {
  const answer = await api.request('GET', path`queues/${vhost}`, { query, deadline: 10_000 }).catch(asUnknown);
  return new Map(expectList<Queue>(api, answer ?? []).map((queue) => [queue.name, queue]));
}
