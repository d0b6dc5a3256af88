import { queueName } from '../checks/finding.ts';
import { type ClientList, clientColumns, clientMatches } from './clients.ts';
import { formatAge, formatAmount, formatRate } from './format-numbers.ts';
import { fitColumns, type Line, rowLines, type ScreenColumn, sparkline, titleLine } from './layout.ts';
import { hasGap, type QueueRecord, type QueueSort, type WatchRecord } from './record.ts';
import { pageSize } from './requests.ts';
import { containsText, type History, type ScreenState, type Subject } from './screen-state.ts';

/** The columns of the queue list for a screen of this width. `title` heads the first one. */
function queueColumns(
  title: string,
  sorted: QueueSort,
  history: History,
  width: number,
): readonly ScreenColumn<QueueRecord>[] {
  const trend = width >= 160 ? 40 : width >= 120 ? 24 : 12;
  const countColumn = (title: string, name: QueueSort, rank: number): ScreenColumn<QueueRecord> => ({
    title: `${title}${name === sorted ? '▾' : ''}`,
    width: 9,
    align: 'right',
    rank: name === sorted ? 95 : rank,
    show: (queue) => (queue[name] === null ? 'unknown' : formatAmount(queue[name])),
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

export interface ListLines {
  title(focused: boolean): Line;
  readonly rows: readonly Line[];
  /** The object of each row. */
  readonly subjects: readonly Subject[];
  /** Says why there are no rows. */
  readonly placeholder: string;
}

/** Renders the list in the middle of the screen: queues, connections or channels, after the filter. */
export function mainList(state: ScreenState, width: number): ListLines {
  const { list, draft } = state.view;
  const lines = list === 'queues' ? queueList(state, width) : clientList(state, list, width);
  // While the user types, only the rows that are already here are searched.
  return draft && state.replay === undefined ? { ...lines, placeholder: `Enter searches all ${list}` } : lines;
}

function queueList(state: ScreenState, width: number): ListLines {
  const { record, listed, history, view } = state;
  const known = listed === undefined ? record?.queues?.longest : listed.queues;
  const queues = (known ?? []).filter(({ name }) => containsText(name, view.draft ?? view.filter));
  const columns = queueColumns(
    queuesTitle(state),
    state.sort ?? record?.queues?.sorted_by ?? 'messages',
    history,
    width,
  );
  return {
    ...table(columns, queues, width, 20),
    subjects: queues.map(({ vhost, name }) => ({ kind: 'queue', vhost, name })),
    placeholder: (view.draft ?? view.filter) === '' ? noLongQueues(record) : noMatches(state, 'queue'),
  };
}

function clientList(state: ScreenState, list: ClientList, width: number): ListLines {
  const { listed, view } = state;
  const kind = list === 'connections' ? 'connection' : 'channel';
  const clients = (listed?.clients ?? []).filter((client) => clientMatches(client, view.draft ?? view.filter));
  return {
    ...table(clientColumns(list, listedTitle(state)), clients, width, 26),
    subjects: clients.map(({ vhost, name }) => ({ kind, vhost: String(vhost), name: String(name) })),
    placeholder: noMatches(state, kind),
  };
}

function table<Row>(all: readonly ScreenColumn<Row>[], rows: readonly Row[], width: number, nameWidth: number) {
  const columns = fitColumns(all, width, { least: Math.max(8, Math.min(nameWidth, width - 11)), most: 80 });
  return { title: (focused: boolean) => titleLine(columns, focused), rows: rowLines(columns, rows) };
}

function queuesTitle(state: ScreenState): string {
  const queues = state.record?.queues;
  if (state.listed !== undefined) return listedTitle(state);
  if (!queues) return 'longest queues';
  return `longest of ${formatAmount(queues.count)}${ageNote(queues.time, state) || ' queues'}`;
}

function listedTitle(state: ScreenState): string {
  const { listed, view } = state;
  if (listed?.count === undefined) return view.list;
  const shown = (listed.queues ?? listed.clients ?? []).length;
  const count = `${shown < listed.count ? `${shown} of ` : ''}${formatAmount(listed.count)}`;
  return `${view.list}: ${count}${ageNote(listed.time, state)}`;
}

/** Slow requests are not repeated every interval, so titles show the age of stale data. */
export function ageNote(time: string, { record }: ScreenState): string {
  const ageMs = Date.parse(record?.time ?? time) - Date.parse(time);
  return ageMs < 10_000 ? '' : `, ${formatAge(ageMs)} ago`;
}

/** A record omits the queues that have 0 in the sorted column. */
function noLongQueues(record: WatchRecord | undefined): string {
  if (record?.answered_by === null) return 'no node answers';
  if (record && hasGap(record, 'queues')) return record.queues ? 'no visible queue reports messages' : 'unknown';
  if (!record?.queues) return 'loading …';
  if (record.queues.count === 0) return 'no queues';
  if (record.totals.messages === null && !hasGap(record, 'statistics')) return 'the server reports no message counts';
  // The server sorts an unknown count like 0, so such queues may be beyond the first page.
  if (record.gaps !== undefined && record.queues.count > pageSize) return 'no queue reports messages';
  const sort = record.queues.sorted_by;
  return sort === 'messages' ? 'all queues are empty' : `no queue has ${sort} messages`;
}

function noMatches({ listed, replay, view }: ScreenState, kind: Subject['kind']): string {
  const filter = view.draft ?? view.filter;
  if (replay !== undefined)
    return kind === 'queue' ? `no recorded queue matches "${filter}"` : `recordings do not list ${kind}s`;
  if (listed === undefined) return 'loading …';
  return listed.problem ?? (view.filter === '' ? `no ${kind}s` : `no ${kind} matches "${view.filter}"`);
}
