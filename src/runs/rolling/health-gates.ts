import { explainNoAnswer, viewFrom, viewWithPartitions } from '../../checks/facts/views.ts';
import { raisedAlarms } from '../../checks/nodes/resources.ts';
import { listLeaderlessQueues } from '../../checks/queue-health/leaders.ts';
import { mirrorCritical } from '../../checks/queue-health/mirrors.ts';
import {
  type CriticalQueue,
  findUnderReplicated,
  initialSyncPending,
  quorumCritical,
} from '../../checks/queue-health/quorum.ts';
import { memberNamed } from '../../cluster/stored-runs/member.ts';
import { asUnknown, CheckFailed, TimedOut } from '../../errors.ts';
import { visible } from '../../format/visible.ts';
import { isSameInstance } from '../../machines/broker/broker-service.ts';
import { erlangRuntime } from '../../machines/packages/erlang-packages.ts';
import { comparePackageVersions, rabbitVersion } from '../../machines/packages/package-manager.ts';
import { commandToType } from '../../text/advice.ts';
import { joinFirst } from '../../text/first-few.ts';
import { compareVersions } from '../../versions/capabilities.ts';
import type { Engine } from '../engine/engine.ts';
import { hasReachedPhase } from '../engine/node-facts.ts';
import { checkPeersHealthy, type NodeContext, type Step } from '../engine/node-turn.ts';
import { isRetryableAfterStart, type PollAnswer, type Remaining } from '../engine/wait-until.ts';
import { revive } from '../steps/drain.ts';
import { mirrorSynchroniser } from '../steps/replicas.ts';
import { reconnectConsumers } from '../steps/watch-consumers.ts';
import { hasJustCaughtUp, isFullStop, needsReplicas } from './after-boot.ts';
import { awaitPositions } from './await-positions.ts';
import { withEmptyNodeCheck } from './stop-and-start.ts';

/** Checks before a node is changed: this run holds the lock, all other members are healthy, and there is no alarm. */
export const gate: Step = {
  state: 'gate',
  // Bringing back a node that is down can only help.
  isDone: (facts) => hasReachedPhase(facts, 'stopping'),
  perform: async (context) => {
    await context.engine.lock.check();
    await assertNoDowngrade(context);
    await context.wait(() => checkPeersAndAlarms(context));
  },
};

/** The node may have been upgraded further during a long pause of this run. */
export async function assertNoDowngrade({ member, plan, engine }: NodeContext): Promise<void> {
  if (!engine.spec.upgradesPackages || plan.candidate === undefined) return;
  const { rabbitmq, version, packages } = await member.packages.installed();
  const downgrade = (from: string, to: string) =>
    new CheckFailed(`${member.name} has ${from}, and this run would install ${to}: a downgrade`, {
      node: member.name,
      hint: 'The node has been upgraded beyond the target version of this run. Abort the run.',
    });
  if (compareVersions(rabbitmq, rabbitVersion(plan.candidate)) > 0) throw downgrade(version, plan.candidate);
  const [present, planned] = [erlangRuntime(packages), erlangRuntime(plan.erlang ?? [])];
  if (present && planned && comparePackageVersions(present.version, planned.version) > 0) {
    throw downgrade(`Erlang ${present.version}`, planned.version);
  }
}

async function checkPeersAndAlarms(context: NodeContext): Promise<true | string> {
  const [others, alarms] = await Promise.all([
    checkPeersHealthy(context),
    context.engine.fromPeers(context.member, raisedAlarms),
  ]);
  if (others !== true) return others;
  return alarms.length === 0 ? true : alarms.join(', ');
}

/** Lets the node work for a while before the next turn, and checks that the cluster stays healthy. */
export const soak: Step = {
  state: 'soak',
  applies: ({ engine }) => engine.plan.options.soak > 0,
  isDone: () => false,
  perform: async (context) => {
    const { engine } = context;
    const seen = new Map<string, Lifetime>();
    const end = engine.clock.now() + engine.plan.options.soak * 1000;
    await engine.stopwatch.waiting(async () => {
      for (let left = engine.plan.options.soak; left > 0; left = Math.ceil((end - engine.clock.now()) / 1000)) {
        engine.emit({ event: 'waiting', node: context.member.name, state: 'soak', reason: `${left} s to go` });
        await engine.clock.sleep(Math.min(5, left) * 1000, engine.signal);
        await assertHealthy(context);
        await assertNoRestart(context, seen);
      }
    });
  },
};

