import type { Result } from '../../format/result.js';
import { type Asked, consoleOf, operation, withArguments } from '../operation.js';
import { type BackupKind, type BackupWords, backupOptions, restoreOptions, wordsOf } from './asked-backup.js';

/** The input of the `backup` and `restore` commands. */
export type AskedBackup = Omit<Asked, 'args' | 'flags'> & BackupWords & { readonly flags: Asked['flags'] };

/** Runs a backup, or a subcommand of a cold backup. Throws UsageError for invalid arguments. */
export function runBackup(asked: AskedBackup): Result {
  const { action, run } = wordsOf('backup', asked.args.directory);
  const cold = asked.flags.cold === true;
  if (cold || (action !== 'run' && action !== 'plan'))
    return operation('backup', withArguments(asked, { action, run }), () => backupOptions(asked));
  return passed(asked, 'backup', async (console, json) => {
    const { planBackup, takeBackup } = await import('./take-backup.js');
    return (action === 'plan' ? planBackup : takeBackup)(console, backupOptions(asked), json);
  });
}

/** Restores a backup. Throws UsageError for invalid arguments. */
export function runRestore(asked: AskedBackup): Result {
  const { action, run } = wordsOf('restore', asked.args.directory);
  if (asked.flags.data !== true || (action !== 'run' && action !== 'plan'))
    return operation('restore', withArguments(asked, { action, run }), () => restoreOptions(asked));
  return passed(asked, 'restore', async (console, json) => {
    const { restoreData } = await import('./restore-data.js');
    return restoreData(console, restoreOptions(asked), { only: action === 'plan', json });
  });
}

function passed(
  asked: AskedBackup,
  kind: BackupKind,
  start: (console: ReturnType<typeof consoleOf>, json: boolean) => Promise<number>,
): Result {
  const whole = withArguments(asked, { action: 'run', run: undefined });
  return {
    kind: 'passed',
    verbatim: true,
    start: (sink) => start(consoleOf(kind, whole, sink), asked.face === 'json'),
  };
}
