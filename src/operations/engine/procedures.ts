import type { RunKind } from '../../cluster/lock/run-kind.js';
import { addNode } from '../add-node/procedure.js';
import { allAtOnce } from '../all-at-once/procedure.js';
import { backup } from '../backup/procedure.js';
import { createCluster } from '../create-cluster/procedure.js';
import { drainNode } from '../drain-node/procedure.js';
import { removeNode } from '../remove-node/procedure.js';
import { replaceNode } from '../replace-node/procedure.js';
import { restore } from '../restore/procedure.js';
import { rolling } from '../rolling/procedure.js';
import { startCluster } from '../start-cluster/procedure.js';
import { stopCluster } from '../stop-cluster/procedure.js';
import type { Procedure } from './procedure.js';

const procedures: Readonly<Record<RunKind, Procedure>> = {
  upgrade: rolling,
  'upgrade-all-at-once': allAtOnce,
  restart: rolling,
  backup,
  restore,
  'restart-node': rolling,
  'drain-node': drainNode,
  'add-node': addNode,
  'remove-node': removeNode,
  'create-cluster': createCluster,
  'stop-cluster': stopCluster,
  'replace-node': replaceNode,
  'start-cluster': startCluster,
};

/** Returns the procedure for a kind of run. */
export const procedureOf = (kind: RunKind): Procedure => procedures[kind];
