import { viewFrom } from '../checks/views.js';
import { CliError } from '../errors.js';
import type { Engine } from './engine.js';
import type { NodeProgress } from './event.js';
import type { Member } from './member.js';
import { nodeContext } from './node-context.js';
import { inspectNode } from './node-facts.js';
import type { NodePlan } from './plan.js';

/**
 * Orders the nodes of a resumed run with out-of-service nodes first, because no other turn can finish while they are
 * out. Inspects the nodes, since a run that was taken over has no local journal. Updates `progress`; a node in an
 * unknown state counts as half-way.
 */
export async function halfWayFirst(engine: Engine, progress: Map<string, NodeProgress>): Promise<readonly NodePlan[]> {
  const { plan, members } = engine;
  const outOfService = new Set<string>();
  const look = async (node: NodePlan): Promise<void> => {
    const member = members.find(({ name }) => name === node.name);
    if (member === undefined || progress.get(node.name) === 'done') return;
    const seen = await observeNode(engine, member, node);
    progress.set(node.name, seen === 'in service' ? 'to-do' : 'half-way');
    if (seen === 'out') outOfService.add(node.name);
  };
  await Promise.all(plan.nodes.map(look));
  return plan.nodes.toSorted((one, other) => Number(outOfService.has(other.name)) - Number(outOfService.has(one.name)));
}

/** Gets a node's state from its machine or, if that is unreachable, from its peers. Returns undefined if unknown. */
async function observeNode(
  engine: Engine,
  member: Member,
  node: NodePlan,
): Promise<'in service' | 'replaced' | 'out' | undefined> {
  const probes = [
    async () => {
      const { phase, drained } = await inspectNode(nodeContext(engine, member, node, 'gate'));
      if (phase === 'untouched') return 'in service';
      return phase === 'replaced' && !drained ? 'replaced' : 'out';
    },
    async () => {
      const views = await engine.fromPeers(member, viewFrom);
      const view = views.find(({ name }) => name === member.name);
      return view?.running === false || view?.drained ? 'out' : undefined;
    },
  ] as const;
  for (const probe of probes) {
    try {
      return await probe();
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
    }
  }
  return undefined;
}
