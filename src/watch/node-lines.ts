import { alarmLabel } from './events.js';
import { formatAge, formatAmount, formatBytes, formatPercent, formatRate, percentUsed } from './format-numbers.js';
import type { Line, Tone } from './layout.js';
import { fitColumns, rowLine, type ScreenColumn, sparkline, titleLine } from './layout.js';
import type { NodeRecord, WatchRecord } from './record.js';
import type { History } from './screen-state.js';

/** Returns a header and one row per node. Unhealthy nodes come first, in case not all rows fit. */
export function nodeLines(
  record: WatchRecord,
  history: History,
  columns: number,
): { title: (focused: boolean) => Line; rows: readonly Line[] } {
  // The name shrinks before the state is dropped.
  const least = Math.max(3, Math.min(16, columns - stateWidth(columns) - 2));
  const all = fitColumns(columnsOf(record, history, columns), columns, { least, most: 40 });
  return {
    title: (focused) => titleLine(all, focused),
    rows: record.nodes.toSorted((a, b) => rank(a, record) - rank(b, record)).map((node) => rowLine(all, node)),
  };
}

/** Returns a short state label and its severity. */
export function stateOf(
  node: NodeRecord,
  { answered_by, alarms }: Pick<WatchRecord, 'answered_by' | 'alarms'>,
): { text: string; tone: Tone } {
  const nodeAlarms = alarms.filter((alarm) => alarm.node === node.name).map(alarmLabel);
  if (node.running === false) return { text: 'down', tone: 'bad' };
  if (node.running === null)
    return answered_by === null
      ? { text: node.http?.problem ?? 'loading …', tone: 'bad' }
      : { text: 'non-member', tone: 'warn' };
  if (node.partitions.length > 0) return { text: 'partitioned', tone: 'bad' };
  if (nodeAlarms.length > 0) return { text: `alarm: ${nodeAlarms.join(', ')}`, tone: 'bad' };
  if (node.drained === true) return { text: 'drained', tone: 'warn' };
  if (node.http?.answers === false) return { text: `silent: ${node.http.problem ?? ''}`, tone: 'warn' };
  return { text: 'running', tone: 'good' };
}

const rank = (node: NodeRecord, record: WatchRecord): number =>
  ['bad', 'warn', 'good'].indexOf(stateOf(node, record).tone);

const stateWidth = (width: number): number => (width >= 120 ? 20 : width >= 24 ? 11 : 7);

function columnsOf(record: WatchRecord, history: History, width: number): readonly ScreenColumn<NodeRecord>[] {
  const state = (node: NodeRecord) => stateOf(node, record);
  const wide = width >= 120;
  return [
    { title: 'node', width: 0, rank: 99, show: ({ name }) => (width < 29 ? name.replace(/^rabbit@/, '') : name) },
    {
      title: 'state',
      width: stateWidth(width),
      rank: 90,
      show: (node) => state(node).text,
      tone: (node) => state(node).tone,
    },
    {
      title: 'memory',
      width: 6,
      align: 'right',
      rank: 80,
      show: ({ memory }) => formatPercent(percentUsed(memory)),
      tone: ({ memory }) => usageTone(percentUsed(memory)),
    },
    ...(wide
      ? [
          {
            title: '',
            width: 20,
            rank: 10,
            show: ({ name }: NodeRecord) => sparkline(history.memoryOf(name), 20, 100),
            tone: (): Tone => 'good',
          },
        ]
      : []),
    {
      title: 'disk free',
      width: 9,
      align: 'right',
      rank: 70,
      show: ({ disk }) => formatBytes(disk.free),
      tone: ({ disk }) => diskTone(disk),
    },
    {
      title: 'fds',
      width: 5,
      align: 'right',
      rank: 40,
      show: ({ file_descriptors: fds }) => formatPercent(percentUsed(fds)),
      tone: ({ file_descriptors: fds }) => usageTone(percentUsed(fds)),
    },
    { title: 'run q', width: 5, align: 'right', rank: 20, show: ({ run_queue }) => formatAmount(run_queue) },
    { title: 'conn/s', width: 6, align: 'right', rank: 50, show: (node) => formatRate(node.connections_opened) },
    ...(wide
      ? [
          {
            title: 'chan/s',
            width: 6,
            align: 'right' as const,
            rank: 15,
            show: (node: NodeRecord) => formatRate(node.channels_opened),
          },
        ]
      : []),
    {
      title: 'http',
      width: 7,
      align: 'right',
      rank: 60,
      show: httpText,
      tone: ({ http }) => (http?.answers === false ? 'warn' : 'plain'),
    },
    { title: 'up', width: 4, align: 'right', rank: 30, show: ({ uptime }) => formatAge(uptime) },
    ...(wide ? [{ title: 'version', width: 12, rank: 12, show: ({ version }: NodeRecord) => version ?? '–' }] : []),
  ];
}

const httpText = ({ http }: NodeRecord): string =>
  http === null ? '…' : http.answers ? `${formatAmount(http.milliseconds)} ms` : 'none';

const usageTone = (share: number | null): Tone =>
  share === null || share < 80 ? 'plain' : share < 95 ? 'warn' : 'bad';

/** Returns the tone for free disk space as it nears the limit that blocks publishers. */
const diskTone = ({ free, limit }: NodeRecord['disk']): Tone =>
  free === null || limit === null || free > limit * 2 ? 'plain' : free > limit ? 'warn' : 'bad';
