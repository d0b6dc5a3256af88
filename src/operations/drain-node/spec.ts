import { runsWith } from '../../checks/facts/node-queries.ts';
import { allowing, nodeOverrides, stopOverrides } from '../../cluster/stored-runs/run-options.ts';
import { asUnknown } from '../../errors.ts';
import type { NodeOperationSpec } from '../../runs/engine/operation-spec.ts';
import { clusterLock } from '../../runs/lock/lock-kind.ts';
import { oneNode } from '../../runs/options/node-arguments.ts';
import { runOptionsOf } from '../../runs/options/operation-flags.ts';
import { openAllMembers } from '../../runs/reach/open-run-nodes.ts';
import { drainNode } from './procedure.ts';
import { drainTexts } from './texts.ts';

export const drainNodeSpec: NodeOperationSpec = {
  kind: 'drain-node',
  options: (flags, nodes) => runOptionsOf('drain-node', flags, nodes),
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
