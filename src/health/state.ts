import { groupByMessage, type HealthFinding, joinNames, type Level, namesOf } from '../checks/finding.ts';
import { painter } from '../format/colours.ts';
import { clockTime, duration, localTime } from '../format/time-text.ts';
import { visible } from '../format/visible.ts';
import type { EventRecord, HealthRecord, WatchRecord } from '../watch/record.ts';
import { findingJson, type HealthReport, notCheckedJson, notCheckedNames } from './report.ts';
import { groupKey, subject, tones } from './report-text.ts';

/** The result of one check of `health --every`. It does not refer to earlier states, so they can be freed. */
export interface HealthState {
  readonly record: WatchRecord & { readonly health: HealthRecord };
  /** Undefined for the first check. */
  readonly previousLevel: Level | undefined;
  /** The findings on one line, with control characters escaped. */
  readonly summary: string;
  /** Identifies the set of problems. Empty if there are none. */
  readonly problems: string;
  /** When the cluster stopped being ok, in ms since 1970. */
  readonly problemsSince: number | undefined;
}

/** Combines a sample and a report, and compares them with the previous check. */
export function nextState(before: HealthState | undefined, sample: WatchRecord, report: HealthReport): HealthState {
  const { level, findings, notChecked } = report;
  const now = Date.parse(sample.time);
  const problems = [...new Set(findings.map(identity))].sort().join();
  const changed = problems !== (before?.problems ?? '');
  const since = before?.problemsSince;
  const recovery = since === undefined ? '' : `over after ${duration(Math.max(0, now - since) / 1000)}`;
  const summary = level === 'ok' ? recovery : summaryOf(report);
  const event: EventRecord = {
    time: sample.time,
    kind: `health_${level}`,
    node: null,
    message: `${level}: ${summary}`,
  };
  const health = { level, changed, findings: findings.map(findingJson), not_checked: notChecked.map(notCheckedJson) };
  return {
    record: { ...sample, events: changed ? [...sample.events, event] : sample.events, health },
    previousLevel: before?.record.health.level,
    summary,
    problems,
    problemsSince: level === 'ok' ? undefined : (since ?? now),
  };
}

/** Omits measured values, which differ in every check. Names count only for the queues that the user named. */
const identity = ({ check, level, node, objects = [] }: HealthFinding): string =>
  JSON.stringify([check, level, node, check === 'queues' || check === 'consumers' ? namesOf(objects).toSorted() : []]);

function summaryOf({ findings, run }: HealthReport): string {
  const parts = groupByMessage(findings, groupKey).map(
    ({ said, nodes }) => `${subject(said.check, nodes)}: ${said.problem}`,
  );
  const more = parts.length > 5 ? [`${parts.length - 5} more`] : [];
  const operation = run === undefined ? [] : [`${run.command} holds the cluster`];
  return visible([...parts.slice(0, 5), ...more, ...operation].join(' · '));
}

/** Formats a check as one line. A line with the date precedes it if the day has changed since `lastPrinted`. */
export function stateLines({ record, summary }: HealthState, lastPrinted: string | undefined, colour: boolean): string {
  const { time, health } = record;
  const paint = painter(colour);
  const day = (iso: string) => localTime(iso).slice(0, 10);
  const date = lastPrinted === undefined || day(lastPrinted) === day(time) ? '' : `${day(time)}\n`;
  const unchecked = joinNames(notCheckedNames(health.not_checked));
  const details = [summary, unchecked && paint(`not checked: ${unchecked}`, 'faint')].filter(Boolean).join(' · ');
  const gap = details === '' ? '' : ' '.repeat(10 - health.level.length);
  return `${date}${clockTime(time)} ${paint(health.level, tones[health.level])}${gap}${details}\n`;
}
