import { drainedNodes, viewFrom } from '../../checks/facts/views.ts';
import {
  heartbeatIntervalMs,
  isDead,
  isDeadHere,
  type LockRecord,
  thisOwner,
} from '../../cluster/stored-runs/lock-record.ts';
import { type Member, memberNamed } from '../../cluster/stored-runs/member.ts';
import { commandOf } from '../../cluster/stored-runs/run-kind.ts';
import { CliError } from '../../errors.ts';
import type { AnyStatus } from '../../output/answers/operations.ts';
import { asReport } from '../../output/report.ts';
import { commandToType } from '../../text/advice.ts';
import type { RunConsole } from '../engine/engine.ts';
import type { OperationSpec } from '../engine/operation-spec.ts';
import { hasTurns } from '../engine/procedure.ts';
import { readClusterLock } from '../lock/read-lock.ts';
import { isPlanMissing, lockedBy } from '../lock/run-lock.ts';
import { type Claim, type NodeStatus, type RunStatus, statusJson, statusText } from '../progress/status-text.ts';
import { type RecordedRun, recordedRuns, unfinishedRun } from '../records/journal.ts';
import type { Plan } from '../records/plan.ts';
import { recordedApplications } from '../steps/application-report.ts';

/**
 * Prints the status of this cluster's run, regardless of its owner, from the journal, the lock and the nodes. Changes
 * nothing. Resolves to 0.
 */
export async function showStatus(console: RunConsole, spec: OperationSpec, json: boolean): Promise<number> {
  const { status, other } = await statusOf(console, spec);
  const { procedure } = spec;
  const open = status !== undefined || hasTurns(procedure) ? undefined : await procedure.withoutRun?.(console.cluster);
  if (json)
    console.printJson<AnyStatus>(
      status === undefined ? asReport({ version: 1, run: null, ...open }) : statusJson(status),
    );
  else if (open?.details?.length) console.print(`${open.details.join('\n')}\n`);
  else if (other !== undefined)
    console.print(
      `${lockedBy(other).message}\nIts status: ${commandToType(commandOf[other.kind] ?? other.kind, ['status'])}\n`,
    );
  else if (status === undefined)
    console.print(`No ${commandOf[spec.kind]} of ${console.cluster.name} is in progress.\n`);
  else console.print(`${statusText(status, console.look.commands, spec.texts)}\n`);
  return 0;
}

/** Returns the status of the run of this kind, or the lock record if a run of another kind holds the lock. */
async function statusOf(
  console: RunConsole,
  spec: OperationSpec,
): Promise<{ readonly status?: RunStatus; readonly other?: LockRecord }> {
  const { cluster, stateDirectory } = console;
  const { names, held } = await spec.lock.read(cluster);
  if (held !== undefined && held.kind !== spec.kind) return { other: held };
  const recorded =
    held === undefined
      ? unfinishedRun(stateDirectory, spec, { cluster: cluster.name, members: names })
      : recordedRuns(stateDirectory).find(({ run }) => run === held.run);
  if (held !== undefined) {
    const plan = recorded?.plan ?? (await spec.lock.readPlan(console.cluster, held));
    return { status: await buildStatus(console, spec, plan, held, recorded, claimWithLock(held, recorded)) };
  }
  if (recorded === undefined) return {};
  const claim = await claimWithoutLock(console, spec, recorded);
  return { status: await buildStatus(console, spec, recorded.plan, undefined, recorded, claim) };
}

async function buildStatus(
  console: RunConsole,
  spec: OperationSpec,
  plan: Plan,
  held: LockRecord | undefined,
  recorded: RecordedRun | undefined,
  claim: Claim,
): Promise<RunStatus> {
  const { cluster } = console;
  const { procedure } = spec;
  const summary = summariseRun(console, plan, held, recorded, claim);
  if (!hasTurns(procedure)) {
    if (claim === 'gone' && procedure.withoutRun)
      return { ...summary, nodes: [], ...(await procedure.withoutRun(cluster)) };
    const part = spec.parts === undefined ? undefined : await statusOfPart(console, spec, summary.run);
    return {
      ...summary,
      nodes: [],
      ...(!isPlanMissing(plan) && (await procedure.progress(cluster, plan, summary.run))),
      ...(part !== undefined && { part }),
    };
  }
  const runNodes = await spec.nodes(cluster, plan.options, plan.members);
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

async function statusOfPart(console: RunConsole, spec: OperationSpec, whole: string): Promise<RunStatus | undefined> {
  const { held } = await readClusterLock(console.cluster);
  const part = spec.parts?.find(({ kind }) => kind === held?.kind);
  return part && held?.partOf?.run === whole ? (await statusOf(console, part)).status : undefined;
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
  // A lock that was rebuilt from the journal has pid 0 once its process has ended. Its owner and heartbeat are unknown.
  const signed = held?.owner.pid === 0 ? undefined : held;
  const heartbeatAge = signed && Math.max(0, (clock.now() - Date.parse(signed.heartbeat)) / 1000);
  const silent = held !== undefined && (isDeadHere(held) || (heartbeatAge ?? 0) * 1000 > heartbeatIntervalMs * 3);
  const lastEnd = claim !== 'gone' && ended?.event === 'ended' && held?.paused !== false ? ended : undefined;
  // The lock does not announce the wait for applications, so it still has the step before.
  const isWatching = lastEnd?.reason === 'watch-clients' && last?.state === 'watch-clients';
  const place = (held?.state === undefined || isWatching) && last !== undefined ? last : held;
  const applications = recorded && recordedApplications(recorded);
  return {
    run: held?.run ?? recorded?.run ?? '',
    kind: plan.options.kind,
    cluster: plan.cluster,
    started: held?.started ?? recorded?.events[0]?.time ?? '',
    standing: claim === 'gone' ? 'over' : held === undefined || held.paused ? 'paused' : silent ? 'silent' : 'at-work',
    claim,
    ...(plan.options.target !== undefined && { target: plan.options.target }),
    ...(plan.options.erlang !== undefined && { erlang: plan.options.erlang }),
    ...(signed !== undefined && { owner: signed.owner }),
    ...(heartbeatAge !== undefined && { heartbeatAge }),
    ...(place?.node !== undefined && { node: place.node }),
    ...(place?.state !== undefined && { state: place.state }),
    ...(applications !== undefined && { applications }),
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
export async function claimWithoutLock(
  console: RunConsole,
  spec: OperationSpec,
  recorded: RecordedRun,
): Promise<Claim> {
  if (console.cluster.awaitsInstall) return 'ours';
  const isOpen = (await spec.lock.isOpenWithoutLock?.(console.cluster, recorded)) ?? wasReleasingLock(recorded);
  return isOpen ? 'ours' : 'gone';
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
