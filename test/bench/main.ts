// npm run bench: times every family of commands beside its peers, on three hosts. CONTRIBUTING.md has the options.
import { parseArgs } from 'node:util';
import { quoteWords } from '../../src/text/quote.ts';
import { program } from '../helpers/program.ts';
import { findLab, upLab } from '../lab/lab.ts';
import { type Cost, Desk, rabbitmqadmin, type Shell } from './desk.ts';
import { fill, openClients } from './fill.ts';
import { type Line, linesFor, restartLine, startUp } from './lines.ts';
import { succeeded } from './measure.ts';
import { shapeOf } from './shapes.ts';
import { sideBySide } from './side-by-side.ts';
import { head, type Measured, machine, nameOf, rowOf, stopped, tableOf } from './table.ts';

const { values } = parseArgs({
  options: {
    cluster: { type: 'string', multiple: true, default: ['small', 'large'] },
    away: { type: 'string', multiple: true, default: ['0', '80'] },
    lines: { type: 'string', default: '' },
    baseline: { type: 'string' },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '2' },
    limit: { type: 'string', default: '20' },
    suite: { type: 'string', default: 'forky' },
    prefix: { type: 'string', default: 'bench' },
  },
});
const count = (text: string) => {
  if (!/^\d+(\.\d+)?$/.test(text)) throw new Error(`${text} is not a number`);
  return Number(text);
};
const [rounds, seconds, limit] = [count(values.rounds), count(values.seconds), count(values.limit)];
const roundTrips = values.away.map(count);
const shapes = values.cluster.map((cluster) => ({ cluster, shape: shapeOf(cluster) }));
const isWanted = (line: Line) => new RegExp(values.lines).test(nameOf(line));
if (!shapes.some(({ shape }) => [...linesFor(shape), restartLine()].some(isWanted)))
  throw new Error(`no line matches ${values.lines}`);
const nearby = { roundTrip: 0, limit: 600 };
const all: Measured[] = [];

const found = findLab(values.prefix);
const lab = found ?? (await upLab({ suite: values.suite, hosts: 3, prefix: values.prefix }));
try {
  using desk = new Desk(lab);
  await desk.connect();
  process.stdout.write(`${machine(lab)}\n`);
  for (const { cluster, shape } of shapes) {
    process.stdout.write(`\nCluster ${cluster}: ${JSON.stringify(shape)}\n`);
    await fill(lab, shape);
    const shells = {
      ours: desk.shellWith('ours', program),
      ...(values.baseline && { baseline: desk.shellWith('baseline', values.baseline) }),
    };
    {
      await using _ = await openClients(lab, shape);
      await measureLines(cluster, linesFor(shape), shells);
    }
    if (cluster.startsWith('small')) await measureLines(cluster, [restartLine()], shells);
  }
} finally {
  process.stdout.write(`\nThe worst line first:\n\n${tableOf(all)}`);
  if (found === undefined) await lab.down();
}

type Shells = { readonly ours: Shell; readonly baseline?: Shell };

/** Prints each result at once, to stderr. */
async function measureLines(cluster: string, lines: readonly Line[], shells: Shells): Promise<void> {
  if (!lines.some(isWanted)) return;
  const starts = Object.entries(shells).map(([name, shell]) => [
    name,
    async () => succeeded([startUp], await shell(startUp, nearby)),
  ]);
  const start = Number((await sideBySide(Object.fromEntries(starts), { rounds: 5 })).ours?.wall);
  process.stdout.write(`start-up: ${Math.round(start)} ms\n`);
  process.stderr.write(head);
  for (const line of lines.filter(isWanted))
    for (const roundTrip of roundTrips.filter((ms) => ms === 0 || !line.isOnlyNearby)) {
      const runs = (await sideBySide(candidatesOf(line, roundTrip, shells), { rounds, seconds })) as Measured['runs'];
      const measured = { line, cluster, roundTrip, startUp: start, runs };
      all.push(measured);
      process.stderr.write(rowOf(measured, all));
      for (const [name, { code, stderr }] of Object.entries(runs)) {
        if (code === 0 || code === stopped) continue;
        process.stderr.write(`${name} ended with ${code}: ${stderr.slice(-600).trim()}\n`);
        if (name !== 'baseline') process.exitCode = 1;
      }
    }
}

function candidatesOf(line: Line, roundTrip: number, shells: Shells): Record<string, () => Promise<Cost>> {
  const candidate = (shell: Shell, text: string, findings?: number) => async () => {
    const prepared = line.before ? await shell(line.before, nearby) : undefined;
    if (prepared && prepared.code !== 0) return { ...prepared, stderr: `its preparation failed: ${prepared.stderr}` };
    const cost = await shell(text, { roundTrip, limit: line.isRun ? nearby.limit : limit });
    return cost.code === findings ? { ...cost, code: 0 } : cost;
  };
  const { ours, tool, bare, admin, isOnTerminal } = line;
  const typed = isOnTerminal ? `script -qec ${quoteWords([`stty rows 40 cols 120; exec ${ours}`])} /dev/null` : ours;
  const peers = { tool, bare, admin: rabbitmqadmin && admin && `rabbitmqadmin ${admin}` };
  return Object.fromEntries([
    ...Object.entries(shells).map(([name, shell]) => [name, candidate(shell, typed, line.findings)]),
    ...Object.entries(peers).flatMap(([name, text]) => (text ? [[name, candidate(shells.ours, text)]] : [])),
  ]);
}
