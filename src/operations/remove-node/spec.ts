import { allowing, nodeOverrides, stopOverrides } from '../../cluster/stored-runs/run-options.js';
import type { NodeOperationSpec } from '../../runs/engine/operation-spec.js';
import { clusterLock } from '../../runs/lock/lock-kind.js';
import { leaveOverrides, leaveStates } from '../../runs/membership/leave-steps.js';
import { oneNode } from '../../runs/options/node-arguments.js';
import { runOptionsOf } from '../../runs/options/operation-flags.js';
import { openChangingMembers } from '../../runs/reach/open-run-nodes.js';
import { removeNode } from './procedure.js';
import { removalTexts } from './texts.js';

export const removeNodeSpec: NodeOperationSpec = {
  kind: 'remove-node',
  options: (flags, nodes) => runOptionsOf('remove-node', { ...flags, nodes }),
  states: ['export', ...leaveStates, 'watch-clients', 'verify', 'release'],
  overrides: {
    ...nodeOverrides,
    ...leaveOverrides,
    ...allowing('queue-loss', 'unreached-node', 'lost-consumers', 'silent-clients'),
    ...stopOverrides,
  },
  lock: clusterLock,
  nodes: openChangingMembers,
  texts: removalTexts,
  procedure: removeNode,
  takesMembersOut: true,
  nodeArguments: oneNode,
};
