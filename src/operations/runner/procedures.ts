import type { RunKind } from '../../cluster/runs/run-kind.js';
import type { ClusterProcedure, Procedure } from '../../runs/engine/procedure.js';
import { rolling } from '../../runs/rolling/procedure.js';
import { addNode } from '../add-node/procedure.js';
import { backup } from '../backup/procedure.js';
import { createCluster } from '../create-cluster/procedure.js';
import { drainNode } from '../drain-node/procedure.js';
import { migrateQueues } from '../migrate-queues/procedure.js';
import { moveMessages } from '../move-messages/procedure.js';
import { removeNode } from '../remove-node/procedure.js';
import { repairNode } from '../repair-node/procedure.js';
import { replaceNode } from '../replace-node/procedure.js';
import { restore } from '../restore/procedure.js';
import { rollingRestart } from '../rolling-restart/procedure.js';
import { declareShardedQueue } from '../sharded-queue/declare.js';
import { deleteShardedQueue } from '../sharded-queue/delete.js';
import { startCluster } from '../start-cluster/procedure.js';
import { stopCluster } from '../stop-cluster/procedure.js';
import { allAtOnce } from '../upgrade-all-at-once/procedure.js';
import { upgradeVia } from '../upgrade-via/procedure.js';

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
