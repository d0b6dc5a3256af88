import { isUpgrade } from '../../cluster/stored-runs/run-kind.ts';
import type { RunConsole } from '../../runs/engine/engine.ts';
import { readParentLock } from '../../runs/lock/read-lock.ts';
import { runsOf } from '../../runs/records/journal.ts';
import type { UpgradeKind } from '../rolling-upgrade/options.ts';
import { rollingUpgradeSpec } from '../rolling-upgrade/spec.ts';
import { lockAroundOutage } from '../upgrade-all-at-once/lock.ts';
import { allAtOnceSpec } from '../upgrade-all-at-once/spec.ts';
import { upgradeViaSpec } from './spec.ts';

/** The three kinds of run that `rolling-upgrade` starts. */
export const upgradeSpecs = {
  upgrade: rollingUpgradeSpec,
  'upgrade-all-at-once': allAtOnceSpec,
  'upgrade-via': upgradeViaSpec,
};

/** Returns the kind of upgrade that `status`, `resume` and `abort` refer to. Throws the errors of `readClusterLock`. */
export async function currentUpgradeKind({ cluster, stateDirectory }: RunConsole): Promise<UpgradeKind> {
  const { names, held } = await (cluster.journaledLocks ? rollingUpgradeSpec.lock : lockAroundOutage).read(cluster);
  if (held !== undefined && isUpgrade(held.kind) && held.partOf === undefined) return held.kind;
  if ((await readParentLock(cluster)) !== undefined) return 'upgrade-via';
  if (held !== undefined) return 'upgrade';
  const kinds = runsOf(stateDirectory, cluster.name, names).flatMap(({ plan: { options } }) =>
    options.partOf === undefined ? options.kind : 'upgrade-via',
  );
  return kinds.findLast((kind): kind is UpgradeKind => isUpgrade(kind) || kind === 'upgrade-via') ?? 'upgrade';
}
