import { resolve } from 'node:path';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import { type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.ts';
import type { Plan } from '../../runs/records/plan.ts';

/** A part of a backup. */
export type RestorePart = 'definitions' | 'configuration' | 'data';

export type RestoreFlags = OperationFlags & Partial<Readonly<Record<RestorePart | 'omit-links', boolean>>>;

export interface RestoreOptions extends RunOptions {
  /** The parts to restore from `backupDir`. */
  readonly restores?: readonly RestorePart[];
  /** The definitions are imported without shovels and upstreams. */
  readonly omitLinks?: true;
}

export interface RestorePlan extends Plan {
  readonly options: RestoreOptions;
  /** The restore used SSH alone. */
  readonly offline?: true;
}

const restoreParts: readonly RestorePart[] = ['definitions', 'configuration', 'data'];

/** Builds the run options of a restore. Throws UsageError for invalid combinations. */
export function restoreOptionsOf(flags: RestoreFlags, [directory = '']: readonly string[]): RestoreOptions {
  const restores = restoreParts.filter((part) => flags[part] === true);
  if (restores.length === 0) {
    throw new UsageError('specify what to restore', {
      hint: 'Use --configuration --data on new machines, --definitions and --configuration on a running cluster, or --data when all nodes are stopped.',
    });
  }
  if (restores.includes('data') && (restores.includes('definitions') || flags.nodes !== undefined))
    throw new UsageError(
      '--data must be used alone or with --configuration: it restores all nodes, and includes the definitions',
    );
  if (flags.nodes !== undefined && !restores.includes('configuration'))
    throw new UsageError('--nodes needs --configuration: definitions apply to the whole cluster');
  if (flags['omit-links'] && !restores.includes('definitions'))
    throw new UsageError('--omit-links needs --definitions');
  const omitted = flags['omit-links'] && { omitLinks: true as const };
  return { ...runOptionsOf('restore', flags), backupDir: resolve(directory), restores, ...omitted };
}

export const hasPart = ({ restores = [] }: RestoreOptions, part: RestorePart): boolean => restores.includes(part);
