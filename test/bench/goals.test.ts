import { expect, it } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import { hasGoal, tableOfGoals } from './goals.ts';
import { longTableRow } from './long-table.ts';
import type { Programs } from './programs.ts';
import { fixedRows, restartRow, rowsWithQueues } from './rows.ts';
import { sideBySide } from './side-by-side.ts';

it('the rows of the benchmark measure every goal', async () => {
  const takes = (ms: number) => async () => ({ wall: ms, processor: ms, peak: 0 });
  const programs = {
    node: takes(50),
    ours: () => ({ npm: takes(140), standalone: takes(40) }),
    rabbitmqctl: () => takes(400),
    rabbitmqadmin: () => takes(8),
    answer: () => takes(1),
    npmArgv: () => [],
    shell: () => takes(1),
  } as unknown as Programs;
  const lab = { hosts: [{}] } as unknown as Lab;
  const rows = [
    ...fixedRows(programs, lab, {}),
    ...rowsWithQueues(programs, 10_000),
    longTableRow(programs, ''),
    restartRow(programs, lab, async () => {}),
  ];
  const table = tableOfGoals(await Promise.all(rows.filter(({ name }) => hasGoal(name)).map(sideBySide)));
  expect(table).not.toContain('not measured');
  expect(table).toContain('| 0.125 × | 0.100 × | 40.0 / 400.0 ms | met |');
  expect(table).toContain('| 4 × | 5.00 × | 40.0 / 8.0 ms | missed |');
});
