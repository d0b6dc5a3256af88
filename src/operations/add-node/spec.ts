import { asReport } from '../../output/report.ts';
import type { NodeOperationSpec } from '../../runs/engine/operation-spec.ts';
import { installStates } from '../../runs/install/steps.ts';
import { clusterLock } from '../../runs/lock/lock-kind.ts';
import { joinOverrides, joinStates } from '../../runs/membership/join-steps.ts';
import { oneNode } from '../../runs/options/node-arguments.ts';
import { planJson } from '../../runs/progress/plan-json.ts';
import { openChangingMembers } from '../../runs/reach/open-run-nodes.ts';
import { type AddNodeFlags, type AddNodePlan, addNodeOptionsOf } from './options.ts';
import { addNode } from './procedure.ts';
import { addNodeTexts } from './texts.ts';

export const addNodeSpec: NodeOperationSpec<AddNodePlan, AddNodeFlags> = {
  kind: 'add-node',
  options: addNodeOptionsOf,
  states: ['export', ...installStates, ...joinStates, 'grow', 'await-sync', 'verify', 'release'],
  overrides: joinOverrides,
  lock: clusterLock,
  nodes: openChangingMembers,
  texts: addNodeTexts,
  planJson: (plan, verdicts) => planJson(plan, verdicts, asReport({ replicasMissing: plan.replicasMissing })),
  procedure: addNode,
  nodeArguments: oneNode,
};
