import { untilAborted } from './patience.js';
import { Semaphore } from './slots.js';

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
