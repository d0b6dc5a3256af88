import { runTitle } from '../../cluster/stored-runs/run-kind.ts';
import type { PartOf } from '../../cluster/stored-runs/run-options.ts';
import type { StateName } from '../../cluster/stored-runs/state-name.ts';
import type { Row } from '../../format/result.ts';
import { duration, localTime } from '../../format/time-text.ts';
import { visibleLines } from '../../format/visible.ts';
import type { Package } from '../../machines/packages/package-manager.ts';
import type { RecordedRun } from '../records/journal.ts';
import type { ApplicationRecord } from '../records/outages.ts';
import { type RunSession, sessionsOf } from '../records/sittings.ts';
import { stepTitle, type Way } from '../records/way.ts';
import { durationText } from './event-text.ts';
import { recordLines } from './outage-text.ts';
import { changesText, packageChanges, packagesText } from './words.ts';

/** `reason` is why a run is paused. `done` of `nodes` are at the target. `seconds` is the total of all sittings. */
export const historyColumns = [
  'run',
  'started',
  'kind',
  'cluster',
  'target',
  'outcome',
  'reason',
  'done',
  'nodes',
  'seconds',
] as const;

/** Returns one row per run, in input order. `unfinished` means killed or still running. */
export const historyRows = (runs: readonly RecordedRun[]): readonly Row[] => runs.map((run) => row(run, runs));

function row(recorded: RecordedRun, others: readonly RecordedRun[]): Row {
  const { run, plan, events } = recorded;
  const sessions = sessionsOf(recorded, others);
  const { kind, target } = plan.options;
  const last = sessions.at(-1)?.ended;
  const done = new Set(events.flatMap((event) => (event.event === 'node-done' ? [event.node] : [])));
  const seconds = totalSeconds(sessions);
  return [
    ...[run, events[0]?.time ?? '', kind, plan.cluster, target ?? ''],
    ...[last?.outcome ?? 'unfinished', last?.reason ?? ''],
    ...[done.size, plan.nodes.length, Math.round(seconds)],
  ];
}

/** The report of one run, by sitting and by node. */
export interface RunReport {
  readonly version: 1;
  readonly run: string;
  readonly title: string;
  readonly sittings: readonly RunSession[];
  readonly applications?: ApplicationRecord;
  /** The cluster-wide steps. */
  readonly cluster: readonly StateReport[];
  readonly nodes: readonly NodeReport[];
  /** Warnings and overridden blockers, as `TIME NODE: TEXT`. */
  readonly warnings: readonly string[];
  /** Notes and the findings of checks, in the same form. */
  readonly notes: readonly string[];
  /** The upgrade in several hops that started this run. */
  readonly partOf?: PartOf;
  /** The runs that this run started on this machine. */
  readonly parts?: readonly PartReport[];
}

interface PartReport {
  readonly run: string;
  readonly step: number;
  readonly title: string;
  readonly outcome: string;
  readonly seconds: number;
}

export interface NodeReport {
  readonly name: string;
  readonly done: boolean;
  readonly states: readonly StateReport[];
  readonly before?: readonly Package[];
  readonly after?: readonly Package[];
}

export interface StateReport {
  readonly state: StateName;
  readonly began: string;
  /** Undefined if the step never finished. */
  readonly seconds?: number;
  readonly waited?: number;
}

/** Builds a run's report from its journal. `others` are searched for its parts. */
export function runReport(
  recorded: RecordedRun,
  others: readonly RecordedRun[] = [],
  applications?: ApplicationRecord,
): RunReport {
  const { run, plan, events } = recorded;
  const states = statesOf(events);
  const nodes = plan.nodes.map(({ name }): NodeReport => {
    const packages = (when: 'before' | 'after') =>
      events.findLast((event) => event.event === 'packages' && event.node === name && event.when === when);
    const [before, after] = [packages('before'), packages('after')];
    return {
      name,
      done: events.some((event) => event.event === 'node-done' && event.node === name),
      states: states.get(name) ?? [],
      ...(before?.event === 'packages' && { before: before.packages }),
      ...(after?.event === 'packages' && { after: after.packages }),
    };
  });
  return {
    version: 1,
    run,
    title: runTitle({ ...plan.options, cluster: plan.cluster }),
    sittings: sessionsOf(recorded, others),
    ...(applications !== undefined && { applications }),
    cluster: states.get('') ?? [],
    nodes,
    warnings: warningsOf(events),
    notes: notesOf(events),
    ...(plan.options.partOf !== undefined && { partOf: plan.options.partOf }),
    ...(plan.way !== undefined && { parts: partsOf(run, plan.way, others) }),
  };
}

