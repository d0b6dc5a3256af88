import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { pullPlug, unmountRoot } from './container.ts';
import { fitInotifyLimit } from './inotify-limit.ts';
import { allRecords, isLeftBehind, type LabRecord, readRecord } from './lab-record.ts';
import { withLock } from './lock.ts';
import { countHosts, removeBridge, removeHostNetwork } from './network.ts';
import { labPlaces, labRoot } from './places.ts';
import { type Report, reportToStderr } from './report.ts';

/** Stops a lab's hosts and removes their networks and files. Does nothing if the lab is already down. */
export async function takeDown(lab: LabRecord): Promise<void> {
  await withLock(join(labRoot, `down-${lab.prefix}.lock`), async () => {
    if (readRecord(lab.prefix)?.id !== lab.id) return;
    await Promise.all(lab.hosts.map(({ name }) => pullPlug(lab.prefix, name)));
    for (const { name } of lab.hosts) {
      await unmountRoot(lab.prefix, name);
      await removeHostNetwork(name);
    }
    await removeBridge(lab.prefix);
    await fitInotifyLimit(countHosts, reportToStderr);
    // Removes the record last, so that a second attempt can finish an interrupted cleanup.
    rmSync(labPlaces(lab.prefix).directory, { recursive: true });
  });
}

/** Takes down the labs whose owner process has died. */
export async function clearLeftBehind(report: Report): Promise<void> {
  for (const lab of allRecords().filter(isLeftBehind)) {
    report(`${lab.prefix}: taking down what an earlier run left behind`);
    await takeDown(lab);
  }
}
