import { fstatSync } from 'node:fs';
import { messageOf } from '../../checks/finding.ts';
import { type StoredVerdict, toStored, type Verdict } from '../../checks/preflight/verdict.ts';
import { hideSecrets } from '../../text/hide-secrets.ts';
import type { RunEvent } from '../records/event.ts';

/** Remembers the warnings that one command has printed. A blocker is never held back. */
export class ShownWarnings {
  readonly #shown = new Set<string>();
  /** The plan of several hops begins a warning with its hop, and the hop's own plan does not. */
  readonly #withoutHop = new Map<string, string>();
  #confirmed: readonly StoredVerdict[] = [];

  readonly plansAreApart;

  /** If plans go to another file than events, each of the two gets every warning once. */
  constructor(plansAreApart = false) {
    this.plansAreApart = plansAreApart;
  }

  /** Returns a plan's verdicts without the warnings that were shown before, and counts the rest as shown. */
  add(verdicts: readonly Verdict[]): readonly Verdict[] {
    for (const one of verdicts) this.#withoutHop.set(hideSecrets(toStored(one).message), hideSecrets(messageOf(one)));
    return verdicts.filter((verdict) => this.#isNewVerdict(toStored(verdict), this.plansAreApart ? 'plan' : ''));
  }

  /** Counts the warnings of a resumed run's plan as shown. The journal has them before the start. */
  recall(events: readonly RunEvent[]): void {
    const start = events.findIndex(({ event }) => event !== 'verdict');
    this.#confirmed = events.slice(0, Math.max(0, start)).filter((event) => event.event === 'verdict');
  }

  /** True if the event repeats a warning. Otherwise it counts as shown from now on. */
  repeats(event: RunEvent): boolean {
    // Steps and `verify` report incidents, so the same words in a later hop are news.
    if (event.event === 'verdict') return !this.#isNewVerdict(event, event.check === 'verify' ? event.run : '');
    return event.event === 'warning' && !this.#isNew([event.run, event.node, event.message]);
  }

  #isNewVerdict({ level, check, node, message }: StoredVerdict, scope: string): boolean {
    const text = this.#withoutHop.get(hideSecrets(message)) ?? hideSecrets(message);
    // The journal keeps the hop only as the beginning of the message.
    const wasConfirmed = this.#confirmed.some(
      (one) => one.check === check && one.node === node && (one.message === text || one.message.endsWith(`, ${text}`)),
    );
    return level !== 'warning' || (!wasConfirmed && this.#isNew([scope, check, node, text]));
  }

  #isNew(parts: readonly (string | undefined)[]): boolean {
    const key = JSON.stringify(parts);
    if (this.#shown.has(key)) return false;
    this.#shown.add(key);
    return true;
  }
}

/** False if stdout and stderr are the same terminal, pipe or file. */
export function outputsAreApart(): boolean {
  const [stdout, stderr] = [fstatSync(1), fstatSync(2)];
  return stdout.dev !== stderr.dev || stdout.ino !== stderr.ino;
}
