import { Unavailable } from '../errors.js';
import type { Limits } from './limits.js';

/**
 * Time in ms from the login to the warning, and to giving up. The latter exceeds the minute that locks in shell
 * profiles wait.
 */
const patience = { note: 10_000, end: 120_000 };

/**
 * Watches the time from the login to the command's start. The login shell's startup files can hang silently in between,
 * so this warns and finally times out.
 */
export class LateStart {
  readonly #limits: Limits;
  readonly #hostName: string;
  readonly #warn: ((line: string) => void) | undefined;
  #timers: NodeJS.Timeout[] = [];
  #isOver = false;

  constructor(limits: Limits, hostName: string, warn: ((line: string) => void) | undefined) {
    this.#limits = limits;
    this.#hostName = hostName;
    this.#warn = warn;
  }

  /** Starts the timers. Call it after logging in and requesting the command. */
  asked({ note, end } = patience): void {
    if (this.#isOver || this.#timers.length > 0) return;
    this.#limits.waitsFor = { hint: hint(this.#hostName), since: Date.now() };
    const { what } = this.#limits;
    this.#timers = [
      setTimeout(() => {
        this.#warn?.(
          `${this.#hostName}: logged in, but the command has not started after ${note / 1000} seconds.\n${hint(this.#hostName)}`,
        );
      }, note),
      setTimeout(() => {
        const facts = { hint: hint(this.#hostName), reached: true };
        this.#limits.giveUp(new Unavailable(`${what} did not start within ${end / 1000} seconds of the login`, facts));
      }, end),
    ];
  }

  /** Stops the timers once the command has started or is no longer awaited. */
  over(): void {
    this.#isOver = true;
    this.#limits.waitsFor = undefined;
    for (const timer of this.#timers) clearTimeout(timer);
  }
}

const hint = (hostName: string): string =>
  `A startup file of the login shell (such as ~/.bashrc) seems to hang. ${trySsh(hostName)}`;

/** Suggests an ssh call that shows what the login shell does before a command. */
export const trySsh = (hostName: string): string => `Try: ssh ${hostName.replace(/:(\d+)$/, ' -p $1')} true`;
