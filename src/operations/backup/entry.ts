import type { Result } from '../../format/result.ts';
import type { backupOptions } from '../../run-options/backups.ts';
import { parseDirectoryArguments } from '../../runs/options/directory-arguments.ts';
import type { FlagsFor } from '../../runs/options/operation-flags.ts';
import { type OperationInput, operation, withArguments, withRunConsole } from '../../runs/runner/dispatch.ts';
import { backupSpec } from './spec.ts';
import { planBackup, takeBackup } from './take-backup.ts';

/** Runs a backup, or a subcommand of a cold backup. Throws UsageError for invalid arguments. */
export function runBackup(
  context: Omit<OperationInput, 'args'> & { readonly flags: FlagsFor<typeof backupOptions> },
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
