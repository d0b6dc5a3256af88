import { stopwatch } from '../async/clock.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import { withPartialProgress } from '../cluster/explain-errors.ts';
import { NotFound, UsageError } from '../errors.ts';
import type { Term } from '../format/erlang/term.ts';
import { refuseMistakenWildcard } from '../format/name-pattern.ts';
import type { Result } from '../format/result.ts';
import { visible } from '../format/visible.ts';
import { andMore } from '../text/first-few.ts';

/** An object that a pattern has selected. */
export interface Match {
  /** What the pattern was tested against. */
  readonly name: string;
  /** The name shown in prompts and errors. */
  readonly shown: string;
  /** What a prompt says after the name: `12 messages`. */
  readonly detail?: string;
  readonly row: readonly Term[];
  /** Matches that share this are changed one after another, in their order. */
  readonly series?: string;
  /** Throws NotFound if the object was deleted in the meantime, and Kept if it is meant to stay. */
  readonly change: () => Promise<void>;
}

/** The server has kept an object for a reason that the user has chosen, such as --if-empty. */
export class Kept extends Error {}

interface Change {
  readonly verb: 'Delete' | 'Purge' | 'Update';
  readonly kind: readonly [one: string, many: string];
  readonly columns: readonly string[];
  /** How many objects are changed at a time. Default: `requestsAtOnce`. */
  readonly atOnce?: number;
}

export interface ChangeContext {
  readonly flags: {
    readonly 'dry-run': boolean;
    readonly pattern?: RegExp | undefined;
    readonly quiet?: boolean;
    readonly silent?: boolean;
  };
  readonly outputFormat?: string;
  note(line: string): void;
  confirm(question: string): Promise<boolean>;
}

/**
 * Changes a pattern's matches after confirmation, or only lists them with --dry-run. Returns the affected rows. An
 * error reports the objects changed so far.
 */
export async function changeMatches(
  { flags, outputFormat = 'text', note, confirm }: ChangeContext,
  { verb, kind, columns, atOnce }: Change,
  matches: readonly Match[],
): Promise<Result> {
  const rows = (changed: readonly Match[]): Result => ({
    kind: 'rows',
    columns,
    streamed: false,
    rows: changed.map(({ row }) => row),
  });
  if (flags.pattern)
    refuseMistakenWildcard(
      flags.pattern,
      matches.map(({ name }) => name),
    );
  const isTalkative = outputFormat === 'text' && !flags.quiet && !flags.silent;
  if (matches.length === 0 && flags.pattern && isTalkative)
    note(`--pattern selects no ${kind[0]} to ${verb.toLowerCase()}.`);
  if (flags['dry-run'] || matches.length === 0) return rows(matches);
  const done = `${verb.toLowerCase()}d`;
  const count = `${matches.length} ${matches.length === 1 ? kind[0] : kind[1]}`;
  const first = matches.slice(0, 20).map(({ shown, detail }) => visible(`  ${shown}${detail ? `: ${detail}` : ''}`));
  first.push(...andMore(matches.length - first.length, '  ', ' (--dry-run lists all)'));
  if (!(await confirm(`${first.join('\n')}\n${verb} ${matches.length === 1 ? 'this' : 'these'} ${count}?`))) {
    note(`Nothing was ${done}.`);
    return rows([]);
  }
  let sinceNote = stopwatch();
  const onChanged = (soFar: number) => {
    if (!isTalkative || sinceNote() < progressEveryMs) return;
    sinceNote = stopwatch();
    note(`${verb}d ${soFar} of ${count} ...`);
  };
  return rows(await changeAll(matches, { done, atOnce, note, onChanged }));
}

const progressEveryMs = 5000;

interface Changing extends Pick<ChangeContext, 'note'> {
  /** `deleted`. */
  readonly done: string;
  readonly atOnce: number | undefined;
  onChanged(soFar: number): void;
}

/** Returns the changed matches in their order. After a failure, the changes that are under way end and are counted. */
async function changeAll(
  matches: readonly Match[],
  { done, atOnce, note, onChanged }: Changing,
): Promise<readonly Match[]> {
  const changed = new Set<Match>();
  const inOrder = () => matches.filter((match) => changed.has(match));
  const failures = new Map<Match, unknown>();
  const changeOne = async (match: Match) => {
    if (failures.size > 0) return;
    try {
      await match.change();
      onChanged(changed.add(match).size);
    } catch (error) {
      if (error instanceof Kept) note(skipped(match.shown, error.message));
      else if (!(error instanceof NotFound)) failures.set(match, error);
    }
  };
  const changeInOrder = async (series: readonly Match[]) => {
    for (const match of series) await changeOne(match);
  };
  await mapSideBySide([...Map.groupBy(matches, (match) => match.series ?? match).values()], changeInOrder, atOnce);
  const [first, ...others] = matches.filter((match) => failures.has(match));
  if (first === undefined) return inOrder();
  const error = failures.get(first);
  const also = others.length === 0 ? '' : ` These failed too: ${others.map(({ shown }) => shown).join(', ')}.`;
  throw withPartialProgress(error, `${changed.size} of ${matches.length} were ${done} before the error.${also}`, {
    message: `${first.shown} could not be ${done}: ${error instanceof Error ? error.message : error}`,
    details: { [done]: inOrder().map(({ shown }) => shown) },
  });
}

/** The note about a match that stays as it is. */
export const skipped = (shown: string, reason: string): string => visible(`Skipped ${shown}: ${reason}`);

/** Throws UsageError unless exactly one of the argument and --pattern is given. */
export function requireNameOrPattern(argument: string, name: string | undefined, pattern: RegExp | undefined): void {
  if (name === undefined && pattern === undefined)
    throw new UsageError(`not enough arguments: ${argument} is missing`, {
      hint: 'Give one name, or select several with --pattern.',
    });
  if (name !== undefined && pattern !== undefined)
    throw new UsageError('a name cannot be combined with --pattern', {
      hint: '--pattern selects by name. Omit one of them.',
    });
}
