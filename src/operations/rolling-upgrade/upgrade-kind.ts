import { isUpgrade, type RunKind } from '../../cluster/runs/run-kind.js';
import type { RunConsole } from '../../runs/engine/engine.js';
import { readClusterLock } from '../../runs/lock/read-lock.js';
import { runsOf } from '../../runs/records/journal.js';

/** Returns the kind of upgrade that `status`, `resume` and `abort` refer to. Throws the errors of `readClusterLock`. */
export async function currentUpgradeKind({ cluster, stateDirectory }: RunConsole): Promise<RunKind> {
  const { names, held } = await readClusterLock(cluster, 'upgrade-all-at-once');
  if (held !== undefined && isUpgrade(held.kind) && held.partOf === undefined) return held.kind;
  if ((await readClusterLock(cluster, 'upgrade-via')).held !== undefined) return 'upgrade-via';
  if (held !== undefined) return 'upgrade';
  const kinds = runsOf(stateDirectory, cluster.name, names).flatMap(({ plan: { options } }) =>
    options.partOf === undefined ? options.kind : 'upgrade-via',
  );
  return kinds.findLast((kind) => isUpgrade(kind) || kind === 'upgrade-via') ?? 'upgrade';
}
