import { allowing } from '../../cluster/runs/run-options.js';
import type { NodeOperationSpec } from '../../runs/engine/operation-spec.js';
import { clusterLock } from '../../runs/lock/lock-kind.js';
import { joinOverrides } from '../../runs/membership/join-steps.js';
import { openNamedApart } from '../../runs/nodes/open-run-nodes.js';
import { oneNode } from '../../runs/options/node-arguments.js';
import { runOptionsOf } from '../../runs/options/operation-flags.js';
import type { RepairPlan } from './options.js';
import { repairNode } from './procedure.js';
import { repairSteps } from './steps.js';
import { repairTexts } from './texts.js';

export const repairNodeSpec: NodeOperationSpec<RepairPlan> = {
  kind: 'repair-node',
  options: (flags, nodes) => runOptionsOf('repair-node', { ...flags, nodes }),
  states: [
    'export',
    ...Object.values(repairSteps).flatMap((steps) => steps.map(({ state }) => state)),
    'verify',
    'release',
  ],
  overrides: {
    'lost-changes': "continue even if the changes on the node's side of a partition will be lost",
    ...allowing('queue-loss'),
    ...joinOverrides,
    'data-loss': 'continue even if the data that is moved aside has queues of its own',
  },
  lock: clusterLock,
  nodes: openNamedApart,
  texts: repairTexts,
  procedure: repairNode,
  nodeArguments: oneNode,
};
