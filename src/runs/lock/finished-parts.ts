// A restart leaves no trace in the cluster, so a part notes there that it is done, whichever command has finished it.

import { getGlobalParameter, putGlobalParameter } from '../../api/parameters.ts';
import { asRecord } from '../../api/shapes.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { parentParameters } from '../../cluster/stored-runs/lock-record.ts';
import type { PartOf } from '../../cluster/stored-runs/run-options.ts';
import { checkStored, storedVersion } from '../../cluster/stored-runs/stored-version.ts';

/** The note is deleted with the lock of the whole run. Throws API errors. */
export async function noteFinishedPart({ api }: Cluster, partOf: PartOf | undefined): Promise<void> {
  if (partOf !== undefined)
    await putGlobalParameter(api, parentParameters.progress, { ...partOf, version: storedVersion });
}

/** Throws API errors and UnreadableRecord. */
export async function isPartFinished({ api }: Cluster, { run, step }: PartOf): Promise<boolean> {
  const noted = asRecord(await getGlobalParameter(api, parentParameters.progress));
  const origin = `global parameter ${parentParameters.progress}`;
  return noted.run === run && checkStored<PartOf>(noted, { origin, fields: { step: 'number' } }).step >= step;
}
