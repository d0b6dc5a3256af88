import { Meter } from '../../hosts/scale/meter.ts';
import { findLab, upLab } from '../../lab/lab.ts';
import { machine } from '../table.ts';
import { addReplicas } from './add-replicas.ts';
import { deleteQueues } from './delete-queues.ts';
import { migrateQueues } from './migrate-queues.ts';
import type { Comparison, ScaleCase } from './scale-case.ts';

const cases: Readonly<Record<string, ScaleCase>> = {
  'delete-queues': deleteQueues,
  'migrate-queues': migrateQueues,
  'add-replicas': addReplicas,
};

interface ScaleOptions {
  readonly prefix: string;
  /** A regular expression for the names of the cases. */
  readonly rows: string;
  /** A factor for the numbers of objects. */
  readonly size: string;
  readonly baseline?: string;
}

/** Measures the operations on many objects, on three Debian trixie hosts, and prints a Markdown table. */
export async function measureScale({ prefix, rows, size, baseline }: ScaleOptions): Promise<void> {
  const wanted = Object.entries(cases).filter(([name]) => new RegExp(rows).test(name));
  if (wanted.length === 0) return;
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
}

function lineOf({ name, ours, against, unit, atMost, profile = '' }: Comparison): string {
  const ratio = ours / against;
  const measured = `${ours.toFixed(2)} / ${against.toFixed(2)} ${unit}`;
  return `| ${name} | ${atMost} × | ${ratio.toFixed(2)} × | ${measured} | ${ratio <= atMost ? 'met' : 'missed'} | ${profile} |\n`;
}
