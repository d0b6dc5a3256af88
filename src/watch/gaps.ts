import type { ClusterNode } from '../api/nodes.ts';
import { hiddenVhostsReason, statisticsOff } from '../checks/facts/missing-data.ts';
import { joinNames } from '../checks/finding.ts';
import type { GapRecord } from './record.ts';
import type { Statistics } from './requests.ts';

/** Lists what a sample lacks of the nodes' figures. `rows` are the members with their statistics. */
export function statisticsGaps(statistics: Statistics | undefined, rows: readonly ClusterNode[]): readonly GapRecord[] {
  if (statistics === undefined) return gaps('no node has sent statistics', 'statistics', 'alarms', 'partitions');
  const namesOf = (some: readonly ClusterNode[]) => joinNames(some.map(({ name }) => String(name)));
  const silent = rows.filter(({ running, partitions }) => running && partitions === undefined);
  const down = rows.filter(({ running }) => running === false);
  const reason = statistics.areOff ? statisticsOff : `no statistics of ${namesOf(silent) || 'a node'}`;
  return [
    ...(silent.length > 0 ? gaps(reason, 'statistics', 'partitions') : []),
    ...(statistics.alarms === undefined ? gaps(reason, 'alarms') : []),
    ...(down.length > 0 && !statistics.areOff
      ? gaps(`queues that are down with ${namesOf(down)} are not counted`, 'totals')
      : []),
  ];
}

/** Lists what the queue list lacks. `failure` is the error of its last request. */
export const queueGaps = (hidden: readonly string[] | undefined, failure: string | undefined): readonly GapRecord[] => [
  ...(hidden?.length ? gaps(hiddenVhostsReason(hidden), 'queues') : []),
  ...(failure === undefined ? [] : gaps(failure, 'queues')),
];

const gaps = (reason: string, ...subjects: readonly GapRecord['subject'][]): readonly GapRecord[] =>
  subjects.map((subject) => ({ subject, reason }));

/** Returns one text for each reason: `statistics, partitions: the management statistics are off`. */
export const gapTexts = (all: readonly GapRecord[]): readonly string[] =>
  [...new Set(all.map(({ reason }) => reason))].map(
    (reason) => `${all.flatMap((gap) => (gap.reason === reason ? gap.subject : [])).join(', ')}: ${reason}`,
  );
