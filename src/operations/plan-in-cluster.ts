import { getGlobalParameter } from '../api/global-parameters.js';
import { asRecord } from '../api/shapes.js';
import type { Console } from './console.js';
import { type LockRecord, planParameter } from './lock-record.js';
import type { Plan } from './plan.js';

/** What lies beside the lock. `run` is not there where an older rabbitctl wrote it. */
export type PlanParameter = Omit<Plan, 'baseline'> & { readonly run?: string };

/**
 * The plan as the cluster keeps it, for whoever has no journal. A process that died right after it took the lock has not
 * written it yet, and has touched nothing: then the plan has no nodes, and all that is left to do is to remove the lock.
 */
export async function planInCluster({ cluster }: Console, held: LockRecord): Promise<Plan> {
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
export const isUnwritten = ({ nodes }: Plan): boolean => nodes.length === 0;
