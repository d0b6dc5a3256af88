import { nodeOverrides } from '../../cluster/stored-runs/run-options.ts';
import { asReport } from '../../output/report.ts';
import type { OperationSpec } from '../../runs/engine/operation-spec.ts';
import { type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.ts';
import { planJson } from '../../runs/progress/plan-json.ts';
import { openMachines } from '../../runs/reach/open-run-nodes.ts';
import type { StartPlan } from './after-restore.ts';
import { startLock } from './lock.ts';
import { startCluster } from './procedure.ts';
import { startTexts } from './texts.ts';

export const startClusterSpec: OperationSpec<StartPlan, OperationFlags> = {
  kind: 'start-cluster',
  options: (flags) => runOptionsOf('start-cluster', flags),
  states: ['start-all', 'start', 'await-boot', 'await-catchup', 'verify', 'release'],
  overrides: { ...nodeOverrides, 'unreached-node': 'start the other nodes even if a machine is unreachable' },
  lock: startLock,
  nodes: openMachines,
  texts: startTexts,
  planJson: (plan, verdicts) =>
    planJson(plan, verdicts, asReport({ together: plan.together, restored: plan.restored })),
  procedure: startCluster,
  takesMembersOut: true,
  supersededBy: 'stop-cluster',
};
