import type { RunKind } from '../../cluster/runs/run-kind.js';
import type { ClusterProcedure, Procedure } from '../engine/procedure.js';
import { rolling } from '../rolling/procedure.js';
import { addNode } from '../../operations/add-node/procedure.js';
import { backup } from '../../operations/backup/procedure.js';
import { createCluster } from '../../operations/create-cluster/procedure.js';
import { drainNode } from '../../operations/drain-node/procedure.js';
import { migrateQueues } from '../../operations/migrate-queues/procedure.js';
import { moveMessages } from '../../operations/move-messages/procedure.js';
import { removeNode } from '../../operations/remove-node/procedure.js';
import { repairNode } from '../../operations/repair-node/procedure.js';
import { replaceNode } from '../../operations/replace-node/procedure.js';
import { restore } from '../../operations/restore/procedure.js';
import { rollingRestart } from '../../operations/rolling-restart/procedure.js';
import { declareShardedQueue } from '../../operations/sharded-queue/declare.js';
import { deleteShardedQueue } from '../../operations/sharded-queue/delete.js';
import { startCluster } from '../../operations/start-cluster/procedure.js';
import { stopCluster } from '../../operations/stop-cluster/procedure.js';
import { allAtOnce } from '../../operations/upgrade-all-at-once/procedure.js';
import { upgradeVia } from '../../operations/upgrade-via/procedure.js';

const procedures: Readonly<Record<RunKind, Procedure | ClusterProcedure>> = {
  upgrade: rolling,
  'upgrade-all-at-once': allAtOnce,
  // Its parts are runs of the other kinds, so they need this table.
  'upgrade-via': upgradeVia(() => import('./part-runs.js')),
  restart: rollingRestart,
  backup,
  restore,
  'migrate-queues': migrateQueues,
  'move-messages': moveMessages,
  'restart-node': rolling,
  'declare-sharded-queue': declareShardedQueue,
  'delete-sharded-queue': deleteShardedQueue,
  'drain-node': drainNode,
  'add-node': addNode,
  'remove-node': removeNode,
  'create-cluster': createCluster,
  'stop-cluster': stopCluster,
  'replace-node': replaceNode,
  'repair-node': repairNode,
  'start-cluster': startCluster,
};

/** Returns the procedure for a kind of run. */
export const procedureOf = (kind: RunKind): Procedure | ClusterProcedure => procedures[kind];
