import { isDeepStrictEqual } from 'node:util';
import { type ManagementApi, path, type RequestOptions } from '../api/management-api.js';
import type { Policy, PolicyKind } from '../api/policies.js';
import { listQueues, type Queue } from '../api/queues.js';
import { expectList } from '../api/shapes.js';
import { mapSideBySide } from '../async/side-by-side.js';
import { asUnknown, NotFound } from '../errors.js';
import { counted } from '../format/prose.js';
import { duration } from '../format/time-text.js';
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
import { readVhostPolicies } from '../queues/rules/policy.js';
import { lengthLimitsOf } from '../queues/rules/room.js';
import { isServing } from '../queues/shards.js';
import { andMore } from '../text/first-few.js';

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
}

/**
 * Says what writing these policies would do to the queues that exist, or to those that `concerns` selects. Every writer
 * of policies asks this first. Where the broker's choice of a policy is open, the worst counts. Writes that change
 * nothing, and virtual hosts that do not exist, are skipped. Throws API errors.
 */
export async function judgePolicyWrites(
  api: ManagementApi,
  writes: readonly PolicyWrite[],
  version: string,
  concerns: (queue: { readonly vhost: string; readonly name: string }) => boolean = () => true,
): Promise<PolicyJudgement> {
  const byVhost = new Map<string, PolicyWrite[]>();
  for (const write of writes)
    if (byVhost.get(write.vhost)?.push(write) === undefined) byVhost.set(write.vhost, [write]);
  const judged = await mapSideBySide([...byVhost], ([vhost, own]) =>
    judgeVhost(api, vhost, own, version, (name) => concerns({ vhost, name })).catch((error: unknown) => {
      if (error instanceof NotFound) return { changed: [], losses: [] };
      throw error;
    }),
  );
  return { changed: judged.flatMap(({ changed }) => changed), losses: judged.flatMap(({ losses }) => losses) };
}

async function judgeVhost(
  api: ManagementApi,
  vhost: string,
  writes: readonly PolicyWrite[],
  version: string,
  concerns: (queue: string) => boolean,
): Promise<PolicyJudgement> {
  const stored = await readVhostPolicies(api, vhost);
  const own = rewrite(stored.policies, writes, 'policies');
  const operator = rewrite(stored.operatorPolicies, writes, 'operator-policies');
  if (own.touched.length + operator.touched.length === 0) return { changed: [], losses: [] };
  const queues = await listQueues(api, vhost, ['type', 'arguments', 'policy']);
  const outcomes = queues.flatMap((queue) => {
    const { name = '' } = queue;
    if (!concerns(name)) return [];
    const user = { name, type: typeOfQueue(queue) };
    const ofPolicy = choices(own, { ...user, reported: queue.policy }, version);
    const ofOperator = choices(operator, { ...user, reported: queue.operator_policy }, version);
    const before = mergeDefinitions(ofPolicy.before, ofOperator.before);
    const after = ofPolicy.after.flatMap((one) => ofOperator.after.map((other) => mergeDefinitions(one, other)));
    const keys = [...new Set([before, ...after].flatMap((one) => Object.keys(one)))].filter((key) =>
      after.some((one) => !isDeepStrictEqual(one[key], before[key])),
    );
    if (keys.length === 0) return [];
    const old = limitsOf(queue, before, version);
    const limits = tightestOf(after.map((one) => limitsOf(queue, one, version)));
    const tighter = limitKeys.filter((key) => limits[key] < old[key]);
    return { ...user, keys, limits, tighter, losesRoute: old.deadLetters && !limits.deadLetters };
  });
  const tightened = new Set(outcomes.flatMap(({ tighter }) => tighter));
  const totals = { columns: 'name,state,messages_ready', disable_stats: true, enable_queue_totals: true };
  const [counts, samples] = await Promise.all([
    tightened.size > 0 ? listInTime(api, vhost, totals) : undefined,
    tightened.has('max-length-bytes')
      ? listInTime(api, vhost, { columns: 'name,messages_ready,message_bytes_ready' })
      : undefined,
  ]);
  const losses = outcomes.flatMap(({ name, type, limits, tighter, losesRoute }) => {
    const hits = tighter.flatMap(
      (key) => lossAt(key, limits, { ...counts?.get(name), type }, samples?.get(name)) ?? [],
    );
    const all = losesRoute ? [...hits, lostRoute] : hits;
    if (all.length === 0) return [];
    const isKnown = all.every(({ messages }) => messages !== undefined);
    return {
      vhost,
      queue: name,
      text: `queue ${JSON.stringify(name)} in ${vhost}: ${all.map(({ text }) => text).join('; ')}`,
      messages: isKnown ? Math.max(...all.map(({ messages }) => Number(messages))) : undefined,
      isByLimit: hits.length > 0,
    };
  });
  return { changed: outcomes.map(({ name, keys }) => ({ vhost, queue: name, keys })), losses };
}

type Hit = Pick<Loss, 'text' | 'messages'>;

const lostRoute: Hit = {
  text: 'it would lose its dead letter exchange, so messages that expire or are rejected would be deleted',
  messages: 0,
};

/** The policies of one kind before and after the writes. `touched` has those that are only in one of the two. */
function rewrite(stored: readonly Policy[], writes: readonly PolicyWrite[], kind: PolicyKind) {
  const before = stored.map(withDefaults);
  const byName = new Map(before.map((policy) => [policy.name, policy]));
  for (const { name, policy } of writes.filter((write) => write.kind === kind)) {
    const next = policy && withDefaults({ ...policy, name });
    if (next === undefined) byName.delete(name);
    else if (!isDeepStrictEqual(next, byName.get(name))) byName.set(name, next);
  }
  const after = [...byName.values()];
  const touched = [...before, ...after].filter((policy) => !before.includes(policy) || !after.includes(policy));
  return { before, after, touched };
}

