// npm run bench:scale: runs that change many objects, on three Debian trixie hosts. `-- --rows REGEXP` selects cases,
// `--size 0.1` takes a tenth of the objects, and `--baseline FILE` names bin/run.js of an earlier build.
import { parseArgs } from 'node:util';
import { Meter } from '../../hosts/scale/meter.ts';
import { findLab, upLab } from '../../lab/lab.ts';
import { machine } from '../table.ts';
import { addReplicas } from './add-replicas.ts';
import { migrateQueues } from './migrate-queues.ts';
import type { Comparison, ScaleCase } from './scale-case.ts';

const cases: Readonly<Record<string, ScaleCase>> = {
  'migrate-queues': migrateQueues,
  'add-replicas': addReplicas,
};

const option = (value: string) => ({ type: 'string', default: value }) as const;
const { prefix, rows, size, baseline } = parseArgs({
  options: { prefix: option('scale'), rows: option(''), size: option('1'), baseline: { type: 'string' } },
}).values;
const wanted = Object.entries(cases).filter(([name]) => new RegExp(rows).test(name));
const sized = (count: number) => Math.ceil(count * Number(size));
const found = findLab(prefix);
const lab = found ?? (await upLab({ suite: 'trixie', hosts: 3, prefix }));
try {
  if (found === undefined) await lab.formCluster();
  const head = '| comparison | at most | ratio | measured | | profile |\n|---|---:|---:|---:|---|---|';
  process.stdout.write(`\n**Scale**\n\n${machine(lab)}\n\n${head}\n`);
  for (const [, measure] of wanted) {
    const meter = await Meter.open(lab);
    const comparisons = await measure({ lab, meter, sized, baseline }).finally(() => meter.close());
    process.stdout.write(comparisons.map(lineOf).join(''));
  }
} finally {
  if (found === undefined) await lab.down();
}

function lineOf({ name, ours, against, unit, atMost, profile = '' }: Comparison): string {
  const ratio = ours / against;
  const measured = `${ours.toFixed(2)} / ${against.toFixed(2)} ${unit}`;
  return `| ${name} | ${atMost} × | ${ratio.toFixed(2)} × | ${measured} | ${ratio <= atMost ? 'met' : 'missed'} | ${profile} |\n`;
}
