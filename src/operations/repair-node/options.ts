import type { RunOptions } from '../../cluster/runs/run-options.js';
import type { Plan } from '../../runs/records/plan.js';

export interface RepairRunOptions extends RunOptions {
  /** Absent if the node needs no repair. */
  readonly repair?: RepairOptions;
}

export interface RepairPlan extends Plan {
  readonly options: RepairRunOptions;
  /** The quorum queues and streams that get a replica on the node, as `VHOST\0NAME`. */
  readonly replicas?: readonly string[];
}

/** The diagnosis that a repair was planned for (`Incident`). */
export interface RepairOptions {
  readonly cause: string;
  readonly remedy: 'start' | 'restart' | 'rejoin';
  readonly message: string;
  readonly evidence: readonly string[];
}
