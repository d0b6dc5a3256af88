import { CliError, Interrupted } from '../errors.js';

/** The result of one check. */
export interface Item {
  readonly name: string;
  readonly state: 'ok' | 'warning' | 'failed' | 'skipped';
  readonly says: string;
  /** How to fix the problem. */
  readonly advice?: string;
}

/** A group of related checks, in dependency order. */
export interface Branch {
  readonly title: string;
  readonly items: readonly Item[];
}

export interface Examined {
  readonly node: string;
  readonly branches: readonly Branch[];
}

export const ok = (name: string, says: string): Item => ({ name, state: 'ok', says });
export const warning = (name: string, says: string, advice: string): Item => ({ name, state: 'warning', says, advice });
export const failure = (name: string, says: string, advice = ''): Item => ({
  ...{ name, state: 'failed', says },
  ...(advice !== '' && { advice }),
});
export const skipped = (name: string, says: string): Item => ({ name, state: 'skipped', says });

export interface Attempt<T> {
  readonly item: Item;
  readonly value?: T;
  readonly error?: CliError;
}

/** Runs `work` and converts its value or error to an item. */
export async function attempt<T>(name: string, work: () => Promise<T>, fine: (value: T) => Item): Promise<Attempt<T>> {
  try {
    const value = await work();
    return { item: fine(value), value };
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return { item: failure(name, error.message, error.hint), error };
  }
}

/** Returns the first failed check; later failures may be its consequences. */
export const firstFailure = ({ branches }: Examined): Item | undefined =>
  branches.flatMap(({ items }) => items).find(({ state }) => state === 'failed');
