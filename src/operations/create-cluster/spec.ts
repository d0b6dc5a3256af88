import { asReport } from '../../output/report.ts';
import type { NodeOperationSpec } from '../../runs/engine/operation-spec.ts';
import { installStates } from '../../runs/install/steps.ts';
import { clusterLock } from '../../runs/lock/lock-kind.ts';
import { lockOnceInstalled } from '../../runs/lock/part-time-lock.ts';
import { joinOverrides, joinStates } from '../../runs/membership/join-steps.ts';
import { planJson } from '../../runs/progress/plan-json.ts';
import { openChangingMembers } from '../../runs/reach/open-run-nodes.ts';
import type { AddNodePlan } from '../add-node/options.ts';
import { type CreationFlags, creationOptionsOf } from './options.ts';
import { createCluster } from './procedure.ts';
import { creationTexts } from './texts.ts';

export const createClusterSpec: NodeOperationSpec<AddNodePlan, CreationFlags> = {
  kind: 'create-cluster',
  options: creationOptionsOf,
  states: [
    'export',
    ...installStates,
    'create-login',
    ...joinStates,
    'name',
    'import',
    'admin',
    'verify',
    'release',
    'guest',
  ],
  overrides: {
    ...joinOverrides,
    'message-loss': 'import --definitions even if their policies, links or bindings cost messages',
  },
  localFiles: ['definitions', 'adminPasswordFile', 'guestPasswordFile'],
  lock: { ...clusterLock, open: (run) => lockOnceInstalled(clusterLock.open(run), run.cluster) },
  texts: creationTexts,
  planJson: (plan, verdicts) => planJson(plan, verdicts, asReport({ replicasMissing: plan.replicasMissing })),
  procedure: createCluster,
  // The first node is the cluster that the others join.
  nodes: (cluster, options) => openChangingMembers(cluster, { ...options, nodes: options.nodes?.slice(1) ?? [] }),
  nodeArguments: { least: 2, most: Number.POSITIVE_INFINITY, example: ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'] },
};
