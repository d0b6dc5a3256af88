import type { Queue } from '../api/queues.js';
import type { Settings } from '../cluster/definitions/quorum/settings.js';
import { CheckFailed } from '../errors.js';

/** Counts the room in a queue that, once it is full, confirms each new message and drops its oldest one. */
export class Room {
  readonly #queue: string;
  readonly #maxLength: number;
  readonly #maxBytes: number;
  #messages = 0;
  #bytes = 0;

  /** Undefined if the queue has no length limit, or refuses what exceeds it. */
  static of(queue: Queue, policy: Settings): Room | undefined {
    const given = (key: string) => [queue.arguments?.[`x-${key}`], policy[key]].filter((one) => one !== undefined);
    const [length, bytes] = [
      Math.min(...given('max-length').map(Number)),
      Math.min(...given('max-length-bytes').map(Number)),
    ];
    // Whether the argument or the policy wins depends on the type and the version, so both must refuse.
    const refusing = queue.type === 'quorum' ? ['reject-publish'] : ['reject-publish', 'reject-publish-dlx'];
    const refuses = given('overflow').length > 0 && given('overflow').every((mode) => refusing.includes(String(mode)));
    if (queue.type === 'stream' || refuses || Math.min(length, bytes) === Number.POSITIVE_INFINITY) return undefined;
    return new Room(queue.name ?? '', length, bytes);
  }

  private constructor(queue: string, maxLength: number, maxBytes: number) {
    this.#queue = queue;
    this.#maxLength = maxLength;
    this.#maxBytes = maxBytes;
  }

  /** Reserves room for a body of this size. False if the known room is used up: then `recount`. */
  take(bytes: number): boolean {
    if (this.#messages < 1 || this.#bytes < bytes) return false;
    this.#messages--;
    this.#bytes -= bytes;
    return true;
  }

  /** Like `take`, after a new count of the ready messages. Throws CheckFailed if there is no room. */
  recount(ready: number, bytes: number): void {
    this.#messages = this.#maxLength - ready;
    // The broker has only samples of a queue's size, so the size is known only when the queue is empty.
    if (ready === 0 || this.#maxBytes === Number.POSITIVE_INFINITY) this.#bytes = this.#maxBytes;
    if (this.take(bytes)) return;
    const state =
      this.#messages < 1
        ? `is at its max-length of ${this.#maxLength}`
        : `may exceed its max-length-bytes of ${this.#maxBytes}`;
    throw new CheckFailed(`queue "${this.#queue}" ${state}, and would drop its oldest messages`, {
      hint: 'Let consumers empty it, raise the limit, or set its overflow to reject-publish. --allow-overflow accepts the loss.',
    });
  }
}
