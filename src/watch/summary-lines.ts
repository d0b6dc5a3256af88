import { shorten } from '../format/prose.ts';
import { clockTime } from '../format/time-text.ts';
import { alarmLabel } from './events.ts';
import { formatAge, formatAmount, formatBytes, formatPercent, formatRate, percentUsed } from './format-numbers.ts';
import { gapTexts } from './gaps.ts';
import {
  cell,
  clipLine,
  fitColumns,
  justifyLine,
  type Line,
  rowLines,
  type ScreenColumn,
  segment,
  sparkline,
  type Tone,
  titleLine,
} from './layout.ts';
import type { NodeRecord, RateName, TotalsRecord, WatchRecord } from './record.ts';
import type { History, ScreenState } from './screen-state.ts';

/** Renders the header: cluster, status, answering node and time. */
export function headLine({ record, now, view, replay }: ScreenState, columns: number): Line {
  if (record === undefined) return clipLine([segment('loading …', 'title')], columns);
  // On a narrow screen, the state matters more than the name.
  const name = shorten(record.cluster, Math.max(3, columns - 26));
  const left = [segment(name, 'title'), segment('  '), ...healthSummary(record), ...clusterSummary(record)];
  const isStale = replay === undefined && now - Date.parse(record.time) > Math.max(3000, record.interval * 3000);
  const pace =
    replay === undefined ? `every ${record.interval} s` : `replay ×${replay.speed}${replay.ended ? ', ended' : ''}`;
  const right = [
    ...(view.paused ? [segment('paused', 'warn'), segment(' · ', 'faint')] : []),
    segment(record.answered_by === null ? '' : `${record.answered_by} · `, 'faint'),
    segment(clockTime(record.time), isStale ? 'warn' : 'plain'),
    segment(` · ${pace}`, 'faint'),
  ];
  return justifyLine(left, right, columns);
}

function healthSummary({ health }: WatchRecord): Line {
  const tones = { ok: 'good', warning: 'warn', critical: 'bad' } as const;
  return health === undefined ? [] : [segment(`${health.level}, `, tones[health.level])];
}

function clusterSummary({ nodes, answered_by, alarms, problem, time, statistics_time, gaps }: WatchRecord): Line {
  if (answered_by === null) return [segment(`no node answers: ${problem ?? ''}`, 'bad')];
  const running = nodes.filter((node) => node.running === true).length;
  const partitioned = nodes.filter(({ partitions }) => partitions.length > 0).length;
  const silent = nodes.filter(({ running: runs, http }) => runs === true && http?.answers === false).length;
  return [
    segment(
      `${running} of ${nodes.length} node${nodes.length === 1 ? '' : 's'} up`,
      running < nodes.length ? 'bad' : 'good',
    ),
    ...(alarms.length > 0 ? [segment(`, ${alarms.length} alarm${alarms.length === 1 ? '' : 's'}`, 'bad')] : []),
    ...(partitioned > 0 ? [segment(', partitioned', 'bad')] : []),
    ...staleness(time, statistics_time),
    ...(silent > 0 ? [segment(`, ${silent} silent`, 'warn')] : []),
    ...(gaps && statistics_time !== null ? [segment(', incomplete', 'warn')] : []),
  ];
}

/** Warns about missing or stale statistics, which are delayed while a node goes down. */
function staleness(time: string, statistics: string | null): Line {
  if (statistics === null) return [segment(', no statistics', 'warn')];
  const seconds = Math.round((Date.parse(time) - Date.parse(statistics)) / 1000);
  return seconds < 10 ? [] : [segment(`, statistics ${seconds} s old`, 'warn')];
}

/** Renders one line for each reason why the record lacks data. */
export const gapLines = ({ record }: ScreenState): readonly Line[] =>
  record?.gaps && record.answered_by !== null
    ? gapTexts(record.gaps).map((text) => [segment(`incomplete ${text}`, 'warn')])
    : [];

/** Renders rates and queue lengths with sparklines of the last minutes, two per line if they fit. */
export function gaugeLines({ record, history }: ScreenState, columns: number): readonly Line[] {
  const half = columns >= 70 ? Math.floor((columns - 2) / 2) : columns;
  const gauge = ({ label, name, kind }: Gauge): Line => {
    const value = kind === 'rate' ? record?.rates[name as RateName] : record?.totals[name as keyof TotalsRecord];
    const text = kind === 'rate' ? `${formatRate(value)}/s` : formatAmount(value);
    const bars = sparkline(history.series(name), Math.max(0, half - 25));
    return [
      cell(label, 14),
      cell(text, 9, 'title', 'right'),
      segment('  '),
      cell(bars, Math.max(0, half - 25), 'good'),
    ];
  };
  const gap = [segment('  ')];
  return gauges.flatMap(([one, other]) =>
    half === columns ? [gauge(one), gauge(other)] : [[...gauge(one), ...gap, ...gauge(other)]],
  );
}

interface Gauge {
  readonly label: string;
  readonly name: RateName | keyof TotalsRecord;
  readonly kind: 'rate' | 'total';
}

const gauges: readonly (readonly [Gauge, Gauge])[] = [
  [
    { label: 'published', name: 'publish', kind: 'rate' },
    { label: 'messages', name: 'messages', kind: 'total' },
  ],
  [
    { label: 'delivered', name: 'deliver', kind: 'rate' },
    { label: 'unacknowledged', name: 'unacknowledged', kind: 'total' },
  ],
  [
    { label: 'acknowledged', name: 'acknowledge', kind: 'rate' },
    { label: 'new conn.', name: 'connections_opened', kind: 'rate' },
  ],
];

/** Renders the totals and rates that have no sparkline. */
export function totalsLine({ record }: ScreenState, columns: number): Line {
  if (record === undefined) return [];
  const { totals, rates } = record;
  const words = [
    `queues ${formatAmount(totals.queues)}`,
    ...[`connections ${formatAmount(totals.connections)}`, `channels ${formatAmount(totals.channels)}`],
    ...[`consumers ${formatAmount(totals.consumers)}`, `redelivered ${formatRate(rates.redeliver)}/s`],
    ...[`unroutable ${formatRate(rates.unroutable)}/s`, `confirmed ${formatRate(rates.confirm)}/s`],
  ];
  return clipLine([segment(words.join(' · '), 'faint')], columns);
}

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
    rows: rowLines(
      all,
      record.nodes.toSorted((a, b) => rank(a, record) - rank(b, record)),
    ),
  };
}

/** Returns a short state label and its severity. */
function stateOf(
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
