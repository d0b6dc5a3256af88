import { Unavailable } from '../errors.js';
import type { CommandLimits } from './limits.js';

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
export const trySshHint = (hostName: string): string => `Try: ssh ${hostName.replace(/:(\d+)$/, ' -p $1')} true`;
