import { commandToType } from '../../advice.js';
import { readStoppedMachine } from '../../checks/survey/stopped-machine.js';
import { drainedNodes, viewFrom } from '../../checks/views.js';
import { heartbeatIntervalMs, isDead, isDeadHere, type LockRecord, thisOwner } from '../../cluster/runs/lock-record.js';
import { type Member, memberNamed } from '../../cluster/runs/member.js';
import { commandOf, mayBeStopped, type RunKind } from '../../cluster/runs/run-kind.js';
import { CliError } from '../../errors.js';
import type { RunConsole } from '../engine/engine.js';
import { hasTurns } from '../engine/procedure.js';
import { readClusterLock, readStoredPlan } from '../lock/read-lock.js';
import { isPlanMissing, lockedBy } from '../lock/run-lock.js';
import { openRunNodes } from '../nodes/open-run-nodes.js';
import {
  type Claim,
  type NodeStatus,
  type RunStatus,
  statusJson,
  statusText,
} from '../progress/status-text.js';
import { type RecordedRun, recordedRuns, unfinishedRun } from '../records/journal.js';
import type { Plan } from '../records/plan.js';
import { procedureOf } from './procedures.js';

/**
 * Prints the status of this cluster's run, regardless of its owner, from the journal, the lock and the nodes. Changes
 * nothing. Resolves to 0.
 */
export async function showStatus(console: RunConsole, kind: RunKind, json: boolean): Promise<number> {
  const { status, other } = await statusOf(console, kind);
  const procedure = procedureOf(kind);
  const open = status !== undefined || hasTurns(procedure) ? undefined : await procedure.withoutRun?.(console.cluster);
  if (json) console.printJson(status === undefined ? { version: 1, run: null, ...open } : statusJson(status));
  else if (open?.details?.length) console.print(`${open.details.join('\n')}\n`);
  else if (other !== undefined)
    console.print(
      `${lockedBy(other).message}\nIts status: ${commandToType(commandOf[other.kind] ?? other.kind, ['status'])}\n`,
    );
  else if (status === undefined) console.print(`No ${commandOf[kind]} of ${console.cluster.name} is in progress.\n`);
  else console.print(`${statusText(status, console.look.commands)}\n`);
  return 0;
}

/** Returns the status of the run of this kind, or the lock record if a run of another kind holds the lock. */
async function statusOf(
  console: RunConsole,
  kind: RunKind,
): Promise<{ readonly status?: RunStatus; readonly other?: LockRecord }> {
  const { cluster, stateDirectory } = console;
  const { names, held } = await readClusterLock(cluster, kind);
  if (held !== undefined && held.kind !== kind) return { other: held };
  const recorded =
    held === undefined
      ? unfinishedRun(stateDirectory, kind, { cluster: cluster.name, members: names })
      : recordedRuns(stateDirectory).find(({ run }) => run === held.run);
  if (held !== undefined) {
    const plan = recorded?.plan ?? (await readStoredPlan(console.cluster, held));
    return { status: await buildStatus(console, plan, held, recorded, claimWithLock(held, recorded)) };
  }
  if (recorded === undefined) return {};
  const claim = await claimWithoutLock(console, recorded);
  return { status: await buildStatus(console, recorded.plan, undefined, recorded, claim) };
}

async function buildStatus(
  console: RunConsole,
  plan: Plan,
  held: LockRecord | undefined,
  recorded: RecordedRun | undefined,
  claim: Claim,
): Promise<RunStatus> {
  const { cluster } = console;
  const procedure = procedureOf(plan.options.kind);
  const summary = summariseRun(console, plan, held, recorded, claim);
  if (!hasTurns(procedure)) {
    if (claim === 'gone' && procedure.withoutRun)
      return { ...summary, nodes: [], ...(await procedure.withoutRun(cluster)) };
    const part = plan.way === undefined ? undefined : await statusOfPart(console, summary.run);
    return {
      ...summary,
      nodes: [],
      ...(!isPlanMissing(plan) && (await procedure.progress(cluster, plan, summary.run))),
      ...(part !== undefined && { part }),
    };
  }
  const runNodes = await openRunNodes(cluster, plan.options);
  const { drained, seenBy } = await firstAnswer(runNodes.members, async (member) => {
    const views = await viewFrom(member);
    return { drained: await drainedNodes(member, views), seenBy: views };
  }).then((answer) => answer ?? { drained: undefined, seenBy: undefined });
  const { nodeStatus } = procedure;
  const nodes = plan.nodes.map(async (node): Promise<NodeStatus> => {
    const { name } = node;
    const member = memberNamed(runNodes, name);
    if (member === undefined) return { name, standing: 'half-way', problem: 'is no longer a member' };
    const done = recorded?.events.some((event) => event.event === 'node-done' && event.node === name) === true;
    const current = claim !== 'gone' && summary.node === name;
    const trusted = recorded !== undefined;
    return nodeStatus({ plan, trusted, run: summary.run, node, member, done, current, drained, seenBy });
  });
  const hasLocalCommands = plan.options.commands?.where === 'local';
  return { ...summary, nodes: await Promise.all(nodes), hasLocalCommands };
}

