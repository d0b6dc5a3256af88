import { allowing, nodeOverrides, stopOverrides } from '../../cluster/stored-runs/run-options.ts';
import type { OperationSpec } from '../../runs/engine/operation-spec.ts';
import { type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.ts';
import { openMachines } from '../../runs/reach/open-run-nodes.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { stopLock } from './lock.ts';
import { stopCluster } from './procedure.ts';
import { stopTexts } from './texts.ts';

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
