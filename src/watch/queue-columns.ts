import { queueName } from '../checks/message-parts.js';
import { formatAmount, formatRate } from './format-numbers.js';
import { type ScreenColumn, sparkline } from './layout.js';
import type { QueueSort } from './record.js';
import type { ListedQueue } from './requests.js';
import type { History } from './screen-state.js';

/** The columns of the queue list for a screen of this width. `title` heads the first one. */
export function queueColumns(
  title: string,
  sorted: QueueSort,
  history: History,
  width: number,
): readonly ScreenColumn<ListedQueue>[] {
  const trend = width >= 160 ? 40 : width >= 120 ? 24 : 12;
  const countColumn = (title: string, name: QueueSort, rank: number): ScreenColumn<ListedQueue> => ({
    ...{ title: `${title}${name === sorted ? '▾' : ''}`, width: 9, align: 'right', rank: name === sorted ? 95 : rank },
    show: (queue) => formatAmount(queue.uncounted ? null : queue[name]),
  });
  return [
    { title, width: 0, rank: 99, show: ({ vhost, name }) => queueName(vhost, name) },
    ...(width >= 100 ? [{ title: 'type', width: 8, rank: 10, show: ({ type }: ListedQueue) => type ?? '–' }] : []),
    ...(width >= 140 ? [{ title: 'state', width: 8, rank: 5, show: ({ state }: ListedQueue) => state ?? '–' }] : []),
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
            show: ({ publish }: ListedQueue) => formatRate(publish),
          },
          {
            title: 'out/s',
            width: 6,
            align: 'right' as const,
            rank: 20,
            show: ({ deliver }: ListedQueue) => formatRate(deliver),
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
