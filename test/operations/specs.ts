import type { RunKind } from '../../src/cluster/stored-runs/run-kind.ts';
import type { RunOptions } from '../../src/cluster/stored-runs/run-options.ts';
import { addNodeSpec } from '../../src/operations/add-node/spec.ts';
import { backupSpec } from '../../src/operations/backup/spec.ts';
import { changeQueueSpec } from '../../src/operations/change-queue/spec.ts';
import { createClusterSpec } from '../../src/operations/create-cluster/spec.ts';
import { drainNodeSpec } from '../../src/operations/drain-node/spec.ts';
import { migrateQueuesSpec } from '../../src/operations/migrate-queues/spec.ts';
import { moveMessagesSpec } from '../../src/operations/move-messages/spec.ts';
import { moveVhostSpec } from '../../src/operations/move-vhost/spec.ts';
import { removeNodeSpec } from '../../src/operations/remove-node/spec.ts';
import { repairNodeSpec } from '../../src/operations/repair-node/spec.ts';
import { replaceNodeSpec } from '../../src/operations/replace-node/spec.ts';
import { restartNodeSpec } from '../../src/operations/restart-node/spec.ts';
import { restoreSpec } from '../../src/operations/restore/spec.ts';
import { rollingRestartSpec } from '../../src/operations/rolling-restart/spec.ts';
import { declareShardedQueueSpec, deleteShardedQueueSpec } from '../../src/operations/sharded-queue/spec.ts';
import { startClusterSpec } from '../../src/operations/start-cluster/spec.ts';
import { stopClusterSpec } from '../../src/operations/stop-cluster/spec.ts';
import { upgradeSpecs } from '../../src/operations/upgrade-via/upgrade-specs.ts';
import type { OperationSpec } from '../../src/runs/engine/operation-spec.ts';

/** The spec of every kind of run. */
export const specs: Readonly<Record<RunKind, OperationSpec>> = {
  ...upgradeSpecs,
  restart: rollingRestartSpec,
  'add-node': addNodeSpec,
  'create-cluster': createClusterSpec,
  'remove-node': removeNodeSpec,
  'repair-node': repairNodeSpec,
  'replace-node': replaceNodeSpec,
  'drain-node': drainNodeSpec,
  'restart-node': restartNodeSpec,
  'stop-cluster': stopClusterSpec,
  'start-cluster': startClusterSpec,
  backup: backupSpec,
  restore: restoreSpec,
  'migrate-queues': migrateQueuesSpec,
  'change-queue': changeQueueSpec,
  'move-vhost': moveVhostSpec(() => Promise.reject(new Error('no other cluster'))),
  'move-messages': moveMessagesSpec,
  'declare-sharded-queue': declareShardedQueueSpec,
  'delete-sharded-queue': deleteShardedQueueSpec,
};

/** The options of any simulated operation. */
export type AnyOptions = RunOptions & RunOptions & RunOptions & RunOptions;
