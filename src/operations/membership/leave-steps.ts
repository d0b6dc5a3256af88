import { isDrained, viewFrom } from '../../checks/views.js';
import { CheckFailed, TimedOut, Unavailable } from '../../errors.js';
import { runJob } from '../job.js';
import type { NodeContext } from '../node-context.js';
import { Paused } from '../paused.js';
import type { Step } from '../step.js';
import { becomesDrained, canDrain, maintain } from '../steps/drain.js';
import { othersAreWell } from '../steps/others-are-well.js';
import { verifyDrain } from '../steps/verify-drain.js';
import { changeReplicas, type Refused } from './change-replicas.js';
import { type Copies, copiesOn, isReplicated, majorityOf, titleOf } from './replicas.js';
import { tell } from './tell.js';

/** A leaving node's progress, as its peers see it. */
export interface LeaveFacts {
  /** The peers list it as a member. */
  readonly listed: boolean;
  /** The peers see it running. */
  readonly runs: boolean;
  readonly drained: boolean;
  /** Number of queues and streams with a replica on the node. */
  readonly replicas: number;
  /** How many of `replicas` would lose their majority in a drain. */
  readonly pairs: number;
}

/** Asks a peer about the leaving node. Throws if none answers. */
export async function lookAtLeaver(context: NodeContext): Promise<LeaveFacts> {
  const { member, engine, peers } = context;
  const [views, copies] = await Promise.all([
    engine.fromPeers(member, viewFrom),
    engine.fromPeers(member, (peer) => copiesOn(member.name, peer)),
  ]);
  const own = views.find(({ name }) => name === member.name);
  const runs = own?.running === true;
  return {
    ...{ listed: own !== undefined, runs, drained: runs && (await isDrained(member, peers)) },
    replicas: copies.filter(isReplicated).length,
    pairs: copies.filter((of) => isReplicated(of) && needsIt(of, member.name)).length,
  };
}

const gate: Step<LeaveFacts> = {
  state: 'gate',
  isDone: ({ listed }) => !listed,
  perform: async (context) => {
    await context.engine.lock.check();
    await context.wait(() => othersAreWell(context));
  },
};

/** True if the queue has no majority without this node, as with two replicas. It could then no longer remove a replica. */
const needsIt = ({ members, online }: Copies, node: string): boolean =>
  members.length > 1 && online.filter((name) => name !== node).length < majorityOf(members.length);

/** Before the drain, removes only the replicas that could not be removed after it. */
const shrinkPairs: Step<LeaveFacts> = {
  state: 'shrink',
  isDone: ({ pairs, drained }) => pairs === 0 || drained,
  perform: (context) => removeAll(context, needsIt),
};

/**
 * Runs after the drain has moved the leaders: removing a leader leaves its queue leaderless for a while (106 s observed
 * on 4.0.5).
 */
const shrink: Step<LeaveFacts> = {
  state: 'shrink',
  isDone: ({ replicas }) => replicas === 0,
  perform: (context) => removeAll(context, () => true),
};

async function removeAll(context: NodeContext, which: (of: Copies, node: string) => boolean): Promise<void> {
  const { engine, member } = context;
  let said = '';
  const kept = new Set<string>();
  await engine.lock.check();
  const ask = async (): Promise<true | string> => {
    const copies = await engine.fromPeers(member, (peer) => copiesOn(member.name, peer));
    const left = copies.filter((of) => isReplicated(of) && which(of, member.name) && !kept.has(titleOf(of)));
    if (left.length === 0) return true;
    const refused = await changeReplicas(context, 'delete', left);
    for (const { of } of refused.filter(isForForget)) kept.add(titleOf(of));
    said = refused.find((refusal) => !isForForget(refusal))?.said ?? said;
    return `${left.length} replica${left.length === 1 ? '' : 's'} to remove${said === '' ? '' : `: ${said}`}`;
  };
  // Queue members reported over HTTP are up to 5 s old.
  await context.wait(ask, { every: 3000, times: 2 });
  if (kept.size > 0)
    context.warn(
      `the node is down, so its stream replicas cannot be removed until it is forgotten: ${[...kept].join(', ')}`,
    );
}

/**
 * A stream replica cannot be removed from a node that is down (observed on 3.10.8). RabbitMQ removes it once the node
 * is no longer a member.
 */
const isForForget = ({ of, said }: Refused): boolean => of.type === 'stream' && said.includes('node_not_running');

