import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { Remedy } from '../../diagnosis/incident.ts';
import type { Plan } from '../../runs/records/plan.ts';

export interface RepairRunOptions extends RunOptions {
  /** Absent if the node needs no repair. */
  readonly repair?: RepairOptions;
  /** The members that are gone for good. The node then becomes a cluster of one, and `repair` is absent. */
  readonly gone?: readonly string[];
}

export interface RepairPlan extends Plan {
  readonly options: RepairRunOptions;
  /** The quorum queues and streams that get a replica on the node, as `VHOST\0NAME`. */
  readonly replicas?: readonly string[];
  /** The directory that gets the run's folder. If absent, the folder is beside the data directory. */
  readonly copyIn?: string;
}

/** The diagnosis that a repair was planned for (`Incident`). */
export interface RepairOptions {
  readonly cause: string;
  readonly remedy: Exclude<Remedy, 'start-cluster'>;
  readonly message: string;
  readonly evidence: readonly string[];
  /** The node joins again while its broker's process keeps running, as in a container. */
  readonly inPlace?: true;
}
