import { queueName } from '../checks/message-parts.js';
import { formatAge, formatAmount, formatRate } from './format-numbers.js';
import type { Line } from './layout.js';
import { fitColumns, rowLine, type ScreenColumn, sparkline, titleLine } from './layout.js';
import type { QueueRecord, QueueSort, WatchRecord } from './record.js';
import type { History } from './screen-state.js';

/** Returns a header and one row for each of the longest queues. */
export function queueLines(
  record: WatchRecord,
  history: History,
  columns: number,
): { title: (focused: boolean) => Line; rows: readonly Line[] } {
  const all = fitColumns(columnsOf(record, history, columns), columns, { least: 20, most: 80 });
  return {
    title: (focused) => titleLine(all, focused),
    rows: (record.queues?.longest ?? []).map((queue) => rowLine(all, queue)),
  };
}

function columnsOf(
  { queues, time }: WatchRecord,
  history: History,
  width: number,
): readonly ScreenColumn<QueueRecord>[] {
  const sorted = queues?.sorted_by ?? 'messages';
  const title = titleOf(queues, time);
  const trend = width >= 160 ? 40 : width >= 120 ? 24 : 12;
  const countColumn = (title: string, name: QueueSort, rank: number): ScreenColumn<QueueRecord> => ({
    ...{ title: `${title}${name === sorted ? '▾' : ''}`, width: 9, align: 'right', rank },
    show: (queue) => formatAmount(queue[name]),
  });
  return [
    { title, width: 0, rank: 99, show: ({ vhost, name }) => queueName(vhost, name) },
    ...(width >= 100 ? [{ title: 'type', width: 8, rank: 10, show: ({ type }: QueueRecord) => type ?? '–' }] : []),
    ...(width >= 140 ? [{ title: 'state', width: 8, rank: 5, show: ({ state }: QueueRecord) => state ?? '–' }] : []),
    countColumn('messages', 'messages', 90),
    countColumn('ready', 'ready', 50),
    countColumn('unacked', 'unacknowledged', 60),
    { title: 'cons.', width: 6, align: 'right', rank: 40, show: ({ consumers }) => formatAmount(consumers) },
    ...(width >= 100
      ? [
          {
            title: 'in/s',
            width: 6,
            align: 'right' as const,
            rank: 20,
            show: ({ publish }: QueueRecord) => formatRate(publish),
          },
          {
            title: 'out/s',
            width: 6,
            align: 'right' as const,
            rank: 20,
            show: ({ deliver }: QueueRecord) => formatRate(deliver),
          },
        ]
      : []),
    {
      title: 'trend',
      width: trend,
      rank: 30,
      show: (queue) => sparkline(history.lengthOf(queue), trend),
      tone: () => 'good',
    },
  ];
}

/** A long queue list is not fetched every interval, so the title shows its age when it is stale. */
function titleOf(queues: WatchRecord['queues'], now: string): string {
  if (queues === null) return 'longest queues';
  const ageMs = Date.parse(now) - Date.parse(queues.time);
  const count = formatAmount(queues.count);
  return ageMs < 10_000 ? `longest of ${count} queues` : `longest of ${count}, ${formatAge(ageMs)} ago`;
}
