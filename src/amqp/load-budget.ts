import { setTimeout } from 'node:timers/promises';
import { CheckFailed } from '../errors.ts';
import { quorumCountLagMs } from '../queues/message-counts.ts';
import { bytesIn, type Filling, type LengthLimits } from '../queues/rules/room.ts';

/** Both give the ready messages, because only these count against a length limit. */
export interface Gauges {
  count(): Promise<number>;
  sample(): Promise<Filling['sample']>;
}

/** In ms. */
const pause = 500;

/** Counts what a load may still send to a queue that, once it is full, confirms a message and drops its oldest one. */
export class LoadBudget {
  readonly #queue: string;
  readonly #limits: LengthLimits;
  readonly #gauges: Gauges;
  #messages = 0;
  #bytes: number;
  #hasSent = false;

  constructor(queue: string, limits: LengthLimits, gauges: Gauges) {
    this.#queue = queue;
    this.#limits = limits;
    this.#gauges = gauges;
    this.#bytes = Number.isFinite(limits.maxBytes) ? 0 : limits.maxBytes;
  }

  /** Reserves room for a body of this size. False if the known room is used up: then `recount`. */
  take(bytes: number): boolean {
    if (this.#messages < 1 || this.#bytes < bytes) return false;
    this.#messages--;
    this.#bytes -= bytes;
    this.#hasSent ||= bytes > 0;
    return true;
  }

  /** Like `take`, after a new count. All earlier messages must be confirmed. Throws CheckFailed if there is no room. */
  async recount(bytes: number, signal?: AbortSignal): Promise<void> {
    const { maxLength, maxBytes } = this.#limits;
    if (this.#bytes < bytes) this.#bytes = maxBytes - ((await this.#usedBytes(signal)) ?? maxBytes);
    this.#messages = maxLength - (await this.#gauges.count());
    if (this.take(bytes)) return;
    const state =
      this.#messages < 1 ? `is at its max-length of ${maxLength}` : `may exceed its max-length-bytes of ${maxBytes}`;
    throw new CheckFailed(`queue "${this.#queue}" ${state}, and would drop its oldest messages`, {
      hint: 'Let consumers empty it, raise the limit, or set its overflow to reject-publish. --allow-message-loss accepts the loss.',
    });
  }

  /** Returns how many of these messages, with `bytes` in all, do not fit now. Undefined if the queue's size is unknown. */
  async excess(messages: number, bytes: number, signal?: AbortSignal): Promise<number | undefined> {
    const { maxLength, maxBytes } = this.#limits;
    const used = Number.isFinite(maxBytes) && bytes > 0 ? await this.#usedBytes(signal) : 0;
    if (used === undefined) return undefined;
    const bySize = used + bytes > maxBytes ? Math.ceil(((used + bytes - maxBytes) * messages) / bytes) : 0;
    return Math.max(bySize, (await this.#gauges.count()) + messages - maxLength);
  }

  /** The broker has only samples of a queue's size. This waits for one that shows the current count. */
  async #usedBytes(signal: AbortSignal | undefined): Promise<number | undefined> {
    for (let waited = 0; ; waited += pause) {
      const messages = await this.#gauges.count();
      if (messages === 0) return 0;
      const sample = await this.#gauges.sample();
      if (sample?.messages === messages) return sample.bytes;
      // The count of a busy queue never matches. An older sample says nothing about the messages of this load.
      if (waited >= quorumCountLagMs) return this.#hasSent ? undefined : bytesIn({ counts: { messages }, sample });
      await setTimeout(pause, undefined, { signal });
    }
  }
}
