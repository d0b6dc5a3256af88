import { allReplicasCommand } from '../../checks/replica-commands.js';
import { isDrained } from '../../checks/views.js';
import { memberNamed } from '../../cluster/runs/member.js';
import type { NodeState } from '../../cluster/runs/state-name.js';
import type { Engine } from '../engine/engine.js';
import { type NodeContext, nodeContext } from '../engine/node-context.js';
import { Paused } from '../engine/paused.js';
import type { NodeAfterAbort, NodeStatusInput, Rollback } from '../engine/procedure.js';
import type { NodeStatus } from '../progress/status-text.js';
import type { NodePlan } from '../records/plan.js';
import { revive } from '../steps/drain.js';
import { runStepTool } from '../steps/node-tool.js';
import { probeIfReachable, readLeaveFacts } from './leave-steps.js';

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
      go: () => runInState(context, 'start-app', startAgain),
    };
  }
  return { words: isMember ? undefined : `${name} has left the cluster and stays as it is`, go: async () => {} };
}

/** The maintenance status may survive the stop. */
async function startAgain(context: NodeContext): Promise<void> {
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
    ...{ name: node.name, standing: inMaintenance || !seen.running ? 'half-way' : 'to-do' },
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
