import { commandToType } from '../advice.js';
import type { ManagementApi } from '../api/management-api.js';
import { getGlobalParameter } from '../api/parameters.js';
import type { HealthFinding } from '../checks/finding.js';
import { answering, membersOf, type NodeAnswers } from '../checks/snapshot.js';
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

/** `hidden` means that the user is not permitted to see runs. */
export type CurrentRun = RunUnderWay | 'hidden' | undefined;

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
export interface RunUnderWay {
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
