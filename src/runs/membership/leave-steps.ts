import { isApplicationRunning, isDrained, viewFrom } from '../../checks/facts/views.ts';
import { joinNames } from '../../checks/finding.ts';
import {
  blocksRemoval,
  isOnlyOn,
  isReplicated,
  listCopiesOn,
  listLiveCopiesOn,
  listLiveReplicasOn,
  majorityOf,
  type QueueCopies,
  queueTitle,
} from '../../checks/survey/queue-copies.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import type { DeclaredOverrides } from '../../cluster/stored-runs/run-options.ts';
import type { StateName } from '../../cluster/stored-runs/state-name.ts';
import { CheckFailed, TimedOut } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { commandToType } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import { isAccepted } from '../engine/consent.ts';
import { maySkipNode, Paused } from '../engine/engine.ts';
import { runJob } from '../engine/job.ts';
import { checkPeersHealthy, type NodeContext, type Step } from '../engine/node-turn.ts';
import { isRetryable, type Poll, type Remaining } from '../engine/wait-until.ts';
import { isUnreachable } from '../reach/unreachable.ts';
import { LagTracker, LagWait } from '../rolling/await-positions.ts';
import { assertNoBacklog } from '../steps/count-backlog.ts';
import { becomesDrained, canDrain, runMaintenanceCommand, verifyDrain } from '../steps/drain.ts';
import { runStepTool } from '../steps/node-tool.ts';
import { noteConsumers } from '../steps/watch-consumers.ts';
import { noteFlows, noteStop } from '../steps/watch-flows.ts';
import { askEveryMember, assertPlannedCluster, fromCluster, type Membership, readMembership } from './ask-members.ts';
import { changeReplicas, deleteQueues, type ReplicaChangeFailure, successTracker } from './change-replicas.ts';
import { assertCoordinatorSurvives, handOverCoordinator } from './leave-coordinator.ts';

/** A leaving node's progress, as its peers see it. */
export interface LeaveFacts extends Membership {
  readonly drained: boolean;
  /** Number of queues and streams with a replica on the node. */
  readonly replicas: number;
  /** How many of `replicas` would lose their majority in a drain. */
  readonly criticalReplicas: number;
}

/** Asks a peer about the leaving node. Throws if none answers. */
export async function readLeaveFacts(context: NodeContext): Promise<LeaveFacts> {
  const { member, peers } = context;
  const [{ isMember, runs }, copies] = await Promise.all([
    readMembership(context),
    fromCluster(context, (peer) => listCopiesOn(member.name, peer)),
  ]);
  return {
    isMember,
    runs,
    drained: runs && (await isDrained(member, peers)),
    replicas: copies.filter(isReplicated).length,
    criticalReplicas: copies.filter((queue) => isReplicated(queue) && needsNodeForMajority(queue, member.name)).length,
  };
}

/** Returns the node's queues and streams, with the replicas that run now. Throws if no member answers. */
export const readLiveCopies = (context: NodeContext): Promise<readonly QueueCopies[]> =>
  fromCluster(context, (peer) => listLiveCopiesOn(context.member.name, peer));

const gate: Step<LeaveFacts> = {
  state: 'gate',
  isDone: ({ isMember: listed }) => !listed,
  perform: async (context) => {
    await context.engine.lock.check();
    await context.wait(() => checkPeersHealthy(context));
  },
};

/** True if the queue has no majority without this node, as with two replicas. It could then no longer remove a replica. */
export const needsNodeForMajority = ({ members, online }: QueueCopies, node: string): boolean =>
  members.length > 1 && online.filter((name) => name !== node).length < majorityOf(members.length);

/** Before the drain, removes only the replicas that could not be removed after it. */
const shrinkBeforeDrain: Step<LeaveFacts> = {
  state: 'shrink',
  isDone: ({ criticalReplicas: pairs, drained }) => pairs === 0 || drained,
  perform: (context) => removeReplicas(context, needsNodeForMajority),
};

/**
 * Runs after the drain has moved the leaders: removing a leader leaves its queue leaderless for a while (106 s observed
 * on 4.0.5).
 */
const shrink: Step<LeaveFacts> = {
  state: 'shrink',
  isDone: ({ replicas }) => replicas === 0,
  perform: (context) => removeReplicas(context, () => true),
};

