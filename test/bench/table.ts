import { cpus, loadavg, totalmem } from 'node:os';
import type { Lab } from '../lab/lab.ts';
import type { Measured } from './side-by-side.ts';

/** Describes the benchmark setup in one line. */
export function machine(lab: Lab): string {
  const [processor] = cpus();
  const memory = Math.round(totalmem() / 2 ** 30);
  const date = new Date().toISOString().slice(0, 10);
  const what = `RabbitMQ ${lab.version}, ${lab.hosts.length} nodes, on the same machine`;
  return `${date} · ${processor?.model.trim()}, ${cpus().length} cores, ${memory} GiB, load ${loadavg()[0]?.toFixed(1)} · Node.js ${process.versions.node} · ${what}`;
}

/** A Markdown table with one line per program: its medians, and the executable's wall time divided by its own. */
export function tableOf({ name, rounds, medians }: Measured): string {
  const standalone = medians.standalone?.wall ?? Number.NaN;
  const lines = Object.entries(medians).map(([program, { wall, processor, peak }]) => {
    const ratio = standalone / wall;
    const memory = Number.isNaN(peak) ? '' : `${Math.round(peak)} MiB`;
    const relative = Number.isNaN(ratio) ? '' : ratio.toFixed(ratio < 0.1 ? 3 : 2);
    return `| ${program} | ${ms(wall)} | ${ms(processor)} | ${memory} | ${relative} |`;
  });
  const head = `**${name}**, ${rounds} rounds\n\n| | wall | processor | peak memory | executable against it |\n|---|---:|---:|---:|---:|`;
  return `${head}\n${lines.join('\n')}\n`;
}

const ms = (time: number): string =>
  Number.isNaN(time) ? '' : `${time < 100 ? time.toFixed(1) : Math.round(time)} ms`;
