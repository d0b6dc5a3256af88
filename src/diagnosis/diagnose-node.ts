import { checkDeadReplicas } from '../checks/inventory/inventory.ts';
import type { Cluster, Node } from '../cluster/cluster.ts';
import { collectFacts } from './collect-facts.ts';
import { diagnose } from './diagnose.ts';
import type { Incident } from './incident.ts';

/** Collects the facts and diagnoses one node. Changes nothing, and throws only for an interruption or a bug. */
export const diagnoseNode = async (cluster: Cluster, name: string): Promise<Incident | undefined> =>
  diagnose(name, await collectFacts(cluster, [name]));

/** Looks for dead replicas on a node that is otherwise sound. Throws if its node tool does not answer. */
export async function diagnoseReplicas(node: Node): Promise<Incident | undefined> {
  const [found] = await checkDeadReplicas({ name: node.name, node });
  if (found === undefined) return undefined;
  const { problem, advice } = found;
  return { node: node.name, cause: 'dead-replicas', problem, evidence: [], advice, remedy: 'rebuild-dead' };
}