/** Seconds that a problem must last. One failed request or a brief alarm must not stop an unattended run. */
const toleranceSeconds = 60;

async function assertHealthy(context: NodeContext): Promise<void> {
  const { engine, member } = context;
  const node = member.name;
  let problem = '';
  const ask = async () => {
    const [alarms, others] = await Promise.all([raisedAlarms(member), checkPeersHealthy(context)]);
    return others === true ? alarms.length === 0 || alarms.join(', ') : others;
  };
  const report = (reason: string) => {
    problem = reason;
    engine.emit({ event: 'waiting', node, state: 'soak', reason });
  };
  try {
    await context.wait(ask, { timeout: toleranceSeconds, report });
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
    throw new CheckFailed(
      `the cluster was healthy at first, but a problem has lasted ${toleranceSeconds} s: ${problem}`,
      {
        node,
        cause: error,
      },
    );
  }
  if (problem !== '') context.warn(`temporary problem: ${problem}`);
}

/** A node's uptime or, if it has no statistics, the identity of its process. */
interface Lifetime {
  readonly uptime?: number;
  readonly instance?: string;
}

/** Detects a crash loop, in which a broker may be back within a minute. `seen` holds the previous poll. */
async function assertNoRestart({ member, engine }: NodeContext, seen: Map<string, Lifetime>): Promise<void> {
  // The node answered a moment ago. The next poll shows whether the failure lasts.
  const views = (await viewFrom(member).catch(asUnknown)) ?? [];
  for (const { name, uptime } of views.filter(({ running }) => running)) {
    const before = seen.get(name);
    const instance = uptime === undefined ? (await memberNamed(engine, name)?.service.probe())?.instance : undefined;
    const isYounger = uptime !== undefined && before?.uptime !== undefined && uptime < before.uptime;
    const isOther =
      instance !== undefined && before?.instance !== undefined && !isSameInstance(instance, before.instance);
    if (isYounger || isOther) {
      throw new CheckFailed(`the cluster was healthy at first, but ${name} has restarted since`, { node: member.name });
    }
    seen.set(name, { ...before, ...(uptime !== undefined && { uptime }), ...(instance !== undefined && { instance }) });
  }
}

/** Waits until all nodes see the same members, all running, none drained or partitioned. */
export const awaitRejoin: Step = {
  state: 'await-rejoin',
  isDone: () => false,
  perform: async (context) => {
    const { engine, member } = context;
    let drainedSince: number | undefined;
    const ask = async (): Promise<true | string> => {
      const problem = await problemOf(engine);
      drainedSince = problem?.drained === member.name ? (drainedSince ?? engine.clock.now()) : undefined;
      if (drainedSince === undefined || engine.clock.now() - drainedSince < peerViewLagMs)
        return problem?.message ?? true;
      await revive(context);
      return 'it was still drained after starting and has been revived';
    };
    await context.wait(withEmptyNodeCheck(context, ask), { every: 1000, helps: isRetryableAfterStart });
    // Consumers must not wait for the rest of the turn. If this fails, `watchConsumers` repeats it and reports.
    await reconnectConsumers(engine, context.report).catch(asUnknown);
  },
};

/**
 * In ms. A node's view of its peers may be five seconds old. After a rollback from 4.3 to 4.0, a node can stay drained
 * for good: the failed start moves the metadata to Khepri, so the boot resets the drain status in a store that nobody reads.
 */
const peerViewLagMs = 15_000;

interface RejoinProblem {
  readonly message: string;
  /** The drained node, if that is the problem. */
  readonly drained?: string;
}

/** Returns the first problem that any member reports. */
export async function problemOf({ members }: Engine): Promise<RejoinProblem | undefined> {
  const all = namesOf(members);
  const results = await Promise.allSettled(
    members.map(async (reporter) => ({ of: reporter.name, views: await viewWithPartitions(reporter) })),
  );
  const answers = results.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  for (const [index, answer] of results.entries()) {
    if (answer.status === 'rejected')
      throw explainNoAnswer(members[index]?.name ?? '', answer.reason, answers[0]?.views);
  }
  for (const { of, views } of answers) {
    const names = namesOf(views);
    if (names !== all) return { message: `${of} lists other members than expected: ${names}` };
    const unhealthy = views.find(
      ({ running, drained, partitions }) => !running || drained === true || Boolean(partitions?.length),
    );
    if (unhealthy === undefined) continue;
    const isDrained = unhealthy.running && unhealthy.drained === true;
    const condition = !unhealthy.running ? 'down' : isDrained ? 'drained' : 'partitioned';
    return { message: `${of} sees ${unhealthy.name} ${condition}`, ...(isDrained && { drained: unhealthy.name }) };
  }
  return undefined;
}

