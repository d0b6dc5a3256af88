import { untilAborted } from './limits.ts';

/** A semaphore for the commands on one connection: sshd limits concurrent sessions (MaxSessions, 10 by default). */
export class Semaphore {
  #limit: number;
  #taken = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** Waits for a slot. Release it with `leave`. */
  async enter(): Promise<void> {
    while (this.#taken >= this.#limit) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    this.#taken += 1;
  }

  /** Like `enter`, but `race` may abort the wait. A slot acquired after that goes to the next waiter. */
  async enterUnless(race: (entering: Promise<void>) => Promise<void>): Promise<void> {
    const entering = this.enter();
    try {
      await race(entering);
    } catch (error) {
      entering.then(() => this.leave());
      throw error;
    }
  }

  leave(): void {
    this.#taken -= 1;
    this.#waiting.shift()?.();
  }

  /** Lowers the limit after the server refused a session. Returns false if no other slot is in use. */
  shrink(): boolean {
    if (this.#taken <= 1) return false;
    this.#limit = Math.max(1, Math.min(this.#limit, this.#taken - 1));
    return true;
  }
}

/** Shared by all hosts: a bastion's sshd drops unauthenticated connections beyond ten (MaxStartups 10:30:100). */
const loginSlots = new Semaphore(8);

/**
 * Runs `logIn` once a login slot is free, and always releases the slot. If `signal` aborts the wait, throws `aborted()`
 * without starting the login.
 */
export async function inLoginSlot<T>(signal: AbortSignal, aborted: () => Error, logIn: () => Promise<T>): Promise<T> {
  await loginSlots.enterUnless((entering) => untilAborted(entering, signal, aborted));
  try {
    return await logIn();
  } finally {
    loginSlots.leave();
  }
}
