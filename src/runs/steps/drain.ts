import { listFeatureFlags } from '../../api/feature-flags.ts';
import { listQueueRecords } from '../../api/queues.ts';
import { runningVersion } from '../../checks/facts/node-queries.ts';
import { drainedNodes, isDrained } from '../../checks/facts/views.ts';
import { joinNames } from '../../checks/finding.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { asUnknown, TimedOut, Unavailable } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { isLifted } from '../engine/consent.ts';
import { Paused } from '../engine/engine.ts';
import { hasReachedPhase } from '../engine/node-facts.ts';
import { checkPeersHealthy, type NodeContext, type Step } from '../engine/node-turn.ts';
import type { PollAnswer } from '../engine/wait-until.ts';
import { assertNoBacklog } from './count-backlog.ts';
import { type RemainingClients, watchClients } from './drained-clients.ts';
import { awaitQuorumSafe } from './replicas.ts';
import { noteConsumers } from './watch-consumers.ts';
import { noteFlows } from './watch-flows.ts';

/**
 * Puts the node into maintenance mode: clients and leaders move to other nodes. The state that its peers see decides
 * success, because the exit code may be 69 after a complete drain.
 */
export const drain: Step = {
  state: 'drain',
  applies: canDrain,
  isDone: (facts) => hasReachedPhase(facts, 'drained'),
  perform: async (context) => {
    await assertNoBacklog(context);
    for (const attempt of [1, 2]) {
      // Check again, because moving leaders takes time. Not on the retry: a half-drained node no longer answers.
      if (attempt === 1) await awaitQuorumSafe(context);
      if (attempt === 1) await noteFlows(context.engine, `the stop of ${context.member.name}`);
      if (attempt === 1) await noteConsumers(context, 'drain');
      await context.engine.lock.check();
      const others = await checkPeersHealthy(context);
      if (others !== true) throw new Paused('drain', `not drained, because ${others}`, { node: context.member.name });
      const toolError = await runMaintenanceCommand(context, 'drain');
      if (await becomesDrained(context, attempt === 1 ? 5 : 30)) return;
      context.warn(
        `rabbitmq-upgrade drain ended, but the node is not drained${toolError === '' ? '' : `: ${toolError}`}`,
      );
    }
    throw new Paused('drain', `${context.member.name} could not be drained`, { node: context.member.name });
  },
};

/** Takes a drained node back into service. */
export async function revive(context: NodeContext): Promise<void> {
  const toolError = await runMaintenanceCommand(context, 'revive');
  await context.wait(
    async () => {
      const drained = await isDrained(context.member, context.peers);
      return drained ? `the node is still in maintenance mode${toolError === '' ? '' : `: ${toolError}`}` : true;
    },
    { timeout: 60 },
  );
}

/**
 * Maintenance mode needs 3.8.8, and a feature flag before 3.11. It also needs peers to take over clients and leaders
 * and to confirm the drain.
 */
export async function canDrain({ member, peers, engine }: NodeContext): Promise<boolean> {
  if (peers.length === 0) return false;
  // A drained node has no listener. Its peers have the same feature flags.
  return (await hasMaintenanceMode(member).catch(asUnknown)) ?? engine.fromPeers(member, hasMaintenanceMode);
}

async function hasMaintenanceMode(member: Member): Promise<boolean> {
  const version = await runningVersion(member);
  if (!hasFeature(version, 'maintenance_mode')) return false;
  if (hasFeature(version, 'maintenance_mode_without_flag')) return true;
  const flags = await listFeatureFlags(member.node.api);
  return flags.some(({ name, state }) => name === 'maintenance_mode_status' && state === 'enabled');
}

/**
 * Runs the node tool and returns its error message, or '' on success. A lost connection or a timeout does not prove
 * failure either, so neither throws.
 */
export async function runMaintenanceCommand(context: NodeContext, command: 'drain' | 'revive'): Promise<string> {
  const { member, timeout, engine } = context;
  const options = { deadline: timeout * 1000, signal: engine.signal };
  try {
    const run = () => member.node.tool('rabbitmq-upgrade', [command], options);
    const { code, stderr } = await engine.stopwatch.waiting(run);
    return code === 0 ? '' : stderr.trim().split('\n').at(-1) || `code ${code}`;
  } catch (error) {
    if (error instanceof Unavailable || error instanceof TimedOut) return error.message;
    throw error;
  }
}

export async function becomesDrained(context: NodeContext, seconds: number): Promise<boolean> {
  const { member, peers } = context;
  try {
    await context.wait(async () => (await isDrained(member, peers)) || 'the node is being drained', {
      timeout: Math.min(seconds, context.timeout),
    });
    return true;
  } catch (error) {
    if (error instanceof TimedOut) return false;
    throw error;
  }
}

/** Waits until a peer sees the node in maintenance mode, without clients and leading no quorum queue that has other members. */
export const verifyDrain: Step = {
  state: 'verify-drain',
  applies: canDrain,
  isDone: (facts) => hasReachedPhase(facts, 'stopping'),
  perform: async (context) => {
    const { engine, member } = context;
    const askForClients = watchClients(member);
    let streams: RemainingClients['streams'] = [];
    const ask = async (peer: Member): Promise<PollAnswer> => {
      if (!(await drainedNodes(peer)).has(member.name))
        return `${peer.name} does not see the node in maintenance mode yet`;
      const { closing, ...staying } = await askForClients(peer);
      streams = staying.streams;
      if (closing.length === 0) return checkLeadersMoved(peer, context);
      const reason = `${counted(closing.length, 'connection')} to close${usersOf(closing)}`;
      return { reason, left: closing.length, unit: 'clients' };
    };
    await context.wait(() => engine.fromPeers(member, ask));
    if (streams.length > 0)
      context.note(
        `a drain does not close connections of the stream protocol, so these stay open until the node stops: ${counted(streams.length, 'connection')}${usersOf(streams)}`,
      );
  },
};

function usersOf(connections: readonly { readonly user?: string }[]): string {
  const users = [...new Set(connections.flatMap(({ user }) => user ?? []))];
  return users.length === 0 ? '' : `, of ${joinNames(users)}`;
}

async function checkLeadersMoved(peer: Member, { member, engine }: NodeContext): Promise<PollAnswer> {
  const queues = await listQueueRecords(peer.node.api, undefined, ['type', 'node', 'leader', 'members']);
  // The drain stops the node's replicas, and one of two replicas cannot elect itself.
  const mayBeUnavailable = isLifted(engine, 'unavailable-queues');
  const fewest = mayBeUnavailable ? 3 : 2;
  // Before 3.13, a queue whose leader has stopped names none until the election ends.
  const isLed = (by: string | undefined) => by === member.name || (by === '' && !mayBeUnavailable);
  const { length: left } = queues.filter(
    ({ type, node, leader, members = [] }) =>
      type === 'quorum' && isLed(node ?? leader) && members.includes(member.name) && members.length >= fewest,
  );
  const reason = `${left} quorum queue${left === 1 ? ' is' : 's are'} still led by this node`;
  return left === 0 || { reason, left, unit: 'leaders' };
}
