import { withPartialProgress } from '../../cluster/explain-errors.js';
import { NotFound } from '../../errors.js';
import type { Term } from '../../format/erlang/term.js';
import type { Result } from '../../format/result.js';
import { visible } from '../../format/visible.js';

export interface DeletionTarget {
  /** The name shown in prompts and errors. */
  readonly shown: string;
  readonly row: readonly Term[];
  /** Throws NotFound if the object was deleted in the meantime. */
  readonly remove: () => Promise<void>;
}

interface DeletionContext {
  readonly flags: { readonly 'dry-run': boolean };
  note(line: string): void;
  confirm(question: string): Promise<boolean>;
}

/**
 * Deletes a pattern's matches after confirmation, or only lists them with --dry-run. Returns the affected rows. An
 * error reports the objects deleted so far.
 */
export async function deleteMatches(
  { flags, note, confirm }: DeletionContext,
  kind: readonly [one: string, many: string],
  columns: readonly string[],
  matches: readonly DeletionTarget[],
): Promise<Result> {
  const rows = (deleted: readonly DeletionTarget[]): Result => ({
    ...{ kind: 'rows', columns, streamed: false },
    rows: deleted.map(({ row }) => row),
  });
  if (flags['dry-run'] || matches.length === 0) return rows(matches);
  const count = `${matches.length} ${matches.length === 1 ? kind[0] : kind[1]}`;
  const first = matches.slice(0, 20).map(({ shown }) => `  ${visible(shown)}`);
  if (matches.length > first.length) first.push(`  and ${matches.length - first.length} more (--dry-run lists all)`);
  if (!(await confirm(`${first.join('\n')}\nDelete ${matches.length === 1 ? 'this' : 'these'} ${count}?`))) {
    note('Nothing was deleted.');
    return rows([]);
  }
  const deleted: DeletionTarget[] = [];
  for (const target of matches) {
    try {
      await target.remove();
      deleted.push(target);
    } catch (error) {
      if (error instanceof NotFound) continue;
      throw withPartialProgress(error, `${deleted.length} of ${matches.length} were deleted before the error.`, {
        message: `${target.shown} could not be deleted: ${error instanceof Error ? error.message : error}`,
        details: { deleted: deleted.map(({ shown }) => shown) },
      });
    }
  }
  return rows(deleted);
}
