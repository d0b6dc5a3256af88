import { expect, it } from 'vitest';
import type { Lab } from '../lab/lab.js';
import { hasGoal, tableOfGoals } from './goals.js';
import type { Programs } from './programs.js';
import { fixedRows, rowsWithQueues } from './rows.js';
import { sideBySide } from './side-by-side.js';

it('the rows of the benchmark measure every goal', async () => {
  const takes = (ms: number) => async () => ({ wall: ms, processor: ms, peak: 0 });
  const programs = {
    node: takes(50),
    ours: () => ({ npm: takes(140), standalone: takes(40) }),
    rabbitmqctl: () => takes(400),
    rabbitmqadmin: () => takes(8),
    answer: () => takes(1),
    shell: () => takes(1),
  } as unknown as Programs;
  const rows = [...fixedRows(programs, { hosts: [{}] } as unknown as Lab, {}), ...rowsWithQueues(programs, 10_000)];
  const table = tableOfGoals(await Promise.all(rows.filter(({ name }) => hasGoal(name)).map(sideBySide)));
  expect(table).not.toContain('not measured');
  expect(table).toContain('| 3 × | 2.80 × | 140.0 / 50.0 ms | met |');
  expect(table).toContain('| 4 × | 5.00 × | 40.0 / 8.0 ms | missed |');
});
