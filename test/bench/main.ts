// npm run bench: compares the npm release and the executable with rabbitmqctl and rabbitmqadmin v2 on three Debian
// forky hosts, and prints tables of medians and ratios. It has the same requirements as `npm test`.
// `-- --queues 10,10000 --connections 10 --rows REGEXP` runs a subset, and `--rounds N` sets the rounds of every row.
// `-- --goals` measures only the rows that have a speed goal.
// `-- --scale` measures only the operations on many objects; `--size 0.1` takes a tenth of the objects, and
// `--baseline FILE` names bin/run.js of an earlier build.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { run } from '../lab/child-process.ts';
import { findLab, upLab } from '../lab/lab.ts';
import { until } from '../lab/until.ts';
import { root } from '../surface/source-imports.ts';
import { openConnections } from './connections.ts';
import { floorOf } from './floor.ts';
import { hasGoal, tableOfGoals } from './goals.ts';
import { longTableRow, serveQueues } from './long-table.ts';
import { prepareHost } from './measure.ts';
import { Programs } from './programs.ts';
import { fillWithQueues, withReplicatedQueues } from './queues.ts';
import { fixedRows, restartRow, rowsWithConnections, rowsWithQueues } from './rows.ts';
import { measureScale } from './scale/measure-scale.ts';
import { type Measured, type Row, sideBySide } from './side-by-side.ts';
import { machine, tableOf } from './table.ts';

const { values } = parseArgs({
  options: {
    queues: { type: 'string', default: '10,10000,100000' },
    connections: { type: 'string', default: '10,1000' },
    rows: { type: 'string', default: '' },
    rounds: { type: 'string' },
    goals: { type: 'boolean', default: false },
    scale: { type: 'boolean', default: false },
    size: { type: 'string', default: '1' },
    baseline: { type: 'string' },
    prefix: { type: 'string', default: 'bench' },
  },
});

const measured: Measured[] = [];
await run(['npm', '--prefix', root, 'run', 'build']);
if (!values.scale) await measureCommands();
if (values.scale || !values.goals) await measureScale(values);

async function measureCommands(): Promise<void> {
  await run(['npm', '--prefix', root, 'run', 'build:standalone', '--', 'x64']);
  const home = mkdtempSync(join(tmpdir(), 'rabbitctl-bench-'));
  const found = findLab(values.prefix);
  const lab = found ?? (await upLab({ suite: 'forky', hosts: 3, prefix: values.prefix, tls: false }));
  try {
    if (found === undefined) await lab.formCluster();
    for (const host of lab.hosts) await prepareHost(host);
    const programs = new Programs(lab, home);
    process.stdout.write(`${machine(lab)}\n\n`);
    const [first, ...more] = values.queues.split(',').map(Number);
    await fillWithQueues(lab, first ?? 10);
    await measure(fixedRows(programs, lab, await floorOf(lab, home)));
    const server = await serveQueues();
    await measure([longTableRow(programs, server.url)]).finally(server.close);
    const plan = programs.ours('rolling-restart', 'plan').npm;
    const restart = restartRow(programs, lab, () => until('a plan without blockers', plan, { every: 1000 }));
    if (wanted([restart]).length > 0) await withReplicatedQueues(lab, () => measure([restart]));
    for (const connections of values.connections.split(',').map(Number)) {
      const rows = wanted(rowsWithConnections(programs, connections));
      if (rows.length === 0) continue;
      const end = await openConnections(lab, connections);
      await measure(rows).finally(end);
    }
    for (const queues of [first ?? 10, ...more]) {
      const rows = wanted(rowsWithQueues(programs, queues));
      if (rows.length === 0) continue;
      await fillWithQueues(lab, queues);
      await measure(rows);
    }
    process.stdout.write(tableOfGoals(measured));
  } finally {
    rmSync(home, { recursive: true, force: true });
    if (found === undefined) await lab.down();
  }
}

function wanted(rows: readonly Row[]): readonly Row[] {
  return rows.filter(({ name }) => new RegExp(values.rows).test(name) && (!values.goals || hasGoal(name)));
}

async function measure(rows: readonly Row[]): Promise<void> {
  for (const row of wanted(rows)) {
    const result = await sideBySide(values.rounds === undefined ? row : { ...row, rounds: Number(values.rounds) });
    measured.push(result);
    process.stdout.write(`${tableOf(result)}\n`);
  }
}
