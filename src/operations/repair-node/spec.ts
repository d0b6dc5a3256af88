import { allowing } from '../../cluster/stored-runs/run-options.ts';
import { asReport } from '../../output/report.ts';
import type { NodeOperationSpec } from '../../runs/engine/operation-spec.ts';
import { joinOverrides } from '../../runs/membership/join-steps.ts';
import { oneNode } from '../../runs/options/node-arguments.ts';
import { runOptionsOf } from '../../runs/options/operation-flags.ts';
import { planJson } from '../../runs/progress/plan-json.ts';
import { openOutsiders } from '../../runs/reach/open-members.ts';
import { openNamedApart } from '../../runs/reach/open-run-nodes.ts';
import { repairLock } from './lock.ts';
import type { RepairPlan } from './options.ts';
import { repairNode } from './procedure.ts';
import { inPlaceSteps, repairSteps } from './steps.ts';
import { survivorLock } from './survivor-lock.ts';
import { recoverSurvivor } from './survivor-procedure.ts';
import { repairTexts, survivorTexts } from './texts.ts';

export const repairNodeSpec: NodeOperationSpec<RepairPlan> = {
  kind: 'repair-node',
  options: (flags, nodes) => runOptionsOf('repair-node', flags, nodes),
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
  planJson: (plan, verdicts) => planJson(plan, verdicts, asReport({ replicas: plan.replicas, copyIn: plan.copyIn })),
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
