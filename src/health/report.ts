import { type AnsweringNode, noView } from '../checks/facts/snapshot.ts';
import {
  type CheckName,
  checkNames,
  type HealthFinding,
  type HealthNote,
  type Level,
  type NotChecked,
  namesOf,
  type Outcome,
  worstOf,
} from '../checks/finding.ts';
import { noteNames } from '../checks/topology/policy-ties.ts';
import type { health } from '../output/answers/reports.ts';
import { asReport, type Report } from '../output/report.ts';
import { hideInReport } from '../text/hide-secrets.ts';
import { unreportedFeatures } from '../versions/version-requirements.ts';
import type { RunUnderWay } from './current-run.ts';
import { tripJson } from './probe/results.ts';
import type { Trip } from './probe/round-trip.ts';

/** The result of `health`. The JSON output has the same fields in snake_case. */
export interface HealthReport {
  readonly cluster: string;
  readonly level: Level;
  readonly nodes: readonly NodeHealth[];
  readonly totals: Totals;
  /** The run that currently holds the cluster. */
  readonly run: RunUnderWay | undefined;
  /** The worst first. */
  readonly findings: readonly HealthFinding[];
  /** Checks that found nothing, and were made on every node. */
  readonly passed: readonly CheckName[];
  readonly notChecked: readonly NotChecked[];
  /** Undefined if there are none, and the policies were not compared. */
  readonly notes?: readonly HealthNote[] | undefined;
  /** Only with --probe. */
  readonly probe?: readonly Trip[];
}

export interface NodeHealth {
  readonly name: string;
  /** True if the node or any peer reports it as running. */
  readonly running: boolean;
  /** True if the node returned its own view. */
  readonly answers: boolean;
  readonly version: string | undefined;
  readonly erlang: string | undefined;
  /** Bytes. */
  readonly memory: { readonly used: number | undefined; readonly limit: number | undefined };
  readonly disk: { readonly free: number | undefined; readonly limit: number | undefined };
  readonly fileDescriptors: { readonly used: number | undefined; readonly limit: number | undefined };
}

/** Cluster-wide totals; undefined if no node reports them. */
export interface Totals {
  readonly messages: number | undefined;
  readonly unacknowledged: number | undefined;
  readonly queues: number | undefined;
  readonly connections: number | undefined;
  readonly channels: number | undefined;
}

/** Assembles the report. `skipped` checks appear neither as passed nor as findings. */
export function healthReport({
  cluster,
  nodes,
  first,
  outcome: { found, notChecked, notes: allNotes = [] },
  skipped,
  run,
}: {
  readonly cluster: string;
  readonly nodes: readonly NodeHealth[];
  readonly first: AnsweringNode | undefined;
  readonly outcome: Outcome;
  readonly skipped: readonly string[];
  readonly run: RunUnderWay | undefined;
}): HealthReport {
  const counts = ({ check }: { readonly check: string }) => !skipped.includes(check);
  const rank = { critical: 0, warning: 1 } as const;
  const findings = hideInReport(found.filter(counts)).toSorted((a, b) => rank[a.level] - rank[b.level]);
  const left = hideInReport(notChecked.filter(counts));
  const notes = hideInReport(allNotes.filter(counts));
  // An alarm stands in for the finding of the check that it names.
  const alarmed = found.flatMap(({ check, objects = [] }) => (check === 'alarms' ? namesOf(objects) : []));
  const known = new Set([...[...findings, ...left, ...notes].map(({ check }) => check), ...alarmed]);
  const rest = checkNames.filter((check) => !known.has(check) && !skipped.includes(check));
  const lacksQueues = found.some(({ check, objects }) => check === 'leaders' && objects !== undefined);
  return {
    cluster,
    level: worstOf(findings),
    nodes,
    totals: totalsOf(first, lacksQueues),
    findings,
    run,
    notes: notes.length === 0 ? undefined : notes,
    passed: first === undefined ? [] : rest,
    notChecked: first === undefined ? [...rest.map((check) => ({ check, reason: noView })), ...left] : left,
  };
}

/** The server's sums count a queue that is down as empty. */
function totalsOf(first: AnsweringNode | undefined, lacksQueues: boolean): Totals {
  const queued = lacksQueues ? undefined : first?.overview.queue_totals;
  const objects = first?.overview.object_totals;
  return {
    messages: queued?.messages,
    unacknowledged: queued?.messages_unacknowledged,
    queues: objects?.queues,
    connections: objects?.connections,
    channels: objects?.channels,
  };
}

/** Names each check once that could not run, or not everywhere. */
export const notCheckedNames = (notChecked: readonly { readonly check: string }[]): readonly string[] =>
  [...checkNames, 'probe'].filter((name) => notChecked.some(({ check }) => check === name));

/** Builds the JSON report (`version` 1). Unknown values are null. */
export function reportJson(report: HealthReport): Report<typeof health> {
  const { cluster, level, nodes, totals, run, findings, passed, notChecked } = report;
  return asReport({
    version: 1,
    cluster,
    level,
    run: run === undefined ? null : { ...run, node: run.node ?? null, state: run.state ?? null },
    nodes: nodes.map(nodeJson),
    totals: withNulls(totals),
    findings: findings.map(findingJson),
    passed,
    not_checked: notChecked.map(notCheckedJson),
    undetectable_features: undetectableFeatures(report),
    notes: report.notes?.map(noteJson) ?? null,
    ...(report.probe && { probe: report.probe.map(tripJson) }),
  });
}

export const findingJson = ({ check, level, node, problem, advice, cause, value, objects }: HealthFinding) => ({
  check,
  level,
  node: node ?? null,
  message: problem,
  advice,
  ...(cause !== undefined && { cause }),
  ...(value !== undefined && { value }),
  ...(objects !== undefined && { names: namesOf(objects) }),
});

export const noteJson = ({ check, problem: message, advice, objects }: HealthNote) =>
  objects === undefined ? { check, message, advice, names: [] } : { check, names: noteNames(objects), message, advice };

export const notCheckedJson = ({ check, node, reason }: NotChecked) => ({ check, node: node ?? null, reason });

/** The deprecated features that clients may use although the check `deprecated-features` did not find them. */
export function undetectableFeatures({ nodes, passed, findings }: HealthReport): readonly string[] {
  const found = findings
    .filter(({ check }) => check === 'deprecated-features')
    .flatMap(({ objects = [] }) => namesOf(objects));
  if (found.length === 0 && !passed.includes('deprecated-features')) return [];
  const features = nodes.flatMap(({ version }) => (version === undefined ? [] : unreportedFeatures(version)));
  return [...new Set(features)].filter((name) => !found.includes(name));
}

const withNulls = <T extends object>(all: T) =>
  Object.fromEntries(Object.entries(all).map(([key, value]) => [key, value ?? null])) as {
    [Key in keyof T]: T[Key] | null;
  };

function nodeJson({ name, running, answers, version, erlang, memory, disk, fileDescriptors }: NodeHealth) {
  return {
    name,
    running,
    answers,
    version: version ?? null,
    erlang: erlang ?? null,
    memory: withNulls(memory),
    disk: withNulls(disk),
    file_descriptors: withNulls(fileDescriptors),
  };
}
