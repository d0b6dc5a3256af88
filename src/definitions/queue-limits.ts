// The limits at which a queue removes messages, and what a tighter one does to the messages that it has.

import type { Queue } from '../api/queues.ts';
import { counted } from '../format/prose.ts';
import { duration } from '../format/time-text.ts';
import type { Settings } from '../queues/quorum/settings.ts';
import { lengthLimitsOf } from '../queues/rules/room.ts';
import { hasFeature } from '../versions/capabilities.ts';

/** A tighter message-ttl is none of them: a message gets its deadline when it enters the queue. */
export const limitKeys = ['max-length', 'max-length-bytes', 'expires', 'max-age'] as const;
type LimitKey = (typeof limitKeys)[number];
/** The limits beyond which a queue removes messages, with times in ms. Infinity means none. */
interface Limits extends Readonly<Record<LimitKey, number>> {
  readonly deadLetters: boolean;
  /** With the strategy at-least-once, the queue keeps dead letters until their target confirms them. */
  readonly holdsDeadLetters: boolean;
}

/** A queue whose new limits may remove messages. */
export interface Tightening {
  readonly queue: Queue & { readonly vhost: string; readonly name: string; readonly type: string };
  readonly keys: readonly (LimitKey | 'dead-letter-strategy')[];
  readonly limits: Limits;
}

/** What a queue holds. A missing number is unknown. */
export interface Contents {
  /** All messages that no consumer has, and their size. */
  readonly ready?: number;
  readonly bytes?: number;
  /** True if `bytes` comes from the mean size of earlier messages. */
  readonly isEstimate?: boolean;
  readonly deadLetters?: number;
  readonly consumers?: number;
  /** Of a stream, with the age of its oldest segment in ms. */
  readonly segments?: number;
  readonly age?: number;
}

export const none = Number.POSITIVE_INFINITY;

/** The limits that act when the keys of `policy` replace those of `former`. */
export function limitsOf(queue: Queue, policy: Settings, former: Settings, version: string): Limits {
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
  const refusesWith = (keys: Settings) => lengthLimitsOf(queue, keys, version).overflow !== 'drop-head';
  // A classic queue applies a new limit before it reads the new overflow.
  const refuses = type !== 'stream' && refusesWith(policy) && (type === 'quorum' || refusesWith(former));
  const deadLetters = given('dead-letter-exchange').length > 0;
  return {
    'max-length': refuses ? none : inForce('max-length'),
    'max-length-bytes': refuses ? none : inForce('max-length-bytes'),
    expires: inForce('expires'),
    'max-age': inForce('max-age', ageInMs),
    deadLetters,
    holdsDeadLetters:
      type === 'quorum' && deadLetters && refuses && given('dead-letter-strategy').at(-1) === 'at-least-once',
  };
}

export const tightestOf = (all: readonly Limits[]) =>
  ({
    ...Object.fromEntries(limitKeys.map((key) => [key, Math.min(...all.map((one) => one[key]))])),
    deadLetters: all.every(({ deadLetters }) => deadLetters),
    holdsDeadLetters: all.every(({ holdsDeadLetters }) => holdsDeadLetters),
  }) as Limits;

const ageSeconds: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, D: 86_400, M: 2_592_000, Y: 31_536_000 };
const ageInMs = (age: unknown): number =>
  Number.parseInt(String(age), 10) * (ageSeconds[String(age).slice(-1)] ?? none) * 1000;

export interface Hit {
  readonly text: string;
  /** How many of its present messages the queue could lose. Undefined if unknown. */
  readonly messages: number | undefined;
}

/** Undefined if the queue keeps all its messages. */
export function lossAt(key: Tightening['keys'][number], { queue, limits }: Tightening, contents: Contents = {}) {
  const { ready, bytes, deadLetters, consumers, segments, age } = contents;
  const hit = (text: string, messages?: number): Hit | undefined =>
    messages === undefined || messages > 0 ? { text, messages } : undefined;
  if (ready === 0) return undefined;
  if (key === 'dead-letter-strategy') {
    const held = deadLetters === undefined ? 'dead letters' : counted(deadLetters, 'dead letter');
    return hit(`the end of dead-letter-strategy at-least-once would delete its unconfirmed ${held}`, deadLetters);
  }
  const limit = limits[key];
  if (queue.type === 'stream') {
    // Retention deletes whole segments, and never the newest.
    const reached = key === 'max-age' ? age : bytes;
    if (segments === 1 || (reached ?? none) <= limit) return undefined;
    const all = ready === undefined ? 'messages' : counted(ready, 'message');
    return hit(`${key} ${reached === undefined ? 'could' : 'would'} delete the older segments of its ${all}`);
  }
  if (ready === undefined) return hit(`${key} gets tighter, and the number of messages is unknown`);
  const [all, verb] = [counted(ready, 'message'), limits.deadLetters ? 'dead-letter' : 'delete'];
  if (key === 'expires')
    return hit(
      `expires would delete it with its ${all} once it is unused for ${duration(limit / 1000)}`,
      consumers ? 0 : ready,
    );
  if (key === 'max-length') return hit(`max-length would ${verb} ${ready - limit} of ${all}`, ready - limit);
  if (bytes === undefined) return hit(`${key} could ${verb} some of ${all}, whose size is unknown`);
  const excess = bytes <= limit ? 0 : ready - Math.floor((limit * ready) / bytes);
  return hit(`${key} would ${verb} about ${excess} of ${all}`, excess);
}
