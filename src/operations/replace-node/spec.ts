import { allowing, replacedNode, stopOverrides } from '../../cluster/stored-runs/run-options.ts';
import { asReport } from '../../output/report.ts';
import type { NodeOperationSpec } from '../../runs/engine/operation-spec.ts';
import { clusterLock } from '../../runs/lock/lock-kind.ts';
import { joinOverrides, joinStates } from '../../runs/membership/join-steps.ts';
import { leaveOverrides, leaveStates } from '../../runs/membership/leave-steps.ts';
import { runOptionsOf } from '../../runs/options/operation-flags.ts';
import { planJson } from '../../runs/progress/plan-json.ts';
import { openChangingMembers } from '../../runs/reach/open-run-nodes.ts';
import { parseObjectKey } from '../../text/object-key.ts';
import { type ReplacementPlan, replaceNode } from './procedure.ts';
import { replacementTexts } from './texts.ts';

export const replaceNodeSpec: NodeOperationSpec<ReplacementPlan> = {
  kind: 'replace-node',
  options: (flags, nodes) => runOptionsOf('replace-node', flags, nodes),
  states: ['export', ...joinStates, 'grow', 'await-sync', ...leaveStates, 'watch-clients', 'verify', 'release'],
  overrides: {
    ...joinOverrides,
    ...leaveOverrides,
    ...allowing('queue-loss', 'unreached-node', 'lost-consumers', 'silent-clients'),
    ...stopOverrides,
  },
  lock: clusterLock,
  nodes: openChangingMembers,
  texts: replacementTexts,
  planJson: (plan, verdicts) => planJson(plan, verdicts, asReport({ streams: plan.streams?.map(parseObjectKey) })),
  procedure: replaceNode,
  takesMembersOut: true,
  endsLinks: ({ options }, { name }) => name === replacedNode(options),
  nodeArguments: { least: 2, most: 2, example: ['rabbit@mq2', 'rabbit@mq4'] },
};
