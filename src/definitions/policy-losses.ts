import { type ManagementApi, path, type RequestOptions } from '../api/management-api.js';
import { listPolicies, type Policy, type PolicyKind } from '../api/policies.js';
import { listQueues, type Queue } from '../api/queues.js';
import { expectList } from '../api/shapes.js';
import { asUnknown } from '../errors.js';
import { counted } from '../format/prose.js';
import { duration } from '../format/time-text.js';
import type { Settings } from '../queues/quorum/settings.js';
import { policyDefinitionOf } from '../queues/rules/policy.js';
import { lengthLimitsOf } from '../queues/rules/room.js';
import { isServing } from '../queues/shards.js';
import { andMore } from '../text/first-few.js';

/** All policies of one kind in a virtual host. */
export interface PolicyChange {
  readonly vhost: string;
  readonly kind: PolicyKind;
  readonly before: readonly Policy[];
  readonly after: readonly Policy[];
}

/** What a tighter limit does to one queue. */
export interface Loss {
  readonly text: string;
  /** How many of its present messages the queue could lose. Undefined if unknown. */
  readonly messages: number | undefined;
}

/** Finds the queues whose messages a tighter limit would hit. Asks for counts only if some queue gets one. */
export async function findLosses(api: ManagementApi, change: PolicyChange, version: string): Promise<Loss[]> {
  const { vhost, kind } = change;
  const [queues, others] = await Promise.all([
    listQueues(api, vhost, ['type', 'arguments', 'policy']),
    listPolicies(api, vhost, kind === 'policies' ? 'operator-policies' : 'policies'),
  ]);
  const limitsUnder = (own: readonly Policy[]) => {
    const [policies, operatorPolicies] = kind === 'policies' ? [own, others] : [others, own];
    // The queue's present lack of a policy says nothing about the changed ones.
    return (queue: Queue) =>
      limitsOf(
        queue,
        policyDefinitionOf({ ...queue, policy: queue.policy ?? '' }, { policies, operatorPolicies }, version),
        version,
      );
  };
  const [before, after] = [limitsUnder(change.before), limitsUnder(change.after)];
  const tightened = queues.flatMap((queue) => {
    const [old, limits] = [before(queue), after(queue)];
    const keys = limitKeys.filter((key) => limits[key] < old[key]);
    return keys.length === 0 ? [] : [{ name: queue.name, type: queue.type ?? 'classic', limits, keys }];
  });
  if (tightened.length === 0) return [];
  const needsSamples = tightened.some(({ keys }) => keys.includes('max-length-bytes'));
  const [counts, samples] = await Promise.all([
    listInTime(api, vhost, { columns: 'name,state,messages_ready', disable_stats: true, enable_queue_totals: true }),
    needsSamples ? listInTime(api, vhost, { columns: 'name,messages_ready,message_bytes_ready' }) : undefined,
  ]);
  return tightened.flatMap(({ name, type, limits, keys }) => {
    const losses = keys.flatMap((key) => lossAt(key, limits, { ...counts.get(name), type }, samples?.get(name)) ?? []);
    if (losses.length === 0) return [];
    const isKnown = losses.every(({ messages }) => messages !== undefined);
    return {
      text: `queue ${JSON.stringify(name)} in ${vhost}: ${losses.map(({ text }) => text).join('; ')}`,
      messages: isKnown ? Math.max(...losses.map(({ messages }) => Number(messages))) : undefined,
    };
  });
}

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
function lossAt(key: LimitKey, limits: Limits, queue: Queue, sample: Queue = {}): Loss | undefined {
  const limit = limits[key];
  const unknown = (text: string): Loss => ({ text, messages: undefined });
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
