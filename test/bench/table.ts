import { cpus, loadavg, totalmem } from 'node:os';
import type { Lab } from '../lab/lab.ts';
import type { Cost } from './desk.ts';
import type { Line } from './lines.ts';

export interface Measured {
  readonly line: Line;
  readonly cluster: string;
  /** In ms, like `startUp`. */
  readonly roundTrip: number;
  readonly startUp: number;
  readonly runs: { readonly ours: Cost } & Partial<Record<'baseline' | 'tool' | 'bare' | 'admin', Cost>>;
}

/** The exit code of `timeout`. */
export const stopped = 124;

/** Describes the benchmark setup in one line. */
export function machine(lab: Lab): string {
  const [processor] = cpus();
  const memory = Math.round(totalmem() / 2 ** 30);
  const date = new Date().toISOString().slice(0, 10);
  const what = `RabbitMQ ${lab.version}, ${lab.hosts.length} nodes, on the same machine`;
  return `${date} · ${processor?.model.trim()}, ${cpus().length} cores, ${memory} GiB, load ${loadavg()[0]?.toFixed(1)} · Node.js ${process.versions.node} · ${what}`;
}

export const nameOf = ({ ours, isOnTerminal }: Line): string =>
  `${ours.replace(/^rabbitctl | \| grep.*/g, '')}${isOnTerminal ? ' (terminal)' : ''}`;

const timeOf = ({ wall, code }: Cost) =>
  code === 0 || code === stopped ? `${code === stopped ? '>' : ''}${Math.round(wall)}` : `exit ${code}`;

const figures: Readonly<Record<string, (cost: Cost) => number | string>> = {
  ms: timeOf,
  'CPU ms': ({ processor }) => Math.round(processor),
  MiB: ({ peak }) => Math.round(peak),
  requests: ({ requests }) => requests,
  chain: ({ chain }) => chain,
  KiB: ({ bytes }) => Math.round(bytes / 1024),
  SSH: ({ sshCommands }) => sshCommands,
  VMs: ({ erlangVms }) => erlangVms,
};
const peers = { tool: 'tool over SSH', bare: 'bare', admin: 'rabbitmqadmin' } as const;
const titles = [
  'line',
  'cluster',
  'away',
  ...Object.keys(figures),
  "peers' ms",
  '× baseline',
  '× peer',
  '× aim',
  'misses',
];
export const head = `| ${titles.join(' | ')} |\n${'|---'.repeat(titles.length)}|\n`;

/** A Markdown table, the worst line first. */
export function tableOf(all: readonly Measured[]): string {
  const rank = (one: Measured) => (Number.isNaN(judge(one).toAim) ? Number.MAX_VALUE : judge(one).toAim);
  const rows = all.toSorted((one, other) => rank(other) - rank(one)).map((one) => rowOf(one, all));
  return `${head}${rows.join('')}`;
}

/** With a baseline, each figure reads `baseline → ours`. `all` may have the same line on the small cluster. */
export function rowOf(measured: Measured, all: readonly Measured[]): string {
  const { line, cluster, roundTrip, runs } = measured;
  const builds = runs.baseline ? [runs.baseline, runs.ours] : [runs.ours];
  const times = Object.entries(peers).flatMap(([peer, name]) => {
    const run = runs[peer as keyof typeof peers];
    return run ? [`${name} ${timeOf(run)}`] : [];
  });
  const { toPeer, toAim, aim } = judge(measured);
  const misses = [...(toAim <= 1 ? [] : [Number.isNaN(toAim) ? 'not measured' : aim]), ...growthOf(measured, all)];
  const ratios = [runs.baseline?.code === 0 ? runs.ours.wall / runs.baseline.wall : 0, toPeer, toAim].map((ratio) =>
    ratio > 0 ? ratio.toFixed(2) : '',
  );
  const cells = Object.values(figures).map((figure) => builds.map(figure).join(' → '));
  return `| ${[`\`${nameOf(line)}\``, cluster, `${roundTrip} ms`, ...cells, times.join(', '), ...ratios, misses.join('; ')].join(' | ')} |\n`;
}

/** The ratios are NaN if a program failed or a stopped one leaves open whether the aim is met. */
function judge({ line: { atMost }, startUp, runs: { ours, tool, bare } }: Measured) {
  const peer = tool ?? bare;
  const wallOf = (run?: Cost) => (run?.code === 0 || run?.code === stopped ? run.wall : Number.NaN);
  const [wall, theirs] = [wallOf(ours), wallOf(peer)];
  const factor = atMost ?? (tool ? 0.5 : 2);
  const allowance = tool || atMost ? 0 : startUp;
  const toAim = wall / (allowance + factor * theirs);
  const aim = `${allowance > 0 ? 'start-up + ' : ''}${factor} × ${tool ? 'tool' : 'bare'}`;
  const isOpen = (toAim <= 1 ? ours : peer)?.code === stopped;
  return { toPeer: wall / theirs, toAim: isOpen ? Number.NaN : toAim, aim };
}

/** Work must grow with the job: `shop` is the same in every cluster, and one list can cover all virtual hosts. */
function growthOf({ line, roundTrip, runs: { ours } }: Measured, all: readonly Measured[]): string[] {
  const name = nameOf(line);
  const isSame = (other: Measured) => nameOf(other.line) === name && other.roundTrip === roundTrip;
  const small = all.find((other) => other.cluster.startsWith('small') && isSame(other))?.runs.ours;
  if (small === undefined) return [];
  // Twice as much leaves room for polls and failover.
  const hasGrown = (figure: 'requests' | 'bytes') => ours[figure] > 2 * small[figure];
  return [
    ...(/shop|--all-vhosts/.test(name) && hasGrown('requests') ? ['requests grow with the cluster'] : []),
    ...(/shop/.test(name) && hasGrown('bytes') ? ['bytes grow with the cluster'] : []),
  ];
}
