import { commandToType } from '../advice.js';
import type { ManagementApi } from '../api/management-api.js';
import { getGlobalParameter } from '../api/parameters.js';
import {
  type CheckName,
  checkNames,
  type HealthFinding,
  type Level,
  type NotChecked,
  type Outcome,
  worstOf,
} from '../checks/finding.js';
import { type AnsweringNode, answering, membersOf, type NodeAnswers } from '../checks/snapshot.js';
import { unreportedFeatures } from '../checks/tables/version-requirements.js';
import {
  heartbeatIntervalMs,
  isDeadHere,
  type LockRecord,
  lockParameter,
  lockRecordOf,
  mayStartDuringRun,
  thisOwner,
} from '../cluster/runs/lock-record.js';
import { commandOf, type RunKind } from '../cluster/runs/run-kind.js';
import { CliError, Interrupted, NotPermitted } from '../errors.js';
import { hideInReport } from '../hide-secrets.js';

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
  outcome: { found, notChecked },
  skipped,
  run,
}: {
  readonly cluster: string;
  readonly nodes: readonly NodeHealth[];
  readonly first: AnsweringNode | undefined;
  readonly outcome: Outcome;
  readonly skipped: readonly string[];
  readonly run: CurrentRun;
}): HealthReport {
  const counts = ({ check }: { readonly check: string }) => !skipped.includes(check);
  const rank = { critical: 0, warning: 1 } as const;
  const findings = hideInReport(found.filter(counts)).toSorted((a, b) => rank[a.level] - rank[b.level]);
  const left = hideInReport(notChecked.filter(counts));
  const known = new Set([...findings, ...left].map(({ check }) => check));
  return {
    ...{ cluster, level: worstOf(findings), nodes, totals: totalsOf(first), findings, notChecked: left },
    run: run === 'hidden' ? undefined : run,
    passed: first === undefined ? [] : checkNames.filter((check) => !known.has(check) && !skipped.includes(check)),
  };
}

function totalsOf(first: AnsweringNode | undefined): Totals {
  const { queue_totals: queued, object_totals: objects } = first?.overview ?? {};
  return {
    ...{ messages: queued?.messages, unacknowledged: queued?.messages_unacknowledged },
    ...{ queues: objects?.queues, connections: objects?.connections, channels: objects?.channels },
  };
}

/** Builds the JSON report (`version` 1). Unknown values are null. */
export function reportJson(report: HealthReport): object {
  const { cluster, level, nodes, totals, run, findings, passed, notChecked } = report;
  return {
    ...{ version: 1, cluster, level },
    run: run === undefined ? null : { ...run, node: run.node ?? null, state: run.state ?? null },
    nodes: nodes.map(nodeJson),
    totals: Object.fromEntries(Object.entries(totals).map(([name, value]) => [name, value ?? null])),
    findings: findings.map(findingJson),
    passed,
    not_checked: notChecked.map(notCheckedJson),
    undetectable_features: undetectableFeatures(report),
  };
}

export const findingJson = ({ check, level, node, message, advice, value, names }: HealthFinding) => ({
  ...{ check, level, node: node ?? null, message, advice },
  ...(value !== undefined && { value }),
  ...(names !== undefined && { names }),
});

export const notCheckedJson = ({ check, node, reason }: NotChecked) => ({ check, node: node ?? null, reason });

/** The deprecated features that clients may use although the check `deprecated-features` did not find them. */
export function undetectableFeatures({ nodes, passed, findings }: HealthReport): readonly string[] {
  const found = findings.filter(({ check }) => check === 'deprecated-features').flatMap(({ names = [] }) => names);
  if (found.length === 0 && !passed.includes('deprecated-features')) return [];
  const features = nodes.flatMap(({ version }) => (version === undefined ? [] : unreportedFeatures(version)));
  return [...new Set(features)].filter((name) => !found.includes(name));
}

function nodeJson({ name, running, answers, version, erlang, memory, disk, fileDescriptors }: NodeHealth): object {
  const known = (use: object) => Object.fromEntries(Object.entries(use).map(([key, value]) => [key, value ?? null]));
  return {
    ...{ name, running, answers, version: version ?? null, erlang: erlang ?? null },
    ...{ memory: known(memory), disk: known(disk), file_descriptors: known(fileDescriptors) },
  };
}