const partsOf = (whole: string, { steps }: Way, runs: readonly RecordedRun[]): readonly PartReport[] =>
  runs.flatMap((recorded) => {
    const { run, plan } = recorded;
    const { partOf } = plan.options;
    const step = partOf?.run === whole ? steps[partOf.step - 1] : undefined;
    if (partOf === undefined || step === undefined) return [];
    const sessions = sessionsOf(recorded);
    const outcome = sessions.at(-1)?.ended?.outcome ?? 'unfinished';
    return [{ run, step: partOf.step, title: stepTitle(step), outcome, seconds: totalSeconds(sessions) }];
  });

const totalSeconds = (sessions: readonly RunSession[]): number =>
  sessions.reduce((sum, { seconds }) => sum + seconds, 0);

/** Returns the report as text. */
export function runReportText(report: RunReport): string {
  const ended = report.sittings.at(-1)?.ended;
  const applications = recordLines(report.applications);
  const paragraphs = [
    [
      `${report.title}, run ${report.run}${report.partOf ? `, step ${report.partOf.step} of run ${report.partOf.run}` : ''}`,
      ...report.sittings.map(sessionText),
      ...(ended?.total === undefined ? [] : [`  ${durationText(ended)}`]),
    ],
    ...(applications.length > 0 ? [applications] : []),
    ...(ended?.hint !== undefined && ended.outcome !== 'paused' ? [[visibleLines(ended.hint)]] : []),
    ...(report.parts?.length ? [['its runs on this machine', ...report.parts.map(partText)]] : []),
    ...report.nodes.map(nodeText),
    ...(report.cluster.length > 0 ? [['cluster-wide steps', ...report.cluster.map(stateText)]] : []),
    ...(report.warnings.length > 0 ? [['warnings', ...report.warnings.map((text) => `  ${text}`)]] : []),
    ...(report.notes.length > 0 ? [['notes and checks', ...report.notes.map(noteText)]] : []),
  ];
  return paragraphs.map((lines) => lines.join('\n')).join('\n\n');
}

/** Returns the steps actually performed, by node and in order. Cluster-wide steps are under the empty name. */
function statesOf(events: RecordedRun['events']): ReadonlyMap<string, readonly StateReport[]> {
  const states = new Map<string, StateReport[]>();
  for (const event of events) {
    if (event.event !== 'state' && event.event !== 'state-done') continue;
    const { state, time } = event;
    const list = states.getOrInsert(event.node ?? '', []);
    if (event.event === 'state') list.push({ state, began: time });
    else if (!event.already) {
      const { seconds, waited } = event;
      const began = list.at(-1)?.state === state ? (list.pop()?.began ?? time) : time;
      list.push({ state, began, seconds, waited });
    }
  }
  return states;
}

const warningsOf = (events: RecordedRun['events']): readonly string[] =>
  events.flatMap((event) => {
    if (event.event === 'override') return [`${localTime(event.time)}: ${event.message}`];
    if (event.event !== 'warning') return [];
    return [`${localTime(event.time)}${event.node === undefined ? '' : ` ${event.node}`}: ${event.message}`];
  });

/** Omits the checks that passed before the start. */
function notesOf(events: RecordedRun['events']): readonly string[] {
  const start = events.findIndex(({ event }) => event === 'started');
  return events.flatMap((event, at) => {
    if (event.event !== 'note' && event.event !== 'verdict') return [];
    const place = `${localTime(event.time)}${event.node === undefined ? '' : ` ${event.node}`}`;
    if (event.event === 'note') return [`${place}: ${event.message}`];
    return event.level === 'ok' && at < start ? [] : [`${place}: ${event.level}: ${event.check}: ${event.message}`];
  });
}

/** A note may quote the output of a hook. */
const noteText = (note: string): string => `  ${visibleLines(note.trimEnd()).replaceAll('\n', '\n    ')}`;

function sessionText({ started, ended, seconds }: RunSession): string {
  const outcome =
    ended === undefined ? 'no end was recorded' : [ended.outcome, ended.reason].filter(Boolean).join(', ');
  return `  ${localTime(started)}  ${outcome}, ${duration(seconds)}${ended === undefined ? '' : `: ${ended.message.replaceAll('\n', '\n  ')}`}`;
}

const partText = ({ run, step, title, outcome, seconds }: PartReport): string =>
  `  ${run}  step ${step}, ${title}: ${outcome}, ${duration(seconds)}`;

function nodeText({ name, done, states, before, after }: NodeReport): readonly string[] {
  if (states.length === 0) return [`${name}  ${done ? 'already done' : 'untouched'}`];
  return [
    `${name}  ${done ? 'done' : 'not done'}`,
    ...states.map(stateText),
    ...(before === undefined ? [] : [`  packages before: ${packagesText(before)}`]),
    ...(before === undefined || after === undefined
      ? []
      : [`  packages: ${changesText(packageChanges(before, after))}`]),
  ];
}

function stateText({ state, began, seconds }: StateReport): string {
  return `  ${localTime(began)}  ${state.padEnd(13)}  ${seconds === undefined ? 'no end was recorded' : duration(seconds)}`;
}
