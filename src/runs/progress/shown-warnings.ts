import type { Verdict } from '../../checks/preflight/verdict.js';
import { hideSecrets } from '../../hide-secrets.js';
import type { RunEvent } from '../records/event.js';

/** Remembers the warnings that one command has printed. A blocker is never held back. */
export class ShownWarnings {
  readonly #shown = new Set<string>();

  /** Returns the verdicts without the warnings that were shown before, and counts the rest as shown. */
  add(verdicts: readonly Verdict[]): readonly Verdict[] {
    return verdicts.filter(({ level, check, node, message }) => {
      // The plan of several hops begins a warning with its hop, and the hop's own plan does not.
      const text = hideSecrets(message).replace(/^for \d[^\s,]*, /, '');
      return level !== 'warning' || this.#isNew([check, node, text]);
    });
  }

  /** True if the event repeats a warning. Otherwise it counts as shown from now on. */
  repeats(event: RunEvent): boolean {
    if (event.event === 'verdict') return this.add([event]).length === 0;
    // A step warns of an incident, so the same words in a later hop are news.
    return event.event === 'warning' && !this.#isNew([event.run, event.node, event.message]);
  }

  #isNew(parts: readonly (string | undefined)[]): boolean {
    const key = JSON.stringify(parts);
    if (this.#shown.has(key)) return false;
    this.#shown.add(key);
    return true;
  }
}
