import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { type Selection, selectionOptions } from '../../run-options/migration.ts';
import { type OperationFlags, runOptionsOf, storedFields } from '../options/operation-flags.ts';
import type { Plan } from '../records/plan.ts';
import type { Speed } from './plan/speed.ts';
import type { PlannedSettings } from './plan/survey.ts';

export interface MigrationRunOptions extends RunOptions {
  /** The selected queues, or how a migration to a new virtual host ends. */
  readonly migration?: Selection & { readonly end?: 'finish' | 'return' | undefined };
  /** Only in the forecast for an upgrade's plan. */
  readonly ahead?: PlannedSettings;
  readonly speed?: Speed | undefined;
}

export interface MigrationRunPlan extends Plan {
  readonly options: MigrationRunOptions;
  /** The confirmed work, as JSON text that keeps large numbers exact. */
  readonly task?: string;
}

/** The options of a subcommand, and how it ends a migration to a new virtual host. */
export type MigrationFlags = OperationFlags & NonNullable<MigrationRunOptions['migration']>;

export function migrationOptionsOf(flags: MigrationFlags): MigrationRunOptions {
  const migration = { vhost: flags.vhost, ...storedFields(selectionOptions, flags), end: flags.end };
  return { ...runOptionsOf('migrate-queues', flags), migration };
}
