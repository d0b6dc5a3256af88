import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import type { addNodeOptions } from '../../run-options/nodes.ts';
import { type FlagsFor, runOptionsOf } from '../../runs/options/operation-flags.ts';
import type { Plan } from '../../runs/records/plan.ts';

export type AddNodeFlags = FlagsFor<typeof addNodeOptions>;

export interface AddNodePlan extends Plan {
  /** Number of quorum queues and streams without a replica on the joining node. */
  readonly replicasMissing?: number;
}

/** Throws UsageError for invalid combinations. */
export const addNodeOptionsOf = (flags: AddNodeFlags, nodes: readonly string[]): RunOptions =>
  checkedInstall(runOptionsOf('add-node', flags, nodes));

/** Returns the options. Throws UsageError if they have both `--install` and custom commands. */
export function checkedInstall(options: RunOptions): RunOptions {
  if (options.install && options.commands)
    throw new UsageError('--install uses apt and systemd: omit the custom commands');
  return options;
}
