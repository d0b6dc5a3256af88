import type { Measure } from './measure.ts';
import type { Measured } from './side-by-side.ts';

interface Goal {
  /** The name of a row, and two of its candidates. */
  readonly row: string;
  readonly ours: string;
  readonly against: string;
  readonly time: Exclude<keyof Measure, 'peak'>;
  readonly atMost: number;
}

const users = '`list_users`';
const queues = '`list_queues name messages`, 10,000 queues';
const table = '100,000 queues as a table';

const goals: readonly Goal[] = [
  { row: users, ours: 'npm', against: 'rabbitmqctl', time: 'wall', atMost: 0.33 },
  { row: users, ours: 'standalone', against: 'rabbitmqctl', time: 'wall', atMost: 1 / 8 },
  { row: users, ours: 'standalone', against: 'rabbitmqadmin', time: 'wall', atMost: 4 },
  { row: queues, ours: 'standalone', against: 'rabbitmqctl', time: 'wall', atMost: 0.5 },
  { row: queues, ours: 'standalone', against: 'rabbitmqadmin', time: 'wall', atMost: 1 },
  { row: table, ours: 'terminal', against: 'pipe', time: 'processor', atMost: 3 },
  { row: '`rolling-restart`', ours: 'npm', against: 'bare steps', time: 'wall', atMost: 1.15 },
];

export const hasGoal = (name: string): boolean => goals.some(({ row }) => row === name);

/** A Markdown table of the speed goals with their measured ratios. */
export function tableOfGoals(measured: readonly Measured[]): string {
  const lines = goals.map((goal) => {
    const { row, ours, against, time, atMost } = goal;
    return `| ${row} | ${ours} against ${against}, ${time} time | ${atMost} × | ${outcomeOf(goal, measured)} |\n`;
  });
  return `**Goals**\n\n| command | comparison | at most | ratio | medians | |\n|---|---|---:|---:|---:|---|\n${lines.join('')}`;
}

function outcomeOf({ row, ours, against, time, atMost }: Goal, measured: readonly Measured[]): string {
  const medians = measured.find(({ name }) => name === row)?.medians;
  const [our, their] = [medians?.[ours]?.[time], medians?.[against]?.[time]];
  if (our === undefined || their === undefined) return '| | not measured';
  const ratio = our / their;
  return `${ratio.toPrecision(3)} × | ${our.toFixed(1)} / ${their.toFixed(1)} ms | ${ratio <= atMost ? 'met' : 'missed'}`;
}
