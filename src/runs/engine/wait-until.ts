import { NoTokenNow } from '../../api/errors.ts';
import { type Clock, suspendedMs } from '../../async/clock.ts';
import { CliError, ConfigError, Locked, NotPermitted, TimedOut, UsageError } from '../../errors.ts';
import { Paused } from './engine.ts';

export interface PollOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Seconds without progress. */
  readonly timeout: number;
  /** Called after each unsuccessful poll. */
  readonly report: (reason: string) => void;
  /** Maximum polling interval in ms. The first intervals are shorter. */
  readonly every?: number;
  /** Number of consecutive successes required. */
  readonly times?: number;
  /** Whether to keep waiting after an error. Default: any CliError except a refused login, wrong settings, Locked or Paused. */
  readonly helps?: (error: CliError) => boolean;
}

/** A reason to keep waiting, with a measure of the remaining work. */
export interface Remaining {
  readonly reason: string;
  /** Only a new lowest value is progress, so a number that rises and falls cannot prolong a wait for ever. */
  readonly left: number;
  /** What `left` counts, if one wait counts different things. */
  readonly unit?: string;
  /** The advice if the wait times out. */
  readonly hint?: string;
}

/** True ends a wait; anything else is the reason to keep waiting. */
export type PollAnswer = true | string | Remaining;

/** Calls `progressed` for progress that no falling number describes. */
export type Poll = (progressed: () => void) => Promise<PollAnswer>;

export const reasonOf = (answer: string | Remaining): string => (typeof answer === 'string' ? answer : answer.reason);

/**
 * Polls until `ask` returns true. Progress renews the time limit. Retries if a node does not answer, but not after a
 * refused login. Throws TimedOut with the last reason and hint, and any error of `ask` that waiting cannot fix.
 */
export async function waitUntil(ask: Poll, options: PollOptions): Promise<void> {
  const { clock, signal, timeout, report, every = 2000, times = 1, helps = isRetryable } = options;
  const limit = new TimeLimit(clock, timeout);
  let pause = Math.min(200, every);
  for (let successes = 0; ;) {
    signal.throwIfAborted();
    const askedAt = clock.now();
    const answer = await ask(limit.renew).catch((error: unknown) => {
      if (error instanceof CliError && helps(error)) return error;
      throw error;
    });
    successes = answer === true ? successes + 1 : 0;
    if (successes >= times) return;
    if (answer instanceof CliError) {
      report(answer.message);
      limit.check(clock.now(), answer.message, answer.hint, answer.accept);
    } else if (answer !== true) {
      report(reasonOf(answer));
      limit.measure(answer);
      // A slow poll describes the past, so only one that began after the limit can end the wait.
      limit.check(askedAt, reasonOf(answer), typeof answer === 'string' ? undefined : answer.hint);
    }
    // A success is confirmed soon, however long the wait for it was.
    await limit.sleep(answer === true ? Math.min(500, pause) : pause, signal);
    pause = answer === true ? Math.min(500, every) : Math.min(every, pause * 1.5);
  }
}

/** Counts the time since the last progress, except while this machine is suspended. */
class TimeLimit {
  readonly #lowest = new Map<string | undefined, number>();
  #end: number;
  #isRenewed = false;

  readonly clock: Clock;
  readonly seconds: number;

  constructor(clock: Clock, seconds: number) {
    this.clock = clock;
    this.seconds = seconds;
    this.#end = clock.now() + seconds * 1000;
  }

  get end(): number {
    return this.#end;
  }

  get message(): string {
    return `timed out after ${this.seconds} s${this.#isRenewed ? ' without progress' : ''}`;
  }

  readonly renew = (): void => {
    this.#end = this.clock.now() + this.seconds * 1000;
    this.#isRenewed = true;
  };

  measure(answer: string | Remaining): void {
    if (typeof answer === 'string') return;
    const lowest = this.#lowest.get(answer.unit) ?? answer.left;
    if (answer.left < lowest) this.renew();
    this.#lowest.set(answer.unit, Math.min(lowest, answer.left));
  }

  /** Throws TimedOut if the limit had passed at that time. */
  check(time: number, reason: string, hint?: string, accept?: CliError['accept']): void {
    if (time >= this.#end) throw new TimedOut(`${this.message}: ${reason}`, { accept, hint });
  }

  async sleep(ms: number, signal: AbortSignal): Promise<void> {
    const begun = this.clock.now();
    await this.clock.sleep(ms, signal);
    this.#end += suspendedMs(this.clock, begun, ms);
  }
}

/** Also retries a refused login: a newly started broker may answer before it has its users. Paused ends the wait. */
export const isRetryableAfterStart = (error: CliError): boolean =>
  !(error instanceof UsageError || error instanceof ConfigError || error instanceof Paused);

export const isRetryable = (error: CliError): boolean =>
  error instanceof NoTokenNow ||
  (!(error instanceof NotPermitted || error instanceof Locked) && isRetryableAfterStart(error));

/** Awaits `work`, and throws TimedOut after `seconds` in which it has not called `progressed`. The work may keep running. */
export async function withTimeLimit<T>(
  clock: Clock,
  seconds: number,
  work: Promise<T> | ((progressed: () => void) => Promise<T>),
): Promise<T> {
  const finished = new AbortController();
  const limit = new TimeLimit(clock, seconds);
  const expire = async (): Promise<never> => {
    for (let end: number | undefined; end !== limit.end;) {
      end = limit.end;
      await clock.sleep(Math.max(0, end - clock.now()), finished.signal);
    }
    throw new TimedOut(limit.message);
  };
  try {
    return await Promise.race([typeof work === 'function' ? work(limit.renew) : work, expire()]);
  } finally {
    finished.abort();
  }
}
