import { runsWith } from '../../checks/facts/node-queries.js';
import { allowing, nodeOverrides, stopOverrides } from '../../cluster/stored-runs/run-options.js';
import { asUnknown } from '../../errors.js';
import type { NodeOperationSpec } from '../../runs/engine/operation-spec.js';
import { clusterLock } from '../../runs/lock/lock-kind.js';
import { oneNode } from '../../runs/options/node-arguments.js';
import { runOptionsOf } from '../../runs/options/operation-flags.js';
import { openAllMembers } from '../../runs/reach/open-run-nodes.js';
import { drainNode } from './procedure.js';
import { drainTexts } from './texts.js';

export const drainNodeSpec: NodeOperationSpec = {
  kind: 'drain-node',
  options: (flags, nodes) => runOptionsOf('drain-node', { ...flags, nodes }),
  states: [
    'gate',
    'await-quorum',
    'await-mirrors',
    'move-leaders',
    'drain',
    'verify-drain',
    'stop',
    'start',
    'await-boot',
    'await-rejoin',
    'verify',
    'release',
  ],
  overrides: { ...allowing('unavailable-queues', 'low-capacity'), ...stopOverrides, ...nodeOverrides },
  lock: clusterLock,
  nodes: openAllMembers,
  texts: drainTexts,
  procedure: drainNode,
  takesMembersOut: true,
  endsLinks: async (_, member) => (await runsWith(member, 'drain_ends_federation_links').catch(asUnknown)) ?? true,
  nodeArguments: oneNode,
};
