import type { Result } from '../../format/result.js';
import { parseDirectoryArguments } from '../../runs/options/directory-arguments.js';
import { type OperationInput, operation, withArguments, withRunConsole } from '../../runs/runner/dispatch.js';
import type { RestoreFlags } from './options.js';
import { restoreData } from './restore-data.js';
import { restoreSpec } from './spec.js';

/** Restores a backup. Throws UsageError for invalid arguments. */
export function runRestore(
  context: Omit<OperationInput, 'args'> & { readonly flags: RestoreFlags },
  words: readonly string[],
): Result {
  const { action, directory, run } = parseDirectoryArguments(restoreSpec, words);
  const input = withArguments(context, { action, run });
  const options = () => restoreSpec.options(context.flags, [directory]);
  if (!context.flags.data || (action !== 'run' && action !== 'plan')) return operation(restoreSpec, input, options);
  return withRunConsole('restore', input, (console, json) =>
    restoreData(console, options(), { planOnly: action === 'plan', json }),
  );
}