/** `hidden` means that the user is not permitted to see runs. */
type CurrentRun = RunUnderWay | 'hidden' | undefined;

/** Returns the run that currently holds the cluster. Ignores a failed request, because the other checks query the same node. */
export async function findCurrentRun(nodes: readonly NodeAnswers[]): Promise<CurrentRun> {
  const [first] = answering(nodes);
  if (first === undefined) return undefined;
  try {
    return await runUnderWay(first.node.api, membersOf(nodes));
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return error instanceof NotPermitted ? 'hidden' : undefined;
  }
}

/** Changes the advice to point at the current run: the user must not start or revive a node that a run stopped or drained. */
export function withRunAdvice(finding: HealthFinding, run: CurrentRun): HealthFinding {
  if (run === undefined || !(finding.check === 'running' || finding.check === 'maintenance')) return finding;
  if (run === 'hidden') {
    const advice = `First check that no run is working on this node: only users with the policymaker tag can see runs.\n${finding.advice}`;
    return { ...finding, advice };
  }
  if (finding.node !== undefined && waitsFor(run, finding.node)) return finding;
  return { ...finding, advice: `${runText(run)}\n${nextStep(run)}` };
}

/** `rolling-restart is working on rabbit@mq2 (stop). It was started by ann on desk (process 4711).` */
export function runText({ command, standing, owner, node, state }: RunUnderWay): string {
  const place = `${node ?? 'the cluster'}${state === undefined ? '' : ` (${state})`}`;
  const verbs = {
    'at-work': 'is working on',
    paused: 'is paused at',
    silent: 'has sent no heartbeat since it worked on',
  };
  return `${command} ${verbs[standing]} ${place}. It was started by ${owner.user} on ${owner.host} (process ${owner.pid}).`;
}

function nextStep(run: RunUnderWay): string {
  const { command, standing } = run;
  const status = `Show its progress: ${commandToType(command, ['status'])}`;
  if (standing === 'at-work') return `Let the run handle this node. ${status}`;
  return `${status}\nTo continue it: ${commandToType(command, ['resume'], { 'take-over': !isOwnRun(run) })}`;
}

/** A whole-cluster operation that has the lock of this cluster. */
interface RunUnderWay {
  readonly run: string;
  /** The command name, such as `rolling-restart`. */
  readonly command: string;
  /** `silent`: the owner has sent no heartbeat for 30 s, or is dead. */
  readonly standing: 'at-work' | 'paused' | 'silent';
  readonly owner: LockRecord['owner'];
  readonly started: string;
  readonly node: string | undefined;
  readonly state: string | undefined;
}

/** Returns the run that holds the cluster lock, if any. Needs the policymaker tag. Throws API errors. */
async function runUnderWay(api: ManagementApi, members: readonly string[]): Promise<RunUnderWay | undefined> {
  const held = lockRecordOf(await getGlobalParameter(api, lockParameter), members);
  if (held === undefined) return undefined;
  const { run, kind, owner, started, node, state } = held;
  const isSilent = isDeadHere(held) || Date.now() - Date.parse(held.heartbeat) > heartbeatIntervalMs * 3;
  const standing = held.paused ? 'paused' : isSilent ? 'silent' : 'at-work';
  return { run, command: commandOf[kind] ?? kind, standing, owner, started, node, state };
}

/**
 * True if the run is on another node, or past all nodes, and would wait for this one if it is down. start-node and
 * revive are then allowed.
 */
export function waitsFor({ command, node, state }: RunUnderWay, name: string): boolean {
  const kind = (Object.keys(commandOf) as RunKind[]).find((candidate) => commandOf[candidate] === command);
  return kind !== undefined && mayStartDuringRun({ kind, node, state }, name);
}

/** True if this user started the run on this machine: `resume` needs no --take-over. */
export function isOwnRun({ owner }: RunUnderWay): boolean {
  const { user, host } = thisOwner();
  return owner.user === user && owner.host === host;
}
