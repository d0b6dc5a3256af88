import { shorten } from '../format/display-width.js';
import { clockTime } from '../format/time-text.js';
import { formatAmount, formatRate } from './format-numbers.js';
import { cell, clipLine, justifyLine, type Line, segment, sparkline } from './layout.js';
import type { RateName, TotalsRecord, WatchRecord } from './record.js';
import type { ScreenState } from './screen-state.js';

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

function clusterSummary({ nodes, answered_by, alarms, problem, time, statistics_time }: WatchRecord): Line {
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
  ];
}

/** Warns about missing or stale statistics, which are delayed while a node goes down. */
function staleness(time: string, statistics: string | null): Line {
  if (statistics === null) return [segment(', no statistics', 'warn')];
  const seconds = Math.round((Date.parse(time) - Date.parse(statistics)) / 1000);
  return seconds < 10 ? [] : [segment(`, statistics ${seconds} s old`, 'warn')];
}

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
