import { allowing } from '../../cluster/stored-runs/run-options.ts';
import { asReport } from '../../output/report.ts';
import type { OperationSpec } from '../../runs/engine/operation-spec.ts';
import { clusterLock } from '../../runs/lock/lock-kind.ts';
import type { OperationFlags } from '../../runs/options/operation-flags.ts';
import { planJson } from '../../runs/progress/plan-json.ts';
import { openAllMembers } from '../../runs/reach/open-run-nodes.ts';
import { declareShardedQueue } from './declare.ts';
import { deleteShardedQueue } from './delete.ts';
import { type DeclarationFlags, declarationOptionsOf, deletionOptionsOf, type ShardingPlan } from './options.ts';
import { declarationTexts, deletionTexts } from './texts.ts';

export const declareShardedQueueSpec: OperationSpec<ShardingPlan, DeclarationFlags> = {
  kind: 'declare-sharded-queue',
  options: declarationOptionsOf,
  states: ['declare-shards', 'declare-exchange', 'bind-shards', 'delete-shards', 'release'],
  overrides: allowing('lost-changes'),
  resumeReads: ['vhost'],
  lock: clusterLock,
  nodes: openAllMembers,
  texts: declarationTexts,
  planJson: (plan, verdicts) => planJson(plan, verdicts, asReport({ sharded: plan.sharded })),
  procedure: declareShardedQueue,
};

export const deleteShardedQueueSpec: OperationSpec<ShardingPlan, OperationFlags> = {
  kind: 'delete-sharded-queue',
  options: deletionOptionsOf,
  states: ['delete-exchange', 'await-empty-shards', 'delete-shards', 'release'],
  overrides: { 'message-loss': 'delete the shards even if they hold messages', ...allowing('lost-changes') },
  resumeReads: ['vhost'],
  lock: clusterLock,
  nodes: openAllMembers,
  texts: deletionTexts,
  planJson: (plan, verdicts) => planJson(plan, verdicts, asReport({ sharded: plan.sharded })),
  procedure: deleteShardedQueue,
};
