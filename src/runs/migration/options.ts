import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { splitQueueTypes } from '../../run-options/conversion.ts';
import { type OperationFlags, runOptionsOf } from '../options/operation-flags.ts';
import type { Plan } from '../records/plan.ts';
import type { Speed } from './plan/speed.ts';
import type { PlannedSettings } from './plan/survey.ts';
import type { Selection } from './plan/vhost-plan.ts';

export interface MigrationRunOptions extends RunOptions {
  /** The selected queues, or how a migration to a new virtual host ends. */
  readonly migration?: Readonly<
    Partial<Record<'vhost' | 'pattern' | 'policy' | 'into' | 'keep-classic', string | undefined>>
  > & {
    readonly drop?: readonly string[] | undefined;
    readonly 'skip-federation'?: boolean | undefined;
    readonly 'default-queue-type'?: Selection['default-queue-type'];
    readonly promisesQuorum?: boolean | undefined;
    readonly 'dead-letter-strategy'?: string | undefined;
    readonly 'delivery-limit'?: string | undefined;
    readonly mirrored?: boolean | undefined;
    readonly end?: 'finish' | 'return' | undefined;
  };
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
  const { vhost, pattern, policy, into, drop, end } = flags;
  const { defaultQueueType, vhostQueueTypes } = splitQueueTypes(flags['default-queue-type']);
  return {
    ...runOptionsOf('migrate-queues', flags),
    migration: {
      vhost,
      pattern,
      policy,
      into,
      drop,
      end,
      'default-queue-type': vhostQueueTypes ? flags['default-queue-type'] : defaultQueueType,
      ...(flags['dead-letter-strategy'] && { 'dead-letter-strategy': flags['dead-letter-strategy'] }),
      'delivery-limit': flags['delivery-limit'],
      ...(flags['keep-classic'] !== undefined && { 'keep-classic': flags['keep-classic'] }),
      ...(flags['skip-federation'] && { 'skip-federation': true }),
    },
  };
}
