import { checkDeadReplicas } from '../checks/inventory/inventory.js';
import type { Cluster, Node } from '../cluster/cluster.js';
import { collectFacts } from './collect-facts.js';
import { diagnose } from './diagnose.js';
import type { Incident } from './incident.js';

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