/** The keys that a queue has from one kind of policy, and all that it may have afterwards. */
function choices({ before, after, touched }: ReturnType<typeof rewrite>, queue: PolicyUser, version: string) {
  const present = currentPolicy(before, queue, version).policy;
  const possible = (policies: readonly FullPolicy[]) => {
    const candidates = candidatesFor(policies, queue, version);
    const sure = candidates.find(({ pattern }) => patternMatches(pattern, queue.name));
    return sure ? candidates.filter(({ priority }) => priority >= sure.priority) : [...candidates, undefined];
  };
  const winners = possible(after);
  const isTouched = [...possible(before), ...winners].some((policy) => policy && touched.includes(policy));
  return { before: present?.definition, after: (isTouched ? winners : [present]).map((policy) => policy?.definition) };
}

const tightestOf = (all: readonly Limits[]) =>
  ({
    ...Object.fromEntries(limitKeys.map((key) => [key, Math.min(...all.map((one) => one[key]))])),
    deadLetters: all.every(({ deadLetters }) => deadLetters),
  }) as Limits;

/** The lines of a warning, with the largest losses first. */
export function describeLosses(losses: readonly Loss[], shown: number): readonly string[] {
  const total = losses.reduce((sum, { messages = 0 }) => sum + messages, 0);
  const isKnown = losses.every(({ messages }) => messages !== undefined);
  const amount = total === 0 ? 'messages' : `${counted(total, 'message')}${isKnown ? '' : ' or more'}`;
  const sorted = losses.toSorted((one, other) => (other.messages ?? 1) - (one.messages ?? 1));
  return [
    `Warning: this change can remove ${amount} from ${counted(losses.length, 'queue')}:`,
    ...sorted.slice(0, shown).map(({ text }) => `  ${text}`),
    ...andMore(losses.length - shown, '  ', ' (--dry-run lists all)'),
  ];
}

/** Returns the queues by name, or none after 10 s: one hung queue blocks the list, and must not block the change. */
async function listInTime(api: ManagementApi, vhost: string, query: NonNullable<RequestOptions['query']>) {
  const answer = await api.request('GET', path`queues/${vhost}`, { query, deadline: 10_000 }).catch(asUnknown);
  return new Map(expectList<Queue>(api, answer ?? []).map((queue) => [queue.name, queue]));
}

const limitKeys = ['max-length', 'max-length-bytes', 'message-ttl', 'expires', 'max-age'] as const;
type LimitKey = (typeof limitKeys)[number];
/** The limits beyond which a queue removes messages, with times in ms. Infinity means none. */
type Limits = Readonly<Record<LimitKey, number>> & { readonly deadLetters: boolean };

const none = Number.POSITIVE_INFINITY;

function limitsOf(queue: Queue, policy: Settings, version: string): Limits {
  const { type, arguments: declared = {} } = queue;
  const given = (key: string) => [policy[key], declared[`x-${key}`]].filter((one) => one !== undefined);
  // For a stream, the policy replaces the argument.
  const inForce = (key: string, parse: (value: unknown) => number = Number) =>
    Math.min(
      ...given(key)
        .slice(0, type === 'stream' ? 1 : 2)
        .map(parse),
    );
  const refuses = lengthLimitsOf(queue, policy, version).overflow !== 'drop-head';
  return {
    'max-length': refuses ? none : inForce('max-length'),
    'max-length-bytes': refuses ? none : inForce('max-length-bytes'),
    'message-ttl': inForce('message-ttl'),
    expires: inForce('expires'),
    'max-age': inForce('max-age', ageInMs),
    deadLetters: given('dead-letter-exchange').length > 0,
  };
}

const ageSeconds: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, D: 86_400, M: 2_592_000, Y: 31_536_000 };
const ageInMs = (age: unknown): number =>
  Number.parseInt(String(age), 10) * (ageSeconds[String(age).slice(-1)] ?? none) * 1000;

/** `sample` has the statistics. Undefined if the queue is within the limit. */
function lossAt(key: LimitKey, limits: Limits, queue: Queue, sample: Queue = {}): Hit | undefined {
  const limit = limits[key];
  const unknown = (text: string): Hit => ({ text, messages: undefined });
  if (queue.type === 'stream') return unknown(`${key} would delete the older segments, whose size is unknown`);
  const ready = isServing(queue.state) ? queue.messages_ready : undefined;
  if (ready === undefined) return unknown(`${key} gets tighter, and the number of messages is unknown`);
  if (ready === 0) return undefined;
  const [all, verb] = [counted(ready, 'message'), limits.deadLetters ? 'dead-letter' : 'delete'];
  if (key === 'expires')
    return {
      text: `expires would delete it with its ${all} once it is unused for ${duration(limit / 1000)}`,
      messages: ready,
    };
  // A message gets its deadline when it enters the queue.
  if (key === 'message-ttl')
    return {
      text: `message-ttl would ${verb} new messages that wait ${duration(limit / 1000)} behind its ${all}`,
      messages: 0,
    };
  if (key === 'max-length')
    return ready > limit
      ? { text: `max-length would ${verb} ${ready - limit} of ${all}`, messages: ready - limit }
      : undefined;
  const { messages_ready: sampled, message_bytes_ready: bytes } = sample;
  if (!sampled || typeof bytes !== 'number')
    return unknown(`${key} could ${verb} some of ${all}, whose size is unknown`);
  const excess = ready - Math.floor((limit * sampled) / bytes);
  return excess > 0 ? { text: `${key} would ${verb} about ${excess} of ${all}`, messages: excess } : undefined;
}
