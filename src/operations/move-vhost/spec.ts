import { allowing, type DeclaredOverrides } from '../../cluster/stored-runs/run-options.ts';
import { asReport } from '../../output/report.ts';
import type { OperationSpec } from '../../runs/engine/operation-spec.ts';
import { clusterLock } from '../../runs/lock/lock-kind.ts';
import { planJson } from '../../runs/progress/plan-json.ts';
import { openAllMembers } from '../../runs/reach/open-run-nodes.ts';
import { type OpenCluster, type VhostMoveFlags, type VhostMovePlan, vhostMoveOptionsOf } from './options.ts';
import { moveVhost } from './procedure.ts';
import { vhostMoveTexts } from './texts.ts';

export const vhostMoveStates = [
  'copy-definitions',
  'lock-out',
  'move',
  'hook-switch',
  'let-in',
  'last-messages',
  'move-back',
  'clean-up',
  'watch-clients',
  'release',
] as const;

export const vhostMoveOverrides: DeclaredOverrides = {
  ...allowing('lost-replicas', 'other-users', 'target-clients', 'small-disk', 'moved-keys'),
  ...allowing('target-changes', 'stopped-links', 'withheld-messages', 'reset-subscriptions'),
  ...allowing('shortfall', 'lost-changes', 'silent-clients'),
  'refused-clients': 'continue even if the target refuses clients or definitions; a refused queue keeps its messages',
  'queued-messages': 'continue even if the queues of the target have messages already',
  'message-loss': 'continue even if messages may expire or be dropped, or lose properties',
  'unreached-node': 'with abort: end the run although messages cannot return, and leave them on the target',
};

export const moveVhostSpec = (openCluster: OpenCluster): OperationSpec<VhostMovePlan, VhostMoveFlags> => ({
  kind: 'move-vhost',
  options: vhostMoveOptionsOf,
  states: vhostMoveStates,
  overrides: vhostMoveOverrides,
  lock: clusterLock,
  nodes: openAllMembers,
  texts: vhostMoveTexts,
  planJson: (plan, verdicts) => planJson(plan, verdicts, asReport({ vhostMove: plan.vhostMove })),
  procedure: moveVhost(openCluster),
  resumeReads: ['amqp-url', 'to-amqp-url', 'vhost', 'to', 'hook-switch'],
});
