import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import type { RestorePart, restoreOptions } from '../../run-options/backups.ts';
import { type FlagsFor, runOptionsOf } from '../../runs/options/operation-flags.ts';
import type { Plan } from '../../runs/records/plan.ts';

export type RestoreFlags = FlagsFor<typeof restoreOptions>;

export interface RestorePlan extends Plan {
  /** The restore used SSH alone. */
  readonly offline?: true;
}

/** Builds the run options of a restore. Throws UsageError for invalid combinations. */
export function restoreOptionsOf(flags: RestoreFlags, names: readonly string[]): RunOptions {
  const options = runOptionsOf('restore', flags, names);
  const { restores = [], nodes, omitLinks } = options;
  if (restores.length === 0) {
    throw new UsageError('specify what to restore', {
      hint: 'Use --configuration --data on new machines, --definitions and --configuration on a running cluster, or --data when all nodes are stopped.',
    });
  }
  if (restores.includes('data') && (restores.includes('definitions') || nodes !== undefined))
    throw new UsageError(
      '--data must be used alone or with --configuration: it restores all nodes, and includes the definitions',
    );
  if (nodes !== undefined && !restores.includes('configuration'))
    throw new UsageError('--nodes needs --configuration: definitions apply to the whole cluster');
  if (omitLinks && !restores.includes('definitions')) throw new UsageError('--omit-links needs --definitions');
  return options;
}

export const hasPart = ({ restores = [] }: RunOptions, part: RestorePart): boolean => restores.includes(part);
