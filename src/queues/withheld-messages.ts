// A queue withholds the messages that are neither ready nor unacknowledged: no consumer, fetch or shovel gets them.
// They are the remainder of its total, so a state that a later RabbitMQ adds is counted too.

import type { ManagementApi } from '../api/management-api.ts';
import { listQueues, type Queue } from '../api/queues.ts';
import { counted } from '../format/prose.ts';
import { duration } from '../format/time-text.ts';

export interface Withheld {
  readonly name: string;
  /** They have a delivery time, or wait for a delayed retry. */
  readonly delayed: number;
  /** Seconds until the last delayed message is due. Infinity if that is unknown. */
  readonly dueIn: number;
  /** With at-least-once dead-lettering, the queue keeps a dead letter until its target has confirmed it. */
  readonly deadLetters: number;
  /** The statistics name no state for these. */
  readonly unknown: number;
}

export const countColumns = ['messages', 'messages_ready', 'messages_unacknowledged'];
const stateColumns = [...countColumns, 'messages_delayed', 'last_delayed_at', 'messages_dlx'];

/** The statistics follow the totals within two of their default intervals. */
const rereadings = 11;

/**
 * Says what the `queues` of one virtual host withhold. They need the `countColumns`. Makes no request unless one has a
 * remainder. With `sleep`, it waits for statistics that do not explain a remainder yet. Throws API errors.
 */
export async function findWithheld(
  api: ManagementApi,
  vhost: string,
  queues: readonly Queue[],
  sleep?: (ms: number) => Promise<void>,
): Promise<readonly Withheld[]> {
  const found = new Map<string, Withheld>();
  let open = queues.filter(withheldIn);
  for (let left = sleep ? rereadings : 0; open.length > 0; left--) {
    const statistics = new Map((await listQueues(api, vhost, stateColumns)).map((row) => [row.name, row]));
    for (const queue of open) found.set(queue.name ?? '', statesOf(queue, statistics.get(queue.name)));
    const unexplained = new Set(open.map(({ name = '' }) => name).filter((name) => found.get(name)?.unknown));
    if (left === 0 || unexplained.size === 0) break;
    await sleep?.(1000);
    const again = (await listQueues(api, vhost, countColumns)).filter(({ name = '' }) => unexplained.has(name));
    for (const queue of again)
      if (withheldIn(queue) === 0 && queue.messages !== undefined) found.delete(queue.name ?? '');
    open = again.filter(withheldIn);
  }
  return [...found.values()];
}

/** 0 for a queue that gives no counts, which its caller must treat as unknown anyway. */
export function withheldIn({ type, messages, messages_ready: ready, messages_unacknowledged: held }: Queue): number {
  if (type === 'stream' || messages === undefined || ready === undefined || held === undefined) return 0;
  return Math.max(0, messages - ready - held);
}

/** Divides the remainder of `queue` by the states in its `statistics`, which may be older. */
export function statesOf(queue: Queue, statistics: Queue = queue): Withheld {
  const all = withheldIn(queue);
  const delayed = Math.min(all, Number(statistics.messages_delayed ?? 0));
  const deadLetters = Math.min(all - delayed, Number(statistics.messages_dlx ?? 0));
  // What a busy queue has added since its statistics is in the states that they name.
  const added =
    delayed + deadLetters > 0 ? Math.max(0, all - Math.max(withheldIn(statistics), delayed + deadLetters)) : 0;
  const dueAt = Number(statistics.last_delayed_at ?? Number.POSITIVE_INFINITY);
  return {
    name: queue.name ?? '',
    delayed: delayed + (delayed > 0 ? added : 0),
    dueIn: Math.max(0, Math.ceil((dueAt - Date.now()) / 1000)),
    deadLetters: deadLetters + (delayed > 0 ? 0 : added),
    unknown: all - delayed - deadLetters - added,
  };
}

/** `3 delayed messages, due within 12 s`. */
export function withheldText({ delayed, dueIn, deadLetters, unknown }: Withheld): string {
  const due = Number.isFinite(dueIn) ? `, due within ${duration(dueIn)}` : '';
  return [
    delayed > 0 && `${counted(delayed, 'delayed message')}${due}`,
    deadLetters > 0 && `${counted(deadLetters, 'dead letter')} that no target queue has confirmed`,
    unknown > 0 && `${counted(unknown, 'message')} in an unknown state, neither ready nor unacknowledged`,
  ]
    .filter(Boolean)
    .join(', and ');
}
