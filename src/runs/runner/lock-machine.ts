import type { RunConsole } from '../engine/engine.ts';
import type { OperationSpec } from '../engine/operation-spec.ts';
import { MachineLock } from '../lock/machine-lock.ts';

/** Locks the cluster against this user's other processes. Throws Locked, and errors from listing the members. */
export async function lockMachine({ cluster, stateDirectory }: RunConsole, spec: OperationSpec): Promise<MachineLock> {
  const { names } = await spec.lock.read(cluster);
  return new MachineLock(stateDirectory, cluster.name, names);
}
