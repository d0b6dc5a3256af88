// Whether a queue is empty. ARCHITECTURE.md explains what each question to the broker proves.

import type { ManagementApi } from '../api/management-api.ts';
import { getMessages } from '../api/messages.ts';
import type { Queue } from '../api/queues.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import { counted } from '../format/prose.ts';
import { isServing } from './shards.ts';
import { refusesFetch } from './single-consumer.ts';

/** `reason` continues a sentence that begins with the queue, as in `has 3 messages`. */
export type Emptiness =
  | { readonly is: 'empty' }
  | { readonly is: 'not empty'; readonly reason: string }
  | {
      readonly is: 'unknown';
      readonly reason: string;
      /** Only the statistics say 0. That becomes a proof once it has held for `quorumCountLagMs`. */
      readonly isLagging?: true;
    };

export interface QueueCount extends Pick<Queue, 'name' | 'type' | 'state' | 'arguments'> {
  /** Includes unacknowledged and delayed messages, and dead letters that the queue still holds. */
  readonly messages?: number | undefined;
  /** The count is from the statistics, and may be as old as `quorumCountLagMs`. */
  readonly isLagging?: boolean | undefined;
}

export interface EmptinessRequest {
  readonly vhost: string;
  /** Counts the queues in question anew, in the quickest way that the caller has. */
  count(): Promise<readonly QueueCount[]>;
  /**
   * Allows a fetch from quorum queues, which finds only ready messages and puts them back. It completes a lagging 0, so
   * the caller must know that no consumer has taken a message since the statistics were last current.
   */
  readonly fetch?: boolean | ((names: readonly string[], fetchOne: (name: string) => Promise<void>) => Promise<void>);
  /** Waits until the statistics include all that happened before the call. It is called only if nothing else proves a 0. */
  readonly awaitStatistics?: (() => Promise<void>) | undefined;
}

/**
 * Answers for each counted queue, by its name. Once one queue is not known to be empty, no other is fetched from or
 * waited for, so those that needed this are unknown. Throws API errors.
 */
export async function proveEmpty(
  api: ManagementApi,
  { vhost, count, fetch = false, awaitStatistics }: EmptinessRequest,
): Promise<ReadonlyMap<string, Emptiness>> {
  const canFetch = (queue: QueueCount) => fetch !== false && queue.type === 'quorum' && !refusesFetch(queue);
  const mayBeEmpty = (queue: QueueCount) => judgeCount({ ...queue, isLagging: false }).is === 'empty';
  let queues = await count();
  if (awaitStatistics && queues.every(mayBeEmpty) && queues.some((queue) => queue.isLagging && !canFetch(queue))) {
    await awaitStatistics();
    queues = (await count()).map((queue) => ({ ...queue, isLagging: false }));
  }
  const answers = new Map(queues.map((queue) => [queue.name ?? '', judgeCount(queue)]));
  if (!queues.every(mayBeEmpty)) return answers;

  let hasMessage = false;
  const fetchOne = async (name: string) => {
    if (hasMessage) return;
    const found = await getMessages(api, vhost, name, { count: 1, ackmode: 'ack_requeue_true', truncate: 1 });
    hasMessage ||= found.length > 0;
    answers.set(name, found.length > 0 ? { is: 'not empty', reason: 'is not empty yet' } : { is: 'empty' });
  };
  const names = queues.filter(canFetch).map(({ name = '' }) => name);
  if (names.length > 0) await (typeof fetch === 'function' ? fetch : mapSideBySide)(names, fetchOne);
  return answers;
}

/** The part of `proveEmpty` that needs no request. A queue that is down or in a minority may report a false 0. */
export function judgeCount({ state, messages, isLagging }: QueueCount): Emptiness {
  if (messages) return { is: 'not empty', reason: `has ${counted(messages, 'message')}` };
  if (state === 'minority') return { is: 'unknown', reason: 'has lost the majority of its replicas' };
  if (!isServing(state)) return { is: 'unknown', reason: 'is down' };
  if (messages !== 0) return { is: 'unknown', reason: 'does not report its messages' };
  if (isLagging) return { is: 'unknown', reason: 'is empty only in the management statistics, which lag', isLagging };
  return { is: 'empty' };
}

/** Returns true if all queues are empty, and otherwise a sentence about one, preferably one that has messages. */
export function allEmpty(answers: ReadonlyMap<string, Emptiness>): true | string {
  const open = [...answers].flatMap(([name, answer]) => (answer.is === 'empty' ? [] : { name, ...answer }));
  const first = open.find(({ is }) => is === 'not empty') ?? open.find((one) => !('isLagging' in one)) ?? open[0];
  return first === undefined || `queue ${first.name} ${first.reason}`;
}
