import type { NodeOperationSpec } from '../../runs/engine/operation-spec.js';
import { oneNode } from '../../runs/options/node-arguments.js';
import { runOptionsOf } from '../../runs/options/operation-flags.js';
import { makePlan } from '../../runs/planning/preflight.js';
import { rolling } from '../../runs/rolling/procedure.js';
import { rollingSpec } from '../../runs/rolling/rolling-spec.js';
import { restartChecks } from '../rolling-restart/checks.js';
import { restartNodeTexts } from './texts.js';

export const restartNodeSpec: NodeOperationSpec = {
  ...rollingSpec,
  kind: 'restart-node',
  options: (flags, nodes) => runOptionsOf('restart-node', { ...flags, nodes }),
  texts: restartNodeTexts,
  procedure: {
    ...rolling,
    plan: (cluster, { members }, options) => makePlan(cluster, members, options, { checks: restartChecks }),
  },
  nodeArguments: oneNode,
};
