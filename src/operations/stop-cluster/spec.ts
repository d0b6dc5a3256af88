import { allowing, nodeOverrides, stopOverrides } from '../../cluster/stored-runs/run-options.js';
import type { OperationSpec } from '../../runs/engine/operation-spec.js';
import { type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.js';
import { openMachines } from '../../runs/reach/open-run-nodes.js';
import type { Plan } from '../../runs/records/plan.js';
import { stopLock } from './lock.js';
import { stopCluster } from './procedure.js';
import { stopTexts } from './texts.js';

export const stopClusterSpec: OperationSpec<Plan, OperationFlags> = {
  kind: 'stop-cluster',
  options: (flags) => runOptionsOf('stop-cluster', flags),
  states: ['export', 'remember', 'gate', 'stop', 'prove-down', 'start', 'verify', 'release'],
  overrides: { ...nodeOverrides, ...stopOverrides, ...allowing('deprecated-features', 'boot-definitions') },
  lock: stopLock,
  nodes: openMachines,
  texts: stopTexts,
  procedure: stopCluster,
  takesMembersOut: true,
  supersededBy: 'start-cluster',
};
