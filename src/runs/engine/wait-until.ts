import { NoTokenNow } from '../../api/errors.js';
import { type Clock, suspendedMs } from '../../clock.js';
import { CliError, ConfigError, NotPermitted, TimedOut, UsageError } from '../../errors.js';
import { Paused } from './engine.js';

export interface PollOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Seconds. */
  readonly timeout: number;
  /** Called after each unsuccessful poll. */
  readonly report: (reason: string) => void;
  /** Maximum polling interval in ms. The first intervals are shorter. */
  readonly every?: number;
  /** Number of consecutive successes required. */
  readonly times?: number;
  /** Whether to keep waiting after an error. Default: any CliError except a refused login, wrong settings or Paused. */
  readonly helps?: (error: CliError) => boolean;
}

/**
 * Polls until `ask` returns true; a string is the reason to keep waiting. Retries if a node does not answer, but not
 * after a refused login. Throws TimedOut with the last reason and hint, and any error of `ask` that waiting cannot fix.
 */
export async function waitUntil(ask: () => Promise<true | string>, options: PollOptions): Promise<void> {
  const { clock, signal, timeout, report, every = 2000, times = 1, helps = isRetryable } = options;
  let end = clock.now() + timeout * 1000;
  let pause = Math.min(200, every);
  let hint: string | undefined;
  for (let successes = 0; ; ) {
    signal.throwIfAborted();
    hint = undefined;
    const answer = await ask().catch((error: unknown) => {
      if (!(error instanceof CliError && helps(error))) throw error;
      hint = error.hint;
      return error.message;
    });
    successes = answer === true ? successes + 1 : 0;
    if (successes >= times) return;
    if (answer !== true) {
      report(answer);
      if (clock.now() >= end)
        throw new TimedOut(`timed out after ${timeout} s: ${answer}`, hint === undefined ? {} : { hint });
    }
    const begun = clock.now();
    await clock.sleep(pause, signal);
    end += suspendedMs(clock, begun, pause);
    pause = answer === true ? Math.min(500, every) : Math.min(every, pause * 1.5);
  }
}

/** Also retries a refused login: a newly started broker may answer before it has its users. Paused ends the wait. */
export const isRetryableAfterStart = (error: CliError): boolean =>
  !(error instanceof UsageError || error instanceof ConfigError || error instanceof Paused);

const isRetryable = (error: CliError): boolean =>
  error instanceof NoTokenNow || (!(error instanceof NotPermitted) && isRetryableAfterStart(error));

/** Awaits `work` for at most `seconds`, then throws TimedOut. The work may keep running. */
export async function withTimeLimit<T>(clock: Clock, seconds: number, work: Promise<T>): Promise<T> {
  const finished = new AbortController();
  const expiry = clock.sleep(seconds * 1000, finished.signal).then(() => {
    throw new TimedOut(`timed out after ${seconds} s`);
  });
  expiry.catch(() => {});
  try {
    return await Promise.race([work, expiry]);
  } finally {
    finished.abort();
  }
}
