import { commandOf, type RunKind } from '../../cluster/stored-runs/run-kind.ts';
import { UsageError } from '../../errors.ts';
import { type Action, isNewRun, parseAction } from '../../run-options/actions.ts';
import { commandToType } from '../../text/advice.ts';

export interface DirectoryArguments {
  readonly action: Action;
  /** Empty for the subcommands that take none. */
  readonly directory: string;
  readonly run: string | undefined;
}

/** Parses `DIRECTORY`, `plan DIRECTORY`, `status`, `history RUN` … Throws UsageError. */
export function parseDirectoryArguments(
  { kind }: { readonly kind: RunKind },
  positionals: readonly string[],
): DirectoryArguments {
  const usage = `${commandToType(commandOf[kind], ['DIRECTORY'])}, or to preview: ${commandToType(commandOf[kind], ['plan', 'DIRECTORY'])}. For a run in progress: status, resume, abort`;
  const { action, names, run } = parseAction(positionals, 1, usage);
  if (isNewRun(action) && names.length === 0) throw new UsageError('missing argument: DIRECTORY', { hint: usage });
  return { action, directory: names[0] ?? '', run };
}
