import { isApplicationRunning } from '../../checks/views.js';
import { memberNamed } from '../../cluster/runs/member.js';
import type { NodeState } from '../../cluster/runs/state-name.js';
import { CliError } from '../../errors.js';
import type { Engine } from '../engine/engine.js';
import { runJob } from '../engine/job.js';
import { type NodeContext, nodeContext } from '../engine/node-context.js';
import { Paused } from '../engine/paused.js';
import type { NodeAfterAbort, NodeStatusInput, Rollback } from '../engine/procedure.js';
import type { NodeStatus } from '../progress/status-text.js';
import type { NodePlan } from '../records/plan.js';
import { runStepTool } from '../steps/node-tool.js';
import { readJoinFacts } from './join-steps.js';

/** Rollback of a join: a member stays a member. A node that was stopped for joining is started standalone, possibly empty. */
export async function joinRollback(engine: Engine, node: NodePlan): Promise<Rollback> {
  const context = joiningNodeContext(engine, node);
  const { isMember, runs } = await readJoinFacts(context);
  if (isMember ? runs : await isApplicationRunning(context.member)) return { words: undefined, go: async () => {} };
  const description = isMember
    ? `${node.name} is a member; RabbitMQ will be started on it`
    : `${node.name} is not a member; it will be started standalone, without its old data if it was reset`;
  return { words: description, go: () => startAgain(context) };
}

async function startAgain(context: NodeContext): Promise<void> {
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
