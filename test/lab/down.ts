import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { pullPlug, unmountRoot } from './container.js';
import { fitInotifyLimit } from './inotify-limit.js';
import { allRecords, isLeftBehind, type LabRecord, readRecord } from './lab-record.js';
import { withLock } from './lock.js';
import { countHosts, removeBridge, removeHostNetwork } from './network.js';
import { labPlaces, labRoot } from './places.js';
import { type Report, reportToStderr } from './report.js';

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
