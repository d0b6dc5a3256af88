import { answering, membersOf, type NodeAnswers, ownView } from '../checks/facts/snapshot.ts';
import { checkNames, notChecked, type Outcome, outcome } from '../checks/finding.ts';
import type { Cluster, Node } from '../cluster/cluster.ts';
import { askRuntime } from '../diagnosis/collect-facts.ts';
import { asUnknown } from '../errors.ts';
import { findGivenUp } from './given-up.ts';

/**
 * Asks the node tool of each node that gave no view, and that the others do not list. The node that answered may have
 * lost its data. If all nodes are members, nothing is asked. With `hurries`, a majority of the nodes is believed.
 */
export async function withToolViews(nodes: readonly NodeAnswers[], hurries: boolean): Promise<readonly NodeAnswers[]> {
  const members = membersOf(nodes);
  const silent = nodes.filter(({ name, view }) => view === undefined && !members.includes(name));
  if (silent.length === 0 || members.length === 0 || (hurries && members.length > silent.length)) return nodes;
  // The machines of these are probably off.
  const givenUp = (await findGivenUp(nodes))?.nodes ?? [];
  return Promise.all(
    nodes.map(async (one) => {
      const toolView = silent.includes(one) && !givenUp.includes(one.name) ? await viewByTool(one.node) : undefined;
      return toolView ? { ...one, toolView } : one;
    }),
  );
}

async function viewByTool(node: Node): Promise<NodeAnswers['toolView']> {
  const runtime = await askRuntime(node, 20_000).catch(asUnknown);
  const view = runtime?.application === 'running' ? runtime.view : undefined;
  return view?.members.map((name) => ({ name, running: view.running.includes(name) }));
}

/**
 * With -n, `known` are the members according to one node. If they are at most half of the config file's nodes, returns
 * the others: that node may have lost its data, or form a cluster of its own.
 */
export async function overlookedNodes(cluster: Cluster, known: readonly Node[]): Promise<readonly Node[]> {
  const listed = cluster.listedNames ?? [];
  const isKnown = (name: string) => known.some((node) => node.name === name);
  const others = listed.filter((name) => name.includes('@') && !isKnown(name));
  return others.length < listed.length / 2 || !listed.some(isKnown) ? [] : cluster.named(others);
}

const isApart = (node: NodeAnswers, nodes: readonly NodeAnswers[]): boolean =>
  ownView(node)?.length === 1 && membersOf(nodes).length > 1;

/** Checks of the whole cluster ask the first node, which must not be one that runs alone. */
export const membersFirst = (nodes: readonly NodeAnswers[]): readonly NodeAnswers[] =>
  nodes.toSorted((one, other) => Number(isApart(one, nodes)) - Number(isApart(other, nodes)));

/** What holds for a node that runs alone says nothing about the cluster. */
export function unseenCluster(nodes: readonly NodeAnswers[]): Outcome {
  const [first] = answering(nodes);
  if (first === undefined || !answering(nodes).every((node) => isApart(node, nodes))) return outcome([]);
  const checks = checkNames.filter((check) => !['members', 'running', 'clock'].includes(check));
  return notChecked(checks, `only ${first.name} answers over HTTP, and it is not connected to the other members`);
}
