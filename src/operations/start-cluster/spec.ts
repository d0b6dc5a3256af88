import { nodeOverrides } from '../../cluster/stored-runs/run-options.js';
import type { OperationSpec } from '../../runs/engine/operation-spec.js';
import { type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.js';
import { openMachines } from '../../runs/reach/open-run-nodes.js';
import type { StartPlan } from './after-restore.js';
import { startLock } from './lock.js';
import { startCluster } from './procedure.js';
import { startTexts } from './texts.js';

export const startClusterSpec: OperationSpec<StartPlan, OperationFlags> = {
  kind: 'start-cluster',
  options: (flags) => runOptionsOf('start-cluster', flags),
  states: ['start-all', 'start', 'await-boot', 'await-catchup', 'verify', 'release'],
  overrides: { ...nodeOverrides, 'unreached-node': 'start the other nodes even if a machine is unreachable' },
  lock: startLock,
  nodes: openMachines,
  texts: startTexts,
  procedure: startCluster,
  takesMembersOut: true,
  supersededBy: 'stop-cluster',
};
