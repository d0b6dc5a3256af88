import type { Result } from '../../format/result.js';
import { parseDirectoryArguments } from '../../runs/options/directory-arguments.js';
import { type OperationInput, operation, withArguments, withRunConsole } from '../../runs/runner/dispatch.js';
import type { BackupFlags } from './options.js';
import { backupSpec } from './spec.js';
import { planBackup, takeBackup } from './take-backup.js';

/** Runs a backup, or a subcommand of a cold backup. Throws UsageError for invalid arguments. */
export function runBackup(
  context: Omit<OperationInput, 'args'> & { readonly flags: BackupFlags },
  words: readonly string[],
): Result {
  const { action, directory, run } = parseDirectoryArguments(backupSpec, words);
  const input = withArguments(context, { action, run });
  const options = () => backupSpec.options(context.flags, [directory]);
  if (context.flags.cold || (action !== 'run' && action !== 'plan')) return operation(backupSpec, input, options);
  return withRunConsole('backup', input, (console, json) =>
    (action === 'plan' ? planBackup : takeBackup)(console, options(), json),
  );
}
