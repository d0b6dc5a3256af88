import { resolve } from 'node:path';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.ts';

export interface BackupFlags extends OperationFlags {
  readonly cold?: boolean;
  readonly 'with-secrets'?: boolean;
}

/** Builds the run options of a backup. Throws UsageError. */
export const backupOptionsOf = (flags: BackupFlags, [directory = '']: readonly string[]): RunOptions => ({
  ...runOptionsOf('backup', flags),
  backupDir: resolve(directory),
  coldBackup: flags.cold === true,
  ...(flags['with-secrets'] === true && { withSecrets: true }),
});
