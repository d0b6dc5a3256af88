import type { Result } from '../../format/result.js';
import {
  type BackupCommandLine,
  type BackupKind,
  backupOptions,
  parseBackupArguments,
  restoreOptions,
} from './options.js';
import { consoleOf, type OperationInput, operation, withArguments } from '../../runs/runner/dispatch.js';

/** The input of the `backup` and `restore` commands. */
export type BackupCommandInput = Omit<OperationInput, 'args' | 'flags'> &
  BackupCommandLine & { readonly flags: OperationInput['flags'] };

/** Runs a backup, or a subcommand of a cold backup. Throws UsageError for invalid arguments. */
export function runBackup(input: BackupCommandInput): Result {
  const { action, run } = parseBackupArguments('backup', input.args.directory);
  const cold = input.flags.cold === true;
  if (cold || (action !== 'run' && action !== 'plan'))
    return operation('backup', withArguments(input, { action, run }), () => backupOptions(input));
  return runWithConsole(input, 'backup', async (console, json) => {
    const { planBackup, takeBackup } = await import('./take-backup.js');
    return (action === 'plan' ? planBackup : takeBackup)(console, backupOptions(input), json);
  });
}

/** Restores a backup. Throws UsageError for invalid arguments. */
export function runRestore(input: BackupCommandInput): Result {
  const { action, run } = parseBackupArguments('restore', input.args.directory);
  if (input.flags.data !== true || (action !== 'run' && action !== 'plan'))
    return operation('restore', withArguments(input, { action, run }), () => restoreOptions(input));
  return runWithConsole(input, 'restore', async (console, json) => {
    const { restoreData } = await import('../restore/restore-data.js');
    return restoreData(console, restoreOptions(input), { planOnly: action === 'plan', json });
  });
}

function runWithConsole(
  input: BackupCommandInput,
  kind: BackupKind,
  start: (console: ReturnType<typeof consoleOf>, json: boolean) => Promise<number>,
): Result {
  const operationInput = withArguments(input, { action: 'run', run: undefined });
  return {
    kind: 'passed',
    verbatim: true,
    start: (sink) => start(consoleOf(kind, operationInput, sink), input.outputFormat === 'json'),
  };
}
