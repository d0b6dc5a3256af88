// The limits at which a queue removes messages, and what a tighter one does to the messages that it has.

import type { Queue } from '../api/queues.js';
import { counted } from '../format/prose.js';
import { duration } from '../format/time-text.js';
import type { Settings } from '../queues/quorum/settings.js';
import { lengthLimitsOf } from '../queues/rules/room.js';
import { isServing } from '../queues/shards.js';
import { withheldIn } from '../queues/withheld-messages.js';
import { hasFeature } from '../versions/capabilities.js';

export const limitKeys = ['max-length', 'max-length-bytes', 'message-ttl', 'expires', 'max-age'] as const;
type LimitKey = (typeof limitKeys)[number];
/** The limits beyond which a queue removes messages, with times in ms. Infinity means none. */
type Limits = Readonly<Record<LimitKey, number>> & { readonly deadLetters: boolean };

export const none = Number.POSITIVE_INFINITY;

export function limitsOf(queue: Queue, policy: Settings, version: string): Limits {
  const { type, arguments: declared = {} } = queue;
  const given = (key: string) => [policy[key], declared[`x-${key}`]].filter((one) => one !== undefined);
  const policyReplacesArgument = (key: string) =>
    type === 'stream' ||
    (type === 'quorum' && key === 'expires' && hasFeature(version, 'quorum_expires_of_policy_wins'));
  const inForce = (key: string, parse: (value: unknown) => number = Number) =>
    Math.min(
      ...given(key)
        .slice(0, policyReplacesArgument(key) ? 1 : 2)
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

export const tightestOf = (all: readonly Limits[]) =>
  ({
    ...Object.fromEntries(limitKeys.map((key) => [key, Math.min(...all.map((one) => one[key]))])),
    deadLetters: all.every(({ deadLetters }) => deadLetters),
  }) as Limits;

const ageSeconds: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, D: 86_400, M: 2_592_000, Y: 31_536_000 };
const ageInMs = (age: unknown): number =>
  Number.parseInt(String(age), 10) * (ageSeconds[String(age).slice(-1)] ?? none) * 1000;

export interface Hit {
  readonly text: string;
  /** How many of its present messages the queue could lose. Undefined if unknown. */
  readonly messages: number | undefined;
}

/** `sample` has the statistics. Undefined if the queue is within the limit. */
export function lossAt(key: LimitKey, limits: Limits, queue: Queue, sample: Queue = {}): Hit | undefined {
  const limit = limits[key];
  const unknown = (text: string): Hit => ({ text, messages: undefined });
  if (queue.type === 'stream') return unknown(`${key} would delete the older segments, whose size is unknown`);
  if (!isServing(queue.state) || queue.messages_ready === undefined)
    return unknown(`${key} gets tighter, and the number of messages is unknown`);
  // Withheld messages count against a limit, and are dropped like ready ones.
  const ready = queue.messages_ready + withheldIn(queue);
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
