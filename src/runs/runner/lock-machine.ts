import type { RunKind } from '../../cluster/runs/run-kind.js';
import type { RunConsole } from '../engine/engine.js';
import { MachineLock } from '../lock/machine-lock.js';
import { readClusterLock } from '../lock/read-lock.js';

/** Locks the cluster against this user's other processes. Throws Locked, and errors from listing the members. */
export async function lockMachine({ cluster, stateDirectory }: RunConsole, kind: RunKind): Promise<MachineLock> {
  const { names } = await readClusterLock(cluster, kind);
  return new MachineLock(stateDirectory, cluster.name, names);
}
