import { halfDone } from '../cluster/half-done.js';
import { NotFound } from '../errors.js';
import type { Result } from '../format/result.js';
import type { Term } from '../format/term.js';
import { visible } from '../format/visible.js';

export interface Doomed {
  /** The name shown in prompts and errors. */
  readonly shown: string;
  readonly row: readonly Term[];
  /** Throws NotFound if the object was deleted in the meantime. */
  readonly remove: () => Promise<void>;
}

interface Asking {
  readonly flags: { readonly 'dry-run': boolean };
  note(line: string): void;
  confirm(question: string): Promise<boolean>;
}

/**
 * Deletes a pattern's matches after confirmation, or only lists them with --dry-run. Returns the affected rows. An
 * error reports the objects deleted so far.
 */
export async function deleteMatches(
  { flags, note, confirm }: Asking,
  kind: readonly [one: string, many: string],
  columns: readonly string[],
  found: readonly Doomed[],
): Promise<Result> {
  const rows = (gone: readonly Doomed[]): Result => ({
    ...{ kind: 'rows', columns, streamed: false },
    rows: gone.map(({ row }) => row),
  });
  if (flags['dry-run'] || found.length === 0) return rows(found);
  const count = `${found.length} ${found.length === 1 ? kind[0] : kind[1]}`;
  const first = found.slice(0, 20).map(({ shown }) => `  ${visible(shown)}`);
  if (found.length > first.length) first.push(`  and ${found.length - first.length} more (--dry-run lists all)`);
  if (!(await confirm(`${first.join('\n')}\nDelete ${found.length === 1 ? 'this' : 'these'} ${count}?`))) {
    note('Nothing was deleted.');
    return rows([]);
  }
  const gone: Doomed[] = [];
  for (const doomed of found) {
    try {
      await doomed.remove();
      gone.push(doomed);
    } catch (error) {
      if (error instanceof NotFound) continue;
      throw halfDone(error, `${gone.length} of ${found.length} were deleted before the error.`, {
        message: `${doomed.shown} could not be deleted: ${error instanceof Error ? error.message : error}`,
        details: { deleted: gone.map(({ shown }) => shown) },
      });
    }
  }
  return rows(gone);
}
