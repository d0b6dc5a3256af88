// Every step that cannot be undone, and the advice to take one, against four kinds of doubt. A new step gets a row.
import { describe, expect, it, vi } from 'vitest';
import { dataRows } from './data-rows.ts';
import { flagRows } from './flag-rows.ts';
import { membershipRows } from './membership-rows.ts';
import { queueRows } from './queue-rows.ts';
import { restoreRow } from './restore-row.ts';
import { type Column, columns, type Row } from './table.ts';

vi.mock('node:fs/promises', () => import('../simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => {
  const cluster = await import('../simulation/simulated-cluster.ts');
  return { openMembers: cluster.openSimulatedMembers, openOutsiders: cluster.openSimulatedOutsiders };
});
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../simulation/owner.ts')).thisSimulatedOwner,
}));
vi.mock('../../../src/runs/backup-files/node-data.ts', async (original) => ({
  ...(await original<typeof import('../../../src/runs/backup-files/node-data.ts')>()),
  replaceNodeData: vi.fn(),
}));

async function attempt(row: Row<unknown>, change: (subject: unknown) => void, resumes: boolean) {
  const subject = await row.open();
  let wasTakenBefore: boolean | undefined;
  const changeNow = () => {
    wasTakenBefore = row.isTaken(subject);
    change(subject);
  };
  const said = await row.act(subject, changeNow, resumes);
  expect(wasTakenBefore, `the change must come before the step: ${said}`).toBe(false);
  return { said, isTaken: row.isTaken(subject) };
}

for (const row of [...flagRows, ...membershipRows, ...dataRows, restoreRow, ...queueRows]) {
  describe(row.step, () => {
    it.each([false, true])('is taken if nothing has changed (resumed: %s)', async (resumes) => {
      const { said, isTaken } = await attempt(row, () => {}, resumes);
      expect(isTaken, said).toBe(true);
    });

    for (const column of Object.keys(columns) as Column[]) {
      for (const [what, change, outcome] of row[column]) {
        const isRefused = outcome instanceof RegExp;
        const verdict = isRefused ? 'not taken' : `taken, because ${outcome.takenBecause}`;
        it(`${columns[column]} (${what}): ${verdict}`, async () => {
          const { said, isTaken } = await attempt(row, change, column === 'resumed');
          expect(isTaken, said).toBe(!isRefused);
          if (isRefused) expect(said).toMatch(outcome);
        });
      }
    }
  });
}
