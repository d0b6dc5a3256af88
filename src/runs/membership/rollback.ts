import { isApplicationRunning, isDrained } from '../../checks/facts/views.ts';
import { allReplicasCommand } from '../../checks/queue-health/replica-commands.ts';
import { memberNamed } from '../../cluster/stored-runs/member.ts';
import type { NodeState } from '../../cluster/stored-runs/state-name.ts';
import { CliError } from '../../errors.ts';
import { type Engine, Paused } from '../engine/engine.ts';
import { runJob } from '../engine/job.ts';
import { type NodeContext, nodeContext } from '../engine/node-turn.ts';
import type { NodeAfterAbort, NodeStatusInput, Rollback } from '../engine/procedure.ts';
import type { NodeStatus } from '../progress/status-text.ts';
import type { NodePlan } from '../records/plan.ts';
import { revive } from '../steps/drain.ts';
import { runStepTool } from '../steps/node-tool.ts';
import { readJoinFacts } from './join-steps.ts';
import { probeIfReachable, readLeaveFacts } from './leave-steps.ts';

/** Rollback of a join: a member stays a member. A node that was stopped for joining is started standalone, possibly empty. */
export async function joinRollback(engine: Engine, node: NodePlan): Promise<Rollback> {
  const context = joiningNodeContext(engine, node);
  const { isMember, runs } = await readJoinFacts(context);
  if (isMember ? runs : await isApplicationRunning(context.member)) return { words: undefined, go: async () => {} };
  const description = isMember
    ? `${node.name} is a member; RabbitMQ will be started on it`
    : `${node.name} is not a member; it will be started standalone, without its old data if it was reset`;
  return { words: description, go: () => startJoiningNode(context) };
}

async function startJoiningNode(context: NodeContext): Promise<void> {
  const { member, engine } = context;
  await engine.lock.check();
  engine.emit({ event: 'state', node: member.name, state: 'start-app' });
  if ((await member.service.probe()).service !== 'active') await runJob(context, 'start', member.service.startArgv);
  await runStepTool(context, member, 'rabbitmqctl', 'start_app');
}

/** A node that has become a member is done. */
export async function joinEnd(engine: Engine, node: NodePlan): Promise<NodeAfterAbort> {
  const context = joiningNodeContext(engine, node);
  const { isMember, runs } = await readJoinFacts(context);
  return {
    standing: isMember ? 'done' : 'to-do',
    inService: isMember ? runs : await isApplicationRunning(context.member),
  };
}

/** Returns a joining node's progress, according to a member and the node itself. */
export async function joinStatus({ plan, node, member, done, seenBy }: NodeStatusInput): Promise<NodeStatus> {
  const seen = seenBy?.find(({ name }) => name === node.name);
  const isMember = seen !== undefined;
  if (isMember && seen.running) return { name: node.name, standing: done ? 'done' : 'half-way', running: node.from };
  try {
    const runs = await isApplicationRunning(member);
    const problem = isMember ? 'a member, but not seen running' : runs ? 'not a member yet' : 'stopped, not a member';
    return { name: node.name, standing: isMember || !runs ? 'half-way' : 'to-do', problem };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { name: node.name, standing: 'half-way', problem: `${plan.options.kind}: ${error.message}` };
  }
}

/** Returns the joining node's context for a state. */
export function joiningNodeContext(engine: Engine, node: NodePlan, state: NodeState = 'start-app'): NodeContext {
  const member = memberNamed(engine, node.name);
  if (member === undefined) throw new Paused('gate', `unknown node ${node.name}`, { node: node.name });
  return nodeContext(engine, member, node, state);
}

/**
 * Rollback of a removal: a node that is still a member returns to service without its removed replicas. A node that has
 * left stays out.
 */
export async function leaveRollback(engine: Engine, node: NodePlan): Promise<Rollback> {
  const context = leavingNodeContext(engine, node, 'drain');
  const { name } = node;
  const { isMember, runs, drained } = await readLeaveFacts(context);
  const replicasHint = `its removed replicas are not restored automatically. To add all replicas to it: ${allReplicasCommand(name)}`;
  if (isMember && drained) {
    return {
      words: `${name} is drained and will be revived; ${replicasHint}`,
      go: () => runInState(context, 'drain', revive),
    };
  }
  // A running runtime means that this run stopped the node. If it was stopped earlier, the runtime is down too.
  if (isMember && !runs && (await probeIfReachable(context.member))?.service === 'active') {
    return {
      words: `${name} is stopped and will be started; ${replicasHint}`,
      go: () => runInState(context, 'start-app', startLeavingNode),
    };
  }
  return { words: isMember ? undefined : `${name} has left the cluster and stays as it is`, go: async () => {} };
}

/** The maintenance status may survive the stop. */
async function startLeavingNode(context: NodeContext): Promise<void> {
  const { member, peers } = context;
  await runStepTool(context, member, 'rabbitmqctl', 'start_app');
  if (await isDrained(member, peers)) await revive(context);
}

async function runInState(
  context: NodeContext,
  state: NodeState,
  work: (stepContext: NodeContext) => Promise<void>,
): Promise<void> {
  const { engine, member } = context;
  await engine.lock.check();
  engine.emit({ event: 'state', node: member.name, state });
  await work(context);
}

/** A node that has left is done. */
export async function leaveEnd(engine: Engine, node: NodePlan): Promise<NodeAfterAbort> {
  const { isMember, runs, drained } = await readLeaveFacts(leavingNodeContext(engine, node, 'gate'));
  return { standing: isMember ? 'to-do' : 'done', inService: runs && !drained };
}

/** Returns a leaving node's progress, according to a peer. */
export async function leaveStatus({ node, done, drained, seenBy }: NodeStatusInput): Promise<NodeStatus> {
  const seen = seenBy?.find(({ name }) => name === node.name);
  if (seenBy === undefined) return { name: node.name, standing: 'half-way', problem: 'no other node answers' };
  if (seen === undefined)
    return { name: node.name, standing: done ? 'done' : 'half-way', problem: 'no longer a member' };
  const inMaintenance = drained?.has(node.name);
  return {
    name: node.name,
    standing: inMaintenance || !seen.running ? 'half-way' : 'to-do',
    ...(inMaintenance !== undefined && { drained: inMaintenance }),
    ...(!seen.running && { problem: 'a member, but down' }),
  };
}

/** Returns the leaving node's context for a state. */
export function leavingNodeContext(engine: Engine, node: NodePlan, state: NodeState): NodeContext {
  const member = memberNamed(engine, node.name);
  if (member === undefined) throw new Paused('gate', `unknown node ${node.name}`, { node: node.name });
  return nodeContext(engine, member, node, state);
}
