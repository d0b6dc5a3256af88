import type { NodeOperationSpec } from '../../runs/engine/operation-spec.js';
import { installStates } from '../../runs/install/steps.js';
import { clusterLock } from '../../runs/lock/lock-kind.js';
import { joinOverrides, joinStates } from '../../runs/membership/join-steps.js';
import { oneNode } from '../../runs/options/node-arguments.js';
import { openChangingMembers } from '../../runs/reach/open-run-nodes.js';
import { type AddNodeFlags, type AddNodePlan, addNodeOptionsOf } from './options.js';
import { addNode } from './procedure.js';
import { addNodeTexts } from './texts.js';

export const addNodeSpec: NodeOperationSpec<AddNodePlan, AddNodeFlags> = {
  kind: 'add-node',
  options: addNodeOptionsOf,
  states: ['export', ...installStates, ...joinStates, 'grow', 'await-sync', 'verify', 'release'],
  overrides: joinOverrides,
  lock: clusterLock,
  nodes: openChangingMembers,
  texts: addNodeTexts,
  procedure: addNode,
  nodeArguments: oneNode,
};
