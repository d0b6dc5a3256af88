import type { Engine } from './engine.js';
import type { NodeStanding } from './event.js';
import { memberNamed } from './member.js';
import { nodeContext } from './node-context.js';
import { lookAt, type NodeFacts } from './node-facts.js';
import type { NodePlan } from './plan.js';
import type { NodeEnd, Retreat } from './procedure.js';
import { goBack, type WayBack, wayBackOf } from './way-back.js';

/** Plans the rollback that returns a half-done node to service as it was. */
export async function rollingRetreat(engine: Engine, node: NodePlan): Promise<Retreat> {
  if (memberNamed(engine, node.name) === undefined) {
    return { words: `${node.name} is no longer a member and will be left as it is`, go: async () => {} };
  }
  const way = await wayBackOf(engine, node);
  return { words: words(node, way), go: () => goBack(engine, node, way) };
}

function words({ name, packages }: NodePlan, way: WayBack): string | undefined {
  if (way === 'nothing') return undefined;
  if (way === 'revive') return `${name} is drained and will be revived`;
  if (way === 'start') return `${name} is down and will be started as it is`;
  const broker = packages.find((pack) => pack.name.includes('rabbitmq')) ?? packages[0];
  return `${name} is down: its previous packages will be restored (${broker?.name} ${broker?.version} and ${packages.length - 1} more), and it will be started`;
}

/**
 * Returns a node's state after an abort. A finished node stays done, but is reported as out of service if it has failed
 * since.
 */
export async function rollingEnd(engine: Engine, node: NodePlan): Promise<NodeEnd> {
  const member = memberNamed(engine, node.name);
  if (member === undefined) return { standing: 'to-do', inService: false };
  const facts = await lookAt(nodeContext(engine, member, node, 'gate'));
  const { phase, drained } = facts;
  return { standing: standingOf(node, facts), inService: (phase === 'replaced' || phase === 'untouched') && !drained };
}

function standingOf({ wasUp, standing, installed, candidate }: NodePlan, { phase, onTarget }: NodeFacts): NodeStanding {
  if (phase === 'replaced' || wasUp || standing === 'done') return 'done';
  // The only trace of a restart is a new process.
  const isChanged =
    candidate === undefined ? phase === 'down' || phase === 'starting' : onTarget && installed !== candidate;
  return isChanged ? 'half-way' : 'to-do';
}
