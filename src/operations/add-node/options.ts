import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import { type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.ts';
import type { Plan } from '../../runs/records/plan.ts';

export interface AddNodeFlags extends OperationFlags {
  readonly 'with-replicas'?: boolean;
  readonly install?: boolean;
  readonly ram?: boolean;
}

export interface AddNodeOptions extends RunOptions {
  /** Give a node that joins a replica of each quorum queue and stream. */
  readonly withReplicas?: boolean;
}

export interface AddNodePlan extends Plan {
  readonly options: AddNodeOptions;
  /** Number of quorum queues and streams without a replica on the joining node. */
  readonly replicasMissing?: number;
}

/** Throws UsageError for invalid combinations. */
export const addNodeOptionsOf = (flags: AddNodeFlags, nodes: readonly string[]): AddNodeOptions => ({
  ...withInstall(runOptionsOf('add-node', { ...flags, nodes }), flags.install),
  ...((flags['with-replicas'] || flags.install) && { withReplicas: true }),
  ...(flags.ram && { ram: true }),
});

/** Adds `--install` to the options. Throws UsageError if they have custom commands. */
export function withInstall(options: RunOptions, install = false): RunOptions {
  if (install && options.commands) throw new UsageError('--install uses apt and systemd: omit the custom commands');
  return install ? { ...options, install } : options;
}
