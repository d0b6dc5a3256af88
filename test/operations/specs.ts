import type { RunKind } from '../../src/cluster/stored-runs/run-kind.js';
import type { AddNodeOptions } from '../../src/operations/add-node/options.js';
import { addNodeSpec } from '../../src/operations/add-node/spec.js';
import { backupSpec } from '../../src/operations/backup/spec.js';
import { changeQueueSpec } from '../../src/operations/change-queue/spec.js';
import type { CreationOptions } from '../../src/operations/create-cluster/options.js';
import { createClusterSpec } from '../../src/operations/create-cluster/spec.js';
import { drainNodeSpec } from '../../src/operations/drain-node/spec.js';
import { migrateQueuesSpec } from '../../src/operations/migrate-queues/spec.js';
import { moveMessagesSpec } from '../../src/operations/move-messages/spec.js';
import { moveVhostSpec } from '../../src/operations/move-vhost/spec.js';
import { removeNodeSpec } from '../../src/operations/remove-node/spec.js';
import type { RepairRunOptions } from '../../src/operations/repair-node/options.js';
import { repairNodeSpec } from '../../src/operations/repair-node/spec.js';
import { replaceNodeSpec } from '../../src/operations/replace-node/spec.js';
import { restartNodeSpec } from '../../src/operations/restart-node/spec.js';
import { restoreSpec } from '../../src/operations/restore/spec.js';
import type { RestartOptions } from '../../src/operations/rolling-restart/options.js';
import { rollingRestartSpec } from '../../src/operations/rolling-restart/spec.js';
import { declareShardedQueueSpec, deleteShardedQueueSpec } from '../../src/operations/sharded-queue/spec.js';
import { startClusterSpec } from '../../src/operations/start-cluster/spec.js';
import { stopClusterSpec } from '../../src/operations/stop-cluster/spec.js';
import { upgradeSpecs } from '../../src/operations/upgrade-via/upgrade-specs.js';
import type { OperationSpec } from '../../src/runs/engine/operation-spec.js';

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
export type AnyOptions = AddNodeOptions & CreationOptions & RestartOptions & RepairRunOptions;
