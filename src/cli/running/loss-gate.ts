import { isServerError } from '../../cluster/fallback.ts';
import {
  CheckFailed,
  type CliError,
  NotOverHttp,
  NotPermitted,
  TimedOut,
  Unavailable,
  UsageError,
} from '../../errors.ts';
import { visible } from '../../format/visible.ts';
import type { Loss } from '../../queues/loss.ts';
import { andMore } from '../../text/first-few.ts';
import { isSearch } from '../connecting/interruption.ts';
import type { Invocation } from '../connecting/invocation.ts';
import type { CommandInstance } from '../declaration/command.ts';
import { usesPattern } from '../declaration/command-syntax.ts';
import { invokedTool } from '../process/program.ts';

type Context = CommandInstance['context'];

/** Asks the command what it would delete, before it runs. Throws unless it may go on. */
export async function passLossGate(invocation: Invocation, instance: CommandInstance, httpError?: unknown) {
  const { context } = instance;
  const { flags, onTerminal, confirm, note } = context;
  const unknown = (error: unknown): readonly Loss[] => {
    if (!cannotJudge(error, httpError, context.settings.apiOnly.value)) throw error;
    const { message } = error.cause instanceof NotPermitted ? error.cause : error;
    return [{ object: 'existing queues', effect: `the effect on them is unknown: ${message}` }];
  };
  await acceptSideEffects(
    invocation,
    context,
    async () => (await instance.sideEffects?.(httpError).catch(unknown)) ?? [],
  );
  // Stdout must be a terminal too: a script that was started from one usually reads it.
  if (actsAsTool(invocation) || !(flags['dry-run'] || (onTerminal && !flags.yes))) return;
  const named = (await instance.namedLosses?.(httpError).catch(unknown)) ?? [];
  if (named.length === 0) return;
  const text = ['This command deletes messages for good:', ...describe(named, flags['dry-run'])].join('\n');
  if (flags['dry-run']) note(text);
  else if (!(await confirm(`${text}\nDelete them?`))) throw notConfirmed();
}

/**
 * Lets a command go on only if it deletes nothing besides what it names, or if the operator accepts that, which --yes
 * does not. Throws CheckFailed, also in a dry run, or UsageError after a "no".
 */
export async function acceptSideEffects(
  invocation: Invocation,
  { flags, interactive, confirm, note }: Context,
  find: () => Promise<readonly Loss[]>,
): Promise<void> {
  const losses = actsAsTool(invocation) ? [] : await find();
  if (losses.length === 0) return;
  const list = describe(losses, flags['dry-run']);
  const problem = 'this command would cause losses as a side effect';
  if (flags['dry-run'] && isSearch(invocation)) {
    const reason = 'A dry run with --filter searches the queue too, so it stops here even with --allow-message-loss.';
    throw new CheckFailed(problem, { hint: [...list, `${reason} Nothing was read.`].join('\n') });
  } else if (invocation.input.flags['allow-message-loss']) {
    note(['Warning: --allow-message-loss accepts these losses:', ...list].join('\n'));
  } else if (interactive && !flags.yes && !flags['dry-run']) {
    if (!(await confirm([`Warning: ${problem}:`, ...list, 'Accept these losses?'].join('\n')))) throw notConfirmed();
  } else {
    const hint = [...list, 'Nothing was changed. To accept these losses, add --allow-message-loss.'].join('\n');
    throw new CheckFailed(problem, { hint });
  }
}

/** True if the command may work although its question has failed: a queue hangs, or sudoers does not allow `eval`. */
function cannotJudge(error: unknown, httpError: unknown, apiOnly: boolean): error is CliError {
  if (error instanceof TimedOut || isServerError(error)) return true;
  if (httpError === undefined) return apiOnly && error instanceof NotOverHttp && error.cause === undefined;
  if (error instanceof Unavailable) return httpError instanceof NotOverHttp || error.cause instanceof NotPermitted;
  return error instanceof CheckFailed;
}

/** Configuration management relies on what the node tools do. None of them has --pattern or --filter. */
const actsAsTool = ({ command, input }: Invocation): boolean =>
  invokedTool() !== undefined && !usesPattern(command, input.flags) && !isSearch({ command, input });

function describe(losses: readonly Loss[], all: boolean): readonly string[] {
  const shown = all ? losses : losses.slice(0, 20);
  return [
    ...shown.map(({ object, effect }) => visible(`  ${object}: ${effect}`)),
    ...andMore(losses.length - shown.length, '  ', ' (--dry-run lists all)'),
    ...new Set(shown.flatMap(({ avoid }) => avoid?.split('\n').map((line) => visible(line)) ?? [])),
  ];
}

const notConfirmed = (): UsageError => new UsageError('not confirmed, so nothing was changed');
