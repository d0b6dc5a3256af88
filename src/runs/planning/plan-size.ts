import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import {
  needsPacking,
  packedBytes,
  parameterLimitBytes,
  parameterLimitText,
} from '../../cluster/stored-runs/packed-records.ts';
import { asUnknown } from '../../errors.ts';
import type { Plan } from '../records/plan.ts';

/** Blocks a plan that the cluster could not store beside the lock. Other checks report a cluster that does not answer. */
export async function checkPlanSize(cluster: Cluster, { baseline: _, ...plan }: Plan): Promise<readonly Verdict[]> {
  const isPacked = await needsPacking(cluster.api, plan).catch(asUnknown);
  if (!isPacked || packedBytes(plan) <= parameterLimitBytes) return [];
  const problem = `a run stores its plan in the cluster, and even compressed this plan exceeds ${parameterLimitText}`;
  return [{ check: 'record', level: 'blocker', problem, advice: 'Divide the work into several smaller runs.' }];
}
