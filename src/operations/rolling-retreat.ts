import type { Engine } from './engine.js';
import type { NodeProgress } from './event.js';
import { memberNamed } from './member.js';
import { nodeContext } from './node-context.js';
import { inspectNode, type NodeFacts } from './node-facts.js';
import type { NodePlan } from './plan.js';
import type { NodeAfterAbort, Rollback } from './procedure.js';
import { chooseRollback, type RollbackAction, rollBack } from './way-back.js';

/** Plans the rollback that returns a half-done node to service as it was. */
export async function planRollingRollback(engine: Engine, node: NodePlan): Promise<Rollback> {
  if (memberNamed(engine, node.name) === undefined) {
    return { words: `${node.name} is no longer a member and will be left as it is`, go: async () => {} };
  }
  const action = await chooseRollback(engine, node);
  return { words: describeRollback(node, action), go: () => rollBack(engine, node, action) };
}

function describeRollback({ name, packages }: NodePlan, action: RollbackAction): string | undefined {
  if (action === 'nothing') return undefined;
  if (action === 'revive') return `${name} is drained and will be revived`;
  if (action === 'start') return `${name} is down and will be started as it is`;
  const broker = packages.find((pack) => pack.name.includes('rabbitmq')) ?? packages[0];
  return `${name} is down: its previous packages will be restored (${broker?.name} ${broker?.version} and ${packages.length - 1} more), and it will be started`;
}

/**
 * Returns a node's state after an abort. A finished node stays done, but is reported as out of service if it has failed
 * since.
 */
export async function rollingStateAfterAbort(engine: Engine, node: NodePlan): Promise<NodeAfterAbort> {
  const member = memberNamed(engine, node.name);
  if (member === undefined) return { standing: 'to-do', inService: false };
  const facts = await inspectNode(nodeContext(engine, member, node, 'gate'));
  const { phase, drained } = facts;
  return {
    standing: progressAfterAbort(node, facts),
    inService: (phase === 'replaced' || phase === 'untouched') && !drained,
  };
}

function progressAfterAbort(
  { wasUp, standing, installed, candidate }: NodePlan,
  { phase, onTarget }: NodeFacts,
): NodeProgress {
  if (phase === 'replaced' || wasUp || standing === 'done') return 'done';
  // The only trace of a restart is a new process.
  const isChanged =
    candidate === undefined ? phase === 'down' || phase === 'starting' : onTarget && installed !== candidate;
  return isChanged ? 'half-way' : 'to-do';
}