async function removeReplicas(
  context: NodeContext,
  shouldRemove: (queue: QueueCopies, node: string) => boolean,
): Promise<void> {
  const { engine, member } = context;
  let toolError = '';
  const hasNewSuccess = successTracker();
  const deferred = new Set<string>();
  const waits = new Map<Member, LagWait>();
  await askEveryMember(context);
  await engine.lock.check();
  const poll: Poll = async (progressed) => {
    const copies = await fromCluster(context, (peer) => listLiveReplicasOn(member.name, peer));
    const lag = await measureOtherReplicas(context, copies, waits, progressed);
    if (lag !== undefined) return lag;
    const remaining = copies.filter((queue) => shouldRemove(queue, member.name) && !deferred.has(queueTitle(queue)));
    if (remaining.length === 0) return true;
    if (remaining.some((queue) => isOnlyOn(queue, member.name))) await assertNoSoleCopies(context, isOnlyOn);
    const needed = remaining.filter((queue) => blocksRemoval(queue, member.name));
    if (needed.length > 0)
      return `queues would lose their majority, because their other replicas are down: ${joinNames(needed.map(queueTitle))}`;
    // The broker refuses to remove a last replica, so such a queue is deleted, after all others have left the node.
    const shared = remaining.filter((queue) => !isOnlyOn(queue, member.name));
    const deletes = shared.length === 0 && isAccepted(engine, lossOf(remaining.map(queueTitle), member.name));
    const failures = await (deletes ? deleteQueues(context, remaining) : changeReplicas(context, 'delete', shared));
    if (hasNewSuccess(deletes ? remaining : shared, failures)) progressed();
    for (const { queue: of } of failures.filter(isDeferredUntilForget)) deferred.add(queueTitle(of));
    toolError = failures.find((failure) => !isDeferredUntilForget(failure))?.message ?? toolError;
    if (failures.length === 0) return `checking the removal of ${counted(remaining.length, 'replica')}`;
    return `${counted(failures.length, 'replica')} to remove${toolError === '' ? '' : `: ${toolError}`}`;
  };
  // A peer may learn of a new queue a moment later.
  await context.wait(poll, {
    every: 3000,
    times: 2,
    helps: (error) => isRetryable(error) && ![...waits.values()].some(({ isHopeless }) => isHopeless),
  });
  if (deferred.size > 0)
    context.warn(
      `the node is down, so its stream replicas cannot be removed until it is forgotten: ${joinNames([...deferred])}`,
    );
}

/**
 * Returns the lag of a replica that stays, if one is behind. A new replica counts as online at once, but the running
 * replica on this node may still be the only one with the older messages.
 */
async function measureOtherReplicas(
  context: NodeContext,
  copies: readonly QueueCopies[],
  waits: Map<Member, LagWait>,
  progressed: () => void,
): Promise<Remaining | undefined> {
  const { engine, member } = context;
  const running = copies.filter((queue) => queue.online.includes(member.name));
  const lags = await Promise.all(
    [...engine.members, ...engine.outsiders].map(async (other) => {
      const shared = new Set(running.filter(({ online }) => online.includes(other.name)).map(objectKey));
      if (other === member || shared.size === 0) return undefined;
      const wait =
        waits.get(other) ??
        new LagWait(context, new LagTracker(other.node, (replica) => shared.has(objectKey(replica))));
      waits.set(other, wait);
      return wait.poll(progressed, shared.size);
    }),
  );
  return lags.find((lag) => lag !== undefined);
}

/**
 * A stream replica cannot be removed from a node that is down (observed on 3.10.8). RabbitMQ removes it once the node
 * is no longer a member.
 */
export const isDeferredUntilForget = ({ queue: of, message: said }: ReplicaChangeFailure): boolean =>
  of.type === 'stream' && said.includes('node_not_running');

const drain: Step<LeaveFacts> = {
  state: 'drain',
  applies: canDrain,
  isDone: ({ isMember: listed, runs, drained }) => !listed || !runs || drained,
  perform: async (context) => {
    await assertNoBacklog(context);
    // The drain stops the node's replicas, and the statistics may have hidden that a queue needs one of them.
    await removeReplicas(context, needsNodeForMajority);
    await noteFlows(context.engine, `the stop of ${context.member.name}`);
    await noteConsumers(context, 'drain');
    await context.engine.lock.check();
    const peerHealth = await checkPeersHealthy(context);
    if (peerHealth !== true)
      throw new Paused('drain', `not drained, because ${peerHealth}`, { node: context.member.name });
    const toolError = await runMaintenanceCommand(context, 'drain');
    if (await becomesDrained(context, 30)) return;
    const reason = toolError === '' ? '' : `: ${toolError}`;
    throw new Paused('drain', `${context.member.name} could not be drained${reason}`, { node: context.member.name });
  },
};

