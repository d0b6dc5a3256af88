import { mapSideBySide } from '../../async/side-by-side.ts';
import type { Engine } from './engine.ts';

export interface EachOptions {
  /** The words before the count: `adding replicas` gives `adding replicas: 3 of 30`. */
  readonly doing: string;
  /** Shows the count. It is called at most once a second, and not for work that ends sooner. */
  readonly report: (text: string) => void;
  /** Default: `requestsAtOnce`. */
  readonly atOnce?: number;
}

const intervalMs = 1000;

/**
 * Changes many objects side by side, and returns the results in their order. Each finished change is progress, so only
 * the single changes need time limits. A change starts only if the lock was checked within the last second. Throws
 * Locked, the reason of an interruption, or the first failure; no change is still running then.
 */
export function changeEach<Item, Made>(
  { clock, signal, lock }: Pick<Engine, 'clock' | 'signal'> & { readonly lock: Pick<Engine['lock'], 'check'> },
  items: readonly Item[],
  change: (item: Item) => Promise<Made>,
  { doing, report, atOnce }: EachOptions,
): Promise<Made[]> {
  let done = 0;
  let reportedAt = clock.now();
  let lockCheck: { readonly at: number; readonly passed: Promise<void> } | undefined;
  const changeOne = async (item: Item) => {
    if (lockCheck === undefined || clock.now() - lockCheck.at >= intervalMs)
      lockCheck = { at: clock.now(), passed: lock.check() };
    await lockCheck.passed;
    signal.throwIfAborted();
    const made = await change(item);
    done += 1;
    if (clock.now() - reportedAt >= intervalMs) {
      reportedAt = clock.now();
      report(`${doing}: ${done} of ${items.length}`);
    }
    return made;
  };
  return mapSideBySide(items, changeOne, atOnce);
}
