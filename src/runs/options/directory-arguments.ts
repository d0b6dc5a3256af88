import { commandOf, type RunKind } from '../../cluster/stored-runs/run-kind.ts';
import { UsageError } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import { type Action, actions } from './operation-flags.ts';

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
  const [first = '', ...rest] = positionals;
  const action = actions.find((known) => known === first);
  const needsDirectory = action === undefined || action === 'plan' || action === 'run';
  const [directory, ...more] = action === undefined ? positionals : rest;
  const surplus = needsDirectory || action === 'history' ? more : rest;
  const usage = `${commandToType(commandOf[kind], ['DIRECTORY'])}, or to preview: ${commandToType(commandOf[kind], ['plan', 'DIRECTORY'])}. For a run in progress: status, resume, abort`;
  if (surplus.length > 0) throw new UsageError(`too many arguments: ${surplus.join(' ')}`, { hint: usage });
  if (needsDirectory && directory === undefined) throw new UsageError('missing argument: DIRECTORY', { hint: usage });
  return {
    action: action ?? 'run',
    directory: (needsDirectory && directory) || '',
    run: needsDirectory ? undefined : directory,
  };
}
