import { allowing, nodeOverrides, stopOverrides } from '../../cluster/stored-runs/run-options.ts';
import type { NodeOperationSpec } from '../../runs/engine/operation-spec.ts';
import { clusterLock } from '../../runs/lock/lock-kind.ts';
import { leaveOverrides, leaveStates } from '../../runs/membership/leave-steps.ts';
import { oneNode } from '../../runs/options/node-arguments.ts';
import { runOptionsOf } from '../../runs/options/operation-flags.ts';
import { openChangingMembers } from '../../runs/reach/open-run-nodes.ts';
import { removeNode } from './procedure.ts';
import { removalTexts } from './texts.ts';

export const removeNodeSpec: NodeOperationSpec = {
  kind: 'remove-node',
  options: (flags, nodes) => runOptionsOf('remove-node', flags, nodes),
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
