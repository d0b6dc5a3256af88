import type { NodeOperationSpec } from '../../runs/engine/operation-spec.ts';
import { oneNode } from '../../runs/options/node-arguments.ts';
import { runOptionsOf } from '../../runs/options/operation-flags.ts';
import { makePlan } from '../../runs/planning/preflight.ts';
import { rolling } from '../../runs/rolling/procedure.ts';
import { rollingSpec } from '../../runs/rolling/rolling-spec.ts';
import { restartChecks } from '../rolling-restart/checks.ts';
import { restartNodeTexts } from './texts.ts';

export const restartNodeSpec: NodeOperationSpec = {
  ...rollingSpec,
  kind: 'restart-node',
  options: (flags, nodes) => runOptionsOf('restart-node', flags, nodes),
  texts: restartNodeTexts,
  procedure: {
    ...rolling,
    plan: (cluster, { members }, options) => makePlan(cluster, members, options, { checks: restartChecks }),
  },
  nodeArguments: oneNode,
};