const namesOf = (nodes: readonly { readonly name: string }[]): string =>
  nodes
    .map(({ name }) => name)
    .toSorted()
    .join(', ');

/**
 * Waits until all replicas are back: several polls in a row show no critical queue, no queue without a leader and no
 * alarm. Before the last poll, waits until the node's replicas have what they missed.
 */
export const awaitCatchup: Step = {
  state: 'await-catchup',
  isDone: () => false,
  perform: async (context) => {
    const { member, wait } = context;
    const whyBehind = mirrorSynchroniser(context);
    const ask = () => hasCaughtUp(context, whyBehind);
    await wait(ask, { every: 1000, times: catchupPolls - 1 });
    // A start of the node tool takes far longer than a poll, so the measurement also asks about the initial sync.
    const isSynchronised = needsReplicas(context) && (hasJustCaughtUp(context) || (await awaitPositions(context)));
    if (!isSynchronised)
      await wait(async () => !(await initialSyncPending(member)) || 'new replicas are still synchronising');
    if ((await ask().catch(asUnknown)) !== true) await wait(ask, { every: 1000, times: catchupPolls });
  },
};

const catchupPolls = 3;

async function hasCaughtUp(
  context: NodeContext,
  whyBehind: ReturnType<typeof mirrorSynchroniser>,
): Promise<PollAnswer> {
  const { member, engine } = context;
  const needsMirrors = !isFullStop(engine) || engine.plan.options.syncMirrors === true;
  const [critical, mirrors, alarms] = await Promise.all([
    laggingQueues(context),
    Promise.all(engine.members.map((reporter) => (needsMirrors ? mirrorCritical(reporter) : []))),
    raisedAlarms(member),
  ]);
  const names = [...new Set(critical.flat().map(({ name }) => name))];
  if (names.length > 0) return replicasBehind(engine, critical, names);
  const behind = await whyBehind(mirrors.flat());
  if (behind !== true) return behind;
  if (alarms.length > 0) return alarms.join(', ');
  // Last, because it reads the statistics of all queues.
  const withoutLeader = await listLeaderlessQueues(member);
  const { length: left } = withoutLeader;
  const reason = `${visible(joinFirst(withoutLeader, 3))} ${left === 1 ? 'has' : 'have'} no leader`;
  return left === 0 || { reason, left, unit: 'leaders' };
}

/**
 * Names the reporting node and a command to check with. A node may keep reporting a stream whose
 * replicas all run.
 */
function replicasBehind(
  { members }: Engine,
  critical: readonly (readonly CriticalQueue[])[],
  names: readonly string[],
): Remaining {
  const at = critical.findIndex((queues) => queues.length > 0);
  const reporter = members[at]?.name ?? '';
  const stream = critical.flat().find(({ type }) => type === 'stream');
  const hint =
    stream === undefined
      ? `Check again: ${commandToType('check_if_node_is_quorum_critical', [], { node: reporter })}`
      : `Check its replicas: ${commandToType('stream_status', [stream.name], { vhost: stream.vhost })}\nIf they are all running and ${reporter} still reports this: ${commandToType('restart_stream', [stream.name], { vhost: stream.vhost })}`;
  const reason = `replicas of ${visible(joinFirst(names, 3))} are not back yet, according to ${reporter}`;
  return { reason, left: critical.flat().length, unit: 'replicas', hint };
}

/** Returns each member's critical queues, except those with too few replicas, which waiting cannot help. */
async function laggingQueues({
  member,
  engine: { members },
}: NodeContext): Promise<readonly (readonly CriticalQueue[])[]> {
  const critical = await Promise.all(members.map((reporter) => quorumCritical(reporter)));
  const names = members.map(({ name }) => name);
  const reporter = members[critical.findIndex((queues) => queues.length > 0)] ?? member;
  const structural = new Set(await findUnderReplicated(critical.flat(), reporter, names));
  return critical.map((queues) => queues.filter((queue) => !structural.has(queue)));
}
