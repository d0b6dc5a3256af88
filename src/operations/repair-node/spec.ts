import { allowing } from '../../cluster/stored-runs/run-options.js';
import type { NodeOperationSpec } from '../../runs/engine/operation-spec.js';
import { joinOverrides } from '../../runs/membership/join-steps.js';
import { oneNode } from '../../runs/options/node-arguments.js';
import { runOptionsOf } from '../../runs/options/operation-flags.js';
import { openOutsiders } from '../../runs/reach/open-members.js';
import { openNamedApart } from '../../runs/reach/open-run-nodes.js';
import { repairLock } from './lock.js';
import type { RepairPlan } from './options.js';
import { repairNode } from './procedure.js';
import { inPlaceSteps, repairSteps } from './steps.js';
import { survivorLock } from './survivor-lock.js';
import { recoverSurvivor } from './survivor-procedure.js';
import { repairTexts, survivorTexts } from './texts.js';

export const repairNodeSpec: NodeOperationSpec<RepairPlan> = {
  kind: 'repair-node',
  options: (flags, nodes) => runOptionsOf('repair-node', { ...flags, nodes }),
  states: [
    'export',
    ...[...Object.values(repairSteps), inPlaceSteps].flatMap((steps) => steps.map(({ state }) => state)),
    'stand-alone',
    'watch-clients',
    'verify',
    'release',
  ],
  overrides: {
    'lost-changes': "continue even if the changes on the node's side of a partition will be lost",
    'lost-majority': 'with --gone: lose the messages and changes that exist only on those nodes',
    'old-cookie': 'with --gone: keep the Erlang cookie, although those nodes can then harm the survivor',
    'queue-loss': 'continue even if queues that have no other copy will be lost',
    'unavailable-queues': 'with --gone: finish even if RabbitMQ cannot recover some queues or streams',
    ...joinOverrides,
    ...allowing('lost-consumers', 'federation-loss', 'message-loss'),
    'unreached-node': 'with abort or --gone: skip a machine that cannot be checked',
    'data-loss': 'continue even if the data that is moved aside has queues of its own',
  },
  lock: repairLock,
  nodes: openNamedApart,
  texts: repairTexts,
  procedure: repairNode,
  endsLinks: ({ options: { repair } }) =>
    repair === undefined || repairSteps[repair.remedy].some(({ state }) => state === 'stop'),
  nodeArguments: oneNode,
};

/** `repair-node --gone`. Its cluster is that of `clusterOfNode`: the survivor, which may be down. */
export const survivorSpec: NodeOperationSpec<RepairPlan> = {
  ...repairNodeSpec,
  lock: survivorLock,
  nodes: async (cluster, options) => ({
    members: await openOutsiders(cluster, options.nodes ?? [], options),
    outsiders: [],
  }),
  texts: survivorTexts,
  procedure: recoverSurvivor,
};
