import { allowing, nodeOverrides } from '../../cluster/stored-runs/run-options.ts';
import { restoreStates } from '../../cluster/stored-runs/state-name.ts';
import type { OperationSpec } from '../../runs/engine/operation-spec.ts';
import { clusterLock } from '../../runs/lock/lock-kind.ts';
import { openAllMembers } from '../../runs/reach/open-run-nodes.ts';
import { type RestoreFlags, type RestorePlan, restoreOptionsOf } from './options.ts';
import { restore } from './procedure.ts';
import { restoreTexts } from './texts.ts';

export const restoreSpec: OperationSpec<RestorePlan, RestoreFlags> = {
  kind: 'restore',
  options: restoreOptionsOf,
  states: ['export', 'gate', 'stop', 'sync-cookie', ...restoreStates, 'verify', 'release'],
  overrides: {
    'version-skew': 'write configuration for a different RabbitMQ series, or data for an older patch release',
    'message-loss': 'import the definitions even if their policies, links or bindings cost messages',
    ...allowing('missing-files'),
    ...nodeOverrides,
  },
  lock: clusterLock,
  nodes: openAllMembers,
  texts: restoreTexts,
  procedure: restore,
  isResumable: (plan) => !plan.offline,
};
