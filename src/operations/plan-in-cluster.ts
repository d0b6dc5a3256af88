import { getGlobalParameter } from '../api/global-parameters.js';
import { asRecord } from '../api/shapes.js';
import type { RunConsole } from './console.js';
import { type LockRecord, planParameter } from './lock-record.js';
import type { Plan } from './plan.js';

/** The plan stored next to the lock. `run` is missing if an older rabbitctl wrote it. */
export type PlanParameter = Omit<Plan, 'baseline'> & { readonly run?: string };

/**
 * Reads the plan from the cluster, for a process without the journal. If the owner died right after taking the lock, it
 * wrote no plan and changed nothing: the result then has no nodes, and only the lock needs removing.
 */
export async function readStoredPlan({ cluster }: RunConsole, held: LockRecord): Promise<Plan> {
  const plan = asRecord(await getGlobalParameter(cluster.api, planParameter)) as unknown as Partial<PlanParameter>;
  const isOfRun = plan.run === undefined || plan.run === held.run;
  if (isOfRun && Array.isArray(plan.nodes) && plan.options !== undefined) return plan as Plan;
  return {
    ...{ cluster: cluster.name, nodes: [], members: held.members },
    options: {
      ...{ kind: held.kind, soak: 0, parallelStage: 1, timeouts: {}, packages: 'auto', hold: false },
      ...{ coldBackup: false, overrides: [], featureFlags: 'leave', khepri: false },
    },
  };
}

/** The process that wrote the lock died before it wrote the plan. */
export const isPlanMissing = ({ nodes }: Plan): boolean => nodes.length === 0;
