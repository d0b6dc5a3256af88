import { getGlobalParameter } from '../../api/parameters.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { lockParameter, lockRecordOf } from '../../cluster/stored-runs/lock-record.ts';
import { readOutageLock } from '../../runs/lock/outage-lock.ts';
import { lockedBy } from '../../runs/lock/run-lock.ts';
import { ifUnreachable, isMachineFailure } from '../../runs/reach/unreachable.ts';

/** A run may have stopped the node that the operator named, or all nodes. Other members or the machines then have its lock. */
export async function assertNoRun(cluster: Cluster, names: readonly string[]): Promise<void> {
  const nodes = await cluster.named(names);
  const values = await Promise.all(
    nodes.map(({ api }) => getGlobalParameter(api, lockParameter).catch(ifUnreachable(undefined))),
  );
  const [held] = values.flatMap((value) => lockRecordOf(value, names) ?? []);
  if (held !== undefined) throw lockedBy(held);
  await assertNoRunOnMachines(cluster, names);
}

/** Throws Locked if a run that has stopped the cluster keeps its lock on the machine of one of these nodes. */
export async function assertNoRunOnMachines(cluster: Cluster, names: readonly string[]): Promise<void> {
  const nodes = await cluster.named(names);
  const held = await readOutageLock(nodes.map((node) => ({ name: node.name, node }))).catch((error: unknown) => {
    // Only root can read that lock. The survey reports any other failure.
    if (isMachineFailure(error)) return undefined;
    throw error;
  });
  if (held !== undefined) throw lockedBy(held);
}