const drain: Step<LeaveFacts> = {
  state: 'drain',
  applies: canDrain,
  isDone: ({ listed, runs, drained }) => !listed || !runs || drained,
  perform: async (context) => {
    await context.engine.lock.check();
    const others = await othersAreWell(context);
    if (others !== true) throw new Paused('drain', `not drained, because ${others}`, { node: context.member.name });
    const said = await maintain(context, 'drain');
    if (await becomesDrained(context, 30)) return;
    const why = said === '' ? '' : `: ${said}`;
    throw new Paused('drain', `${context.member.name} could not be drained${why}`, { node: context.member.name });
  },
};

/** Stops the node only if it holds no sole copy of a queue: one may have been declared since planning. */
const stopApp: Step<LeaveFacts> = {
  state: 'stop-app',
  isDone: ({ listed, runs }) => !listed || !runs,
  perform: async (context) => {
    const { engine, member } = context;
    await engine.lock.check();
    await context.wait(() => othersAreWell(context));
    if (!engine.plan.options.overrides.includes('queue-loss')) {
      const copies = await engine.fromPeers(member, (peer) => copiesOn(member.name, peer));
      const only = copies.filter(({ online }) => online.every((name) => name === member.name));
      if (only.length > 0) {
        const names = only.map(titleOf).join(', ');
        throw new Paused('stop-app', `these queues are only on ${member.name}: ${names}`, { node: member.name });
      }
    }
    await tell(context, member, 'rabbitmqctl', 'stop_app');
    await context.wait(async () => !(await lookAtLeaver(context)).runs || 'the other nodes still see it running');
  },
};

/** Resets the node if possible. This also clears its data, so that it cannot restart believing that it is a member. */
const leave: Step<LeaveFacts> = {
  state: 'leave',
  isDone: ({ listed }) => !listed,
  applies: async ({ member }) => (await probeOf(member))?.service === 'active',
  perform: async (context) => {
    const { engine, member } = context;
    await engine.lock.check();
    if ((await lookAtLeaver(context)).runs) {
      throw new Paused('leave', `${member.name} is running again`, { node: member.name });
    }
    try {
      await tell(context, member, 'rabbitmqctl', 'reset');
    } catch (error) {
      if (!(error instanceof CheckFailed)) throw error;
      context.warn(`it could not leave the cluster, so the other nodes will remove it: ${error.hint ?? error.message}`);
    }
  },
};

/** Makes the peers forget the node if they still list it. */
const forget: Step<LeaveFacts> = {
  state: 'forget',
  isDone: ({ listed }) => !listed,
  perform: async (context) => {
    const { engine, member, peers } = context;
    if ((await lookAtLeaver(context)).listed) {
      await engine.lock.check();
      await engine.fromPeers(member, (peer) => tell(context, peer, 'rabbitmqctl', 'forget_cluster_node', member.name));
    }
    await context.wait(async () => {
      const answers = await Promise.all(peers.map(async (of) => ({ of: of.name, views: await viewFrom(of) })));
      const still = answers.find(({ views }) => views.some(({ name }) => name === member.name));
      return still === undefined || `${still.of} still lists it as a member`;
    });
  },
};

/** Stops the broker. Otherwise it would run as a separate cluster that clients could mistake for this one. */
const stop: Step<LeaveFacts> = {
  state: 'stop',
  isDone: () => false,
  perform: async (context) => {
    const { member } = context;
    const probe = await probeOf(member);
    if (probe === undefined) {
      context.warn('its machine is unreachable: do not start its broker again with its current data');
      return;
    }
    if (probe.service === 'inactive' || probe.service === 'failed') return;
    const isOurs = context.engine.plan.options.packages !== 'command';
    if (isOurs && (probe.service === 'unknown' || probe.runner === 'container')) {
      const why =
        probe.runner === 'container' ? 'it is the main process of a container' : 'it was not found on its machine';
      context.warn(`its broker was not stopped, because ${why}: it keeps running as an empty standalone node`);
      return;
    }
    await runJob(context, 'stop', member.service.stopArgv);
  },
};

/** Returns undefined if the machine is unreachable: it may be permanently gone. */
export async function probeOf(member: NodeContext['member']) {
  try {
    return await member.service.probe();
  } catch (error) {
    if (error instanceof Unavailable || error instanceof TimedOut) return undefined;
    throw error;
  }
}

/** The steps that remove a member, whether it is running or down. */
export const leaveSteps: readonly Step<LeaveFacts>[] = [
  ...[gate, shrinkPairs, drain],
  { ...verifyDrain, isDone: ({ listed, runs }) => !listed || !runs },
  ...[shrink, stopApp, leave, forget, stop],
];
