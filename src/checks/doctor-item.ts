import { CliError, Interrupted } from '../errors.ts';
import type { Finding } from './finding.ts';

/** The result of one check of a machine or connection, also if it passed. */
export interface DoctorItem extends Finding<'ok' | 'warning' | 'failed' | 'skipped'> {
  readonly name: string;
  /** Replaces the name in text. */
  readonly label?: string;
}

/** A group of related checks, in dependency order. */
export interface Branch {
  readonly title: string;
  readonly items: readonly DoctorItem[];
}

export interface ExaminedNode {
  readonly node: string;
  readonly branches: readonly Branch[];
}

const itemAt =
  (level: DoctorItem['level']) =>
  (name: string, problem: string, advice?: string): DoctorItem => ({ name, level, problem, ...(advice && { advice }) });

export const ok = itemAt('ok');
export const warning = itemAt('warning');
export const failure = itemAt('failed');
export const skipped = itemAt('skipped');

export interface Attempt<T> {
  readonly item: DoctorItem;
  readonly value?: T;
  readonly error?: CliError;
}

/** Runs `work` and converts its value or error to an item. */
export async function attempt<T>(
  name: string,
  work: () => Promise<T>,
  describe: (value: T) => DoctorItem,
): Promise<Attempt<T>> {
  try {
    const value = await work();
    return { item: describe(value), value };
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return { item: failure(name, error.message, error.hint), error };
  }
}

/** Returns the first failed check; later failures may be its consequences. */
export const firstFailure = ({ branches }: ExaminedNode): DoctorItem | undefined =>
  branches.flatMap(({ items }) => items).find(({ level }) => level === 'failed');
