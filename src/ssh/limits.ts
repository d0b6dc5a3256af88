import { onAbort } from '../async/on-abort.ts';
import { CliError, Interrupted, TimedOut, Unavailable } from '../errors.ts';
import { commandHere } from '../text/advice.ts';
import type { ExecOptions } from './host.ts';

/** The deadline and abort signal of one `Host.run` call. Every slow operation races against them. */
export class CommandLimits {
  /** ms since the epoch */
  readonly began = Date.now();
  readonly #controller = new AbortController();
  readonly #over: Promise<never>;
  #reject: (error: Error) => void = () => {};
  #error: Error | undefined;
  readonly #timer: NodeJS.Timeout | undefined;
  readonly #signal: AbortSignal | undefined;
  readonly #interrupt: () => void;

  /** Set until the command starts: the likely cause, as the hint for a timeout, and when the wait began. */
  waitsFor: { readonly hint: string; readonly since: number } | undefined;

  /** The subject of "… took longer than 5 seconds", such as `rabbitmqctl status on mq1`. */
  readonly what: string;

  constructor({ deadline, signal }: ExecOptions, what: string) {
    this.what = what;
    this.#over = new Promise<never>((_resolve, reject) => {
      this.#reject = (error) => {
        this.#error ??= error;
        this.#controller.abort(this.#error);
        reject(error);
      };
    });
    this.#over.catch(() => {}); // avoids an unhandled rejection if no race is pending
    this.#signal = signal;
    this.#interrupt = () => this.#reject(this.#withReason(abortError(signal, what)));
    if (signal?.aborted) this.#interrupt();
    onAbort(signal, this.#interrupt);
    if (this.#error || deadline === undefined || deadline === Number.POSITIVE_INFINITY) return;
    this.#timer = setTimeout(() => this.#reject(this.#withReason(timeoutError(deadline, what))), deadline);
  }

  /** Fails the call with this error. */
  fail(error: CliError): void {
    this.#reject(error);
  }

  #withReason(error: Error): Error {
    if (this.waitsFor === undefined || (error instanceof CliError && error.hint !== undefined)) return error;
    const { hint, since } = this.waitsFor;
    const facts = { hint, cause: error };
    if (error instanceof TimedOut) return new TimedOut(error.message, facts);
    // An immediate interrupt gets no hint.
    const isLate = Date.now() - since > 2000;
    return error instanceof Interrupted && isLate ? new Interrupted(error.message, facts) : error;
  }

  /** Returns the result of `work`, unless TimedOut or Interrupted comes first. */
  race<T>(work: Promise<T>): Promise<T> {
    work.catch(() => {}); // the loser of the race may still fail
    return Promise.race([this.#over, work]);
  }

  /** Throws TimedOut or Interrupted after the deadline or an abort. */
  check(): void {
    if (this.#error) throw this.#error;
  }

  /** Aborts with TimedOut or Interrupted as its reason. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  get seconds(): number {
    return (Date.now() - this.began) / 1000;
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    this.#signal?.removeEventListener('abort', this.#interrupt);
  }
}

function timeoutError(deadline: number, what: string): CliError {
  return new TimedOut(`${what} took longer than ${deadline / 1000} seconds`);
}

function abortError(signal: AbortSignal | undefined, what: string): Error {
  const reason: unknown = signal?.reason;
  if (reason instanceof CliError) return reason;
  if (reason instanceof Error && reason.name === 'TimeoutError') return new TimedOut(`${what} took too long`);
  return new Interrupted(`${what} was interrupted`);
}

/**
 * Time in ms from the login to the warning, and to giving up. The latter exceeds the minute that locks in shell
 * profiles wait.
 */
const startTimeouts = { note: 10_000, end: 120_000 };

/**
 * Watches the time from the login to the command's start. The login shell's startup files can hang silently in between,
 * so this warns and finally times out.
 */
export class StartWatchdog {
  readonly #limits: CommandLimits;
  readonly #hostName: string;
  readonly #warn: ((line: string) => void) | undefined;
  #timers: NodeJS.Timeout[] = [];
  #isOver = false;

  constructor(limits: CommandLimits, hostName: string, warn: ((line: string) => void) | undefined) {
    this.#limits = limits;
    this.#hostName = hostName;
    this.#warn = warn;
  }

  /** Starts the timers. Call it after logging in and requesting the command. */
  start({ note, end } = startTimeouts): void {
    if (this.#isOver || this.#timers.length > 0) return;
    this.#limits.waitsFor = { hint: hangingShellHint(this.#hostName), since: Date.now() };
    const { what } = this.#limits;
    this.#timers = [
      setTimeout(() => {
        this.#warn?.(
          `${this.#hostName}: logged in, but the command has not started after ${note / 1000} seconds.\n${hangingShellHint(this.#hostName)}`,
        );
      }, note),
      setTimeout(() => {
        const facts = { hint: hangingShellHint(this.#hostName), reached: true };
        this.#limits.fail(new Unavailable(`${what} did not start within ${end / 1000} seconds of the login`, facts));
      }, end),
    ];
  }

  /** Stops the timers once the command has started or is no longer awaited. */
  stop(): void {
    this.#isOver = true;
    this.#limits.waitsFor = undefined;
    for (const timer of this.#timers) clearTimeout(timer);
  }
}

const hangingShellHint = (hostName: string): string =>
  `A startup file of the login shell (such as ~/.bashrc) seems to hang. ${trySshHint(hostName)}`;

/** Suggests an ssh call that shows what the login shell does before a command. */
export const trySshHint = (hostName: string): string =>
  `Try: ${commandHere(['ssh', ...hostName.replace(/:(\d+)$/, ' -p $1').split(' '), 'true'])}`;

/** A deadline that pauses during user input. */
export class PausableDeadline {
  readonly #expired: Promise<never>;
  #reject: (error: Error) => void = () => {};
  #timer: NodeJS.Timeout | undefined;
  #left: number;
  #since = 0;
  #pauses = 0;
  #settled = false;
  #makeError: () => Error;

  /** `time` in ms; `makeError` creates the timeout error. */
  constructor(time: number, makeError: () => Error) {
    this.#left = time;
    this.#makeError = makeError;
    this.#expired = new Promise<never>((_resolve, reject) => {
      this.#reject = reject;
    });
    this.#expired.catch(() => {});
    this.#start(time);
  }

  race<T>(work: Promise<T>): Promise<T> {
    return Promise.race([this.#expired, work]).finally(() => {
      this.#settled = true;
      clearTimeout(this.#timer);
    });
  }

  /** Replaces the remaining time and the error factory. */
  renew(time: number, makeError: () => Error): void {
    clearTimeout(this.#timer);
    this.#left = time;
    this.#makeError = makeError;
    if (this.#pauses === 0) this.#start(time);
  }

  /** Runs `work` with the deadline paused. Calls may nest. */
  async suspended<T>(work: () => Promise<T>): Promise<T> {
    this.#pauses += 1;
    if (this.#pauses === 1) this.#stop();
    try {
      return await work();
    } finally {
      this.#pauses -= 1;
      if (this.#pauses === 0) this.#start(Math.max(this.#left, 1000)); // leaves time to send the input
    }
  }

  #stop(): void {
    clearTimeout(this.#timer);
    this.#left -= Date.now() - this.#since;
  }

  #start(time: number): void {
    if (this.#settled) return; // the race ended during a prompt
    this.#since = Date.now();
    this.#timer = setTimeout(() => this.#reject(this.#makeError()), time);
  }
}

/**
 * Returns the result of `work`, or rejects with `reason()` as soon as the signal aborts. The caller must cancel the
 * work itself.
 */
export async function untilAborted<T>(work: Promise<T>, signal: AbortSignal, reason: () => Error): Promise<T> {
  let abort = () => {};
  const aborted = new Promise<never>((_resolve, reject) => {
    abort = () => reject(reason());
    if (signal.aborted) abort();
    onAbort(signal, abort);
  });
  try {
    return await Promise.race([aborted, work]);
  } finally {
    signal.removeEventListener('abort', abort);
  }
}
