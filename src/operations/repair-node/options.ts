import type { Plan } from '../../runs/records/plan.ts';

export interface RepairPlan extends Plan {
  /** The quorum queues and streams that get a replica on the node, as `VHOST\0NAME`. */
  readonly replicas?: readonly string[];
  /** The directory that gets the run's folder. If absent, the folder is beside the data directory. */
  readonly copyIn?: string;
}