/** Throws Paused if a queue would go with the node: one may have been declared since planning. */
async function assertNoSoleCopies(context: NodeContext, isSole: typeof isOnlyOn): Promise<void> {
  const { engine, member, state } = context;
  const { overrides } = engine.plan.options;
  if (overrides.includes('queue-loss')) return;
  const names = (await readLiveCopies(context)).filter((queue) => isSole(queue, member.name)).map(queueTitle);
  if (names.length === 0 || isAccepted(engine, lossOf(names, member.name))) return;
  throw new Paused(state, `these queues are only on ${member.name}: ${names.join(', ')}`, {
    node: member.name,
    accept: { ...lossOf(names, member.name), lead: 'To lose them and their messages' },
  });
}

const lossOf = (queues: readonly string[], node: string) => ({
  override: 'queue-loss',
  findings: queues.map((name) => `queue ${name} is lost with ${node}`),
});

const stopApp: Step<LeaveFacts> = {
  state: 'stop-app',
  isDone: ({ isMember: listed, runs }) => !listed || !runs,
  perform: async (context) => {
    const { engine, member } = context;
    await assertNoBacklog(context);
    await engine.lock.check();
    await context.wait(() => checkPeersHealthy(context));
    await handOverCoordinator(context);
    await assertNoSoleCopies(context, ({ online }, node) => online.every((name) => name === node));
    await noteFlows(engine, `the stop of ${member.name}`);
    await noteConsumers(context, 'stop');
    await runStepTool(context, member, 'rabbitmqctl', 'stop_app');
    noteStop(engine);
    await context.wait(async () => !(await readMembership(context)).runs || 'the other nodes still see it running');
  },
};

/** Resets the node if possible. This also clears its data, so that it cannot restart believing that it is a member. */
const leave: Step<LeaveFacts> = {
  state: 'leave',
  isDone: ({ isMember: listed }) => !listed,
  applies: async (context) => (await probeOrSkip(context, 'its data is not deleted'))?.service === 'active',
  perform: async (context) => {
    const { engine, member } = context;
    if ((await askEveryMember(context)).runs) {
      throw new Paused('leave', `${member.name} is running again`, { node: member.name });
    }
    if (await isApplicationRunning(member, await member.service.probe())) {
      throw new Paused('leave', `${member.name} is running, but the other members report it down`, {
        node: member.name,
        hint: `It may have clients. Find the cause: ${commandToType('doctor', [member.name])}`,
      });
    }
    await assertNoSoleCopies(context, isOnlyOn);
    await assertCoordinatorSurvives(context);
    await engine.lock.check();
    try {
      await runStepTool(context, member, 'rabbitmqctl', 'reset');
    } catch (error) {
      if (!(error instanceof CheckFailed)) throw error;
      context.warn(`it could not leave the cluster, so the other nodes will remove it: ${error.hint ?? error.message}`);
    }
  },
};

/** Makes the peers forget the node if they still list it. */
const forget: Step<LeaveFacts> = {
  state: 'forget',
  isDone: ({ isMember: listed }) => !listed,
  perform: async (context) => {
    await forgetIfListed(context);
    try {
      return await context.wait(() => checkForgotten(context), { timeout: 15 });
    } catch (error) {
      if (!(error instanceof TimedOut)) throw error;
    }
    // With Khepri, the tool asks a reachable node to remove itself. If that node has already lost its data, the tool
    // succeeds and nothing changes. The peers remove a node themselves only while it is unreachable.
    if ((await readMembership(context)).runs) {
      throw new Paused('forget', `${context.member.name} is running again`, { node: context.member.name });
    }
    if ((await probeIfReachable(context.member))?.runner === 'container') await removeFromKhepri(context);
    else {
      await stop.perform(context);
      await forgetIfListed(context);
    }
    await context.wait(() => checkForgotten(context));
  },
};

