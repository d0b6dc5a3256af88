import { beforeAll, expect, test } from 'vitest';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { buildCluster, type ClusterKind, clusters } from './clusters.ts';
import { allRows } from './rows.ts';
import { results, runCase } from './run-case.ts';

/** Describes the rows of one kind of cluster, or those of them that RABBITCTL_FAULT_ROWS matches. They share a lab. */
export function describeFaults(kind: ClusterKind, among = allRows()): void {
  const selected = new RegExp(process.env.RABBITCTL_FAULT_ROWS ?? '');
  const rows = among.filter(({ cluster, name }) => cluster === kind && selected.test(name));
  if (rows.length === 0) {
    test.skip(`RABBITCTL_FAULT_ROWS selects no row of ${kind}`);
    return;
  }
  const { suite, prefix } = clusters[kind];
  const hosts = rows.some(({ operation }) => operation.needsSpare) ? 4 : 3;
  withOwnLab({ suite, prefix, hosts }, 'a node fails during a run', (lab) => {
    let layBack: () => Promise<void>;
    let isSpoilt = false;
    beforeAll(async () => {
      layBack = await buildCluster(lab(), kind);
    });
    for (const row of rows)
      test(row.name, async () => {
        if (isSpoilt) await layBack();
        isSpoilt = true;
        expect(await runCase(lab(), row), `the transcript is in ${results}`).toEqual([]);
        // After a partition, a cluster may start no shovel.
        isSpoilt = row.operation.changesHosts === true || row.fault === 'partition';
      });
  });
}
