import type { NodeOperationSpec } from '../../runs/engine/operation-spec.js';
import { installStates } from '../../runs/install/steps.js';
import { clusterLock } from '../../runs/lock/lock-kind.js';
import { lockOnceInstalled } from '../../runs/lock/part-time-lock.js';
import { joinOverrides, joinStates } from '../../runs/membership/join-steps.js';
import { openChangingMembers } from '../../runs/reach/open-run-nodes.js';
import { type CreationFlags, type CreationPlan, creationOptionsOf } from './options.js';
import { createCluster } from './procedure.js';
import { creationTexts } from './texts.js';

export const createClusterSpec: NodeOperationSpec<CreationPlan, CreationFlags> = {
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
  procedure: createCluster,
  // The first node is the cluster that the others join.
  nodes: (cluster, options) => openChangingMembers(cluster, { ...options, nodes: options.nodes?.slice(1) ?? [] }),
  nodeArguments: { least: 2, most: Number.POSITIVE_INFINITY, example: ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'] },
};