/** A container cannot be made unreachable. This is all that the tool has left undone (rabbit_khepri:remove_down_member/1). */
async function removeFromKhepri(context: NodeContext): Promise<void> {
  const { engine, member } = context;
  const node = `binary_to_atom(base64:decode("${Buffer.from(member.name).toString('base64')}"))`;
  const expression = `{ok, _, _} = ra:remove_member({rabbitmq_metadata, node()}, {rabbitmq_metadata, ${node}}, 30000), ok.`;
  await engine.fromPeers(member, (peer) => runStepTool(context, peer, 'rabbitmqctl', 'eval', expression));
}

async function forgetIfListed(context: NodeContext): Promise<void> {
  const { engine, member } = context;
  const { isMember, runs } = await askEveryMember(context);
  if (!isMember) return;
  if (runs) throw new Paused('forget', `${member.name} is running again`, { node: member.name });
  await assertNoSoleCopies(context, isOnlyOn);
  await assertCoordinatorSurvives(context);
  await engine.lock.check();
  await engine.fromPeers(member, (peer) =>
    runStepTool(context, peer, 'rabbitmqctl', 'forget_cluster_node', member.name),
  );
}

async function checkForgotten({ member, peers }: NodeContext): Promise<true | string> {
  const answers = await Promise.all(peers.map(async (peer) => ({ of: peer.name, views: await viewFrom(peer) })));
  const stalePeer = answers.find(({ views }) => views.some(({ name }) => name === member.name));
  return stalePeer === undefined || `${stalePeer.of} still lists it as a member`;
}

/** Stops the broker. Otherwise it would run as a separate cluster that clients could mistake for this one. */
const stop: Step<LeaveFacts> = {
  state: 'stop',
  isDone: () => false,
  perform: async (context) => {
    const { member } = context;
    assertPlannedCluster(context);
    const probe = await probeOrSkip(context, 'its broker is not stopped');
    if (probe === undefined) {
      context.warn(
        'its machine cannot be checked: make sure that its broker is down, and do not start it with its current data',
      );
      return;
    }
    const managesService = context.engine.plan.options.packages !== 'command';
    if (probe.service === 'inactive' || probe.service === 'failed') {
      if (!managesService && probe.runner === undefined)
        context.warn('its broker was not found on its machine, so --stop-command did not run: check that it is down');
      return;
    }
    if (managesService && (probe.service === 'unknown' || probe.runner === 'container')) {
      const reason =
        probe.runner === 'container' ? 'it is the main process of a container' : 'it was not found on its machine';
      context.warn(`its broker was not stopped, because ${reason}: it keeps running as an empty standalone node`);
      return;
    }
    if (managesService && probe.runner === 'systemd' && probe.withoutRoot) {
      context.warn(
        `its broker was not stopped, because only root can stop ${probe.unit}: it keeps running as an empty standalone node`,
      );
      return;
    }
    await runJob(context, 'stop', member.service.stopArgv);
  },
};

/** Returns undefined if the machine is unreachable: it may be permanently gone. */
export async function probeIfReachable(member: NodeContext['member']) {
  try {
    return await member.service.probe();
  } catch (error) {
    if (isUnreachable(error)) return undefined;
    throw error;
  }
}

/** With --allow-unreached-node, also returns undefined for a machine that fails otherwise, such as a rebuilt one. */
const probeOrSkip = (context: NodeContext, consequence: string) =>
  probeIfReachable(context.member).catch((error: unknown) => {
    if (!maySkipNode(context.engine, error)) throw error;
    context.warn(`${consequence}: ${error.message}`);
    return undefined;
  });

/** The steps that remove a member, whether it is running or down. */
export const leaveSteps: readonly Step<LeaveFacts>[] = [
  ...[gate, shrinkBeforeDrain, drain],
  { ...verifyDrain, isDone: ({ isMember: listed, runs }) => !listed || !runs },
  ...[shrink, stopApp, leave, forget, stop],
];

/** A rollback starts the application again. */
export const leaveStates: readonly StateName[] = [...leaveSteps.map(({ state }) => state), 'start-app'];

export const leaveOverrides: DeclaredOverrides = {
  'unavailable-queues':
    'continue even if the remaining replicas may lack messages, because their lag cannot be measured, or if the stream coordinator has no leader',
};