async function statusOfPart(console: RunConsole, whole: string): Promise<RunStatus | undefined> {
  const { held } = await readClusterLock(console.cluster, 'upgrade');
  return held?.partOf?.run === whole ? (await statusOf(console, held.kind)).status : undefined;
}

function summariseRun(
  { clock }: RunConsole,
  plan: Plan,
  held: LockRecord | undefined,
  recorded: RecordedRun | undefined,
  claim: Claim,
): Omit<RunStatus, 'nodes'> {
  const ended = recorded?.events.findLast(({ event }) => event === 'ended');
  const last = recorded?.events.findLast((event) => event.event === 'state');
  const heartbeatAge = held && Math.max(0, (clock.now() - Date.parse(held.heartbeat)) / 1000);
  const silent = held !== undefined && (isDeadHere(held) || (heartbeatAge ?? 0) * 1000 > heartbeatIntervalMs * 3);
  const lastEnd = claim !== 'gone' && ended?.event === 'ended' && held?.paused !== false ? ended : undefined;
  const place = held?.state === undefined && last?.event === 'state' ? last : held;
  return {
    ...{ run: held?.run ?? recorded?.run ?? '', kind: plan.options.kind, cluster: plan.cluster },
    started: held?.started ?? recorded?.events[0]?.time ?? '',
    standing: claim === 'gone' ? 'over' : held === undefined || held.paused ? 'paused' : silent ? 'silent' : 'at-work',
    claim,
    ...(plan.options.target !== undefined && { target: plan.options.target }),
    ...(plan.options.erlang !== undefined && { erlang: plan.options.erlang }),
    ...(held !== undefined && { owner: held.owner }),
    ...(heartbeatAge !== undefined && { heartbeatAge }),
    ...(place?.node !== undefined && { node: place.node }),
    ...(place?.state !== undefined && { state: place.state }),
    ...(lastEnd !== undefined && {
      message: lastEnd.message,
      ...(lastEnd.hint !== undefined && { hint: lastEnd.hint }),
    }),
  };
}

async function firstAnswer<T>(members: readonly Member[], ask: (member: Member) => Promise<T>): Promise<T | undefined> {
  for (const member of members) {
    try {
      return await ask(member);
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
    }
  }
  return undefined;
}

/** Returns the claim on a run that holds the cluster lock. */
export const claimWithLock = (held: LockRecord, recorded: RecordedRun | undefined): Claim =>
  isOwnRun(held, recorded) ? 'ours' : 'take-over';

/** Returns the claim on a run that is unfinished locally but has no cluster lock. Throws if opening the cluster fails. */
export async function claimWithoutLock(console: RunConsole, recorded: RecordedRun): Promise<Claim> {
  const { kind } = recorded.plan.options;
  if (console.cluster.awaitsInstall) return 'ours';
  // A stopped cluster cannot show a lock. Instead, each machine has a stop record, which starting the cluster removes.
  if (kind === 'stop-cluster') return (await isRecordGone(console, recorded)) ? 'gone' : 'ours';
  return mayBeStopped(kind) || wasReleasingLock(recorded) ? 'ours' : 'gone';
}

/** True if the run's last process ran on this machine, as this user or with a local journal, and has ended. */
function isOwnRun({ owner, paused }: LockRecord, recorded: RecordedRun | undefined): boolean {
  const { host, user } = thisOwner();
  if (owner.host !== host || !(paused || isDead(owner.pid))) return false;
  return recorded !== undefined || (owner.user === user && isDead(owner.pid));
}

/** The lock is removed before the journal ends. If the process died in between, only the journal remains to be finished. */
function wasReleasingLock({ events }: RecordedRun): boolean {
  const last = events.findLast(({ event }) => event === 'state');
  return last?.event === 'state' && (last.state === 'release' || last.state === 'guest');
}

/** True if every machine answers and none still has the record of this stop. */
async function isRecordGone({ cluster }: RunConsole, { run, plan, events }: RecordedRun): Promise<boolean> {
  const hasWrittenRecord = events.some((event) => event.event === 'state-done' && event.state === 'remember');
  if (!hasWrittenRecord) return false;
  const { members } = await openRunNodes(cluster, plan.options);
  try {
    const machines = await Promise.all(members.map(readStoppedMachine));
    return machines.every(({ record }) => record?.run !== run);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return false;
  }
}
