import { type ClusterView, type NodeFacts, ownMembers, viewOf } from './facts.ts';

/** Running nodes that work together: each sees the others, and none reports a partition from them. */
export interface Side {
  readonly nodes: readonly NodeFacts[];
  readonly names: readonly string[];
  /** The members according to its first node. */
  readonly members: readonly string[];
  /** All its nodes list the same members. */
  readonly agrees: boolean;
}

/** Returns the side of a running node. A member that only this node reports as running counts in `names`. */
export function sideOf(node: NodeFacts, all: readonly NodeFacts[]): Side | undefined {
  const view = viewOf(node);
  if (view === undefined) return undefined;
  const nodes = all.filter((other) => other === node || (sees(view, other.name) && sees(viewOf(other), node.name)));
  const unasked = view.running.filter(
    (name) => sees(view, name) && !all.some((one) => one.name === name && viewOf(one)),
  );
  return {
    nodes,
    members: view.members,
    names: [...nodes.map(({ name }) => name), ...unasked].toSorted(),
    agrees: nodes.every((other) => ownMembers(other).join() === view.members.join()),
  };
}

const sees = (view: ClusterView | undefined, name: string): boolean =>
  view?.running.includes(name) === true && view.partitions?.includes(name) !== true;

/** Returns the largest side among these nodes. On a tie the longer member list wins, because an empty node lists only itself. */
export function largestSide(candidates: readonly NodeFacts[], all: readonly NodeFacts[]): Side | undefined {
  return candidates
    .flatMap((node) => sideOf(node, all) ?? [])
    .toSorted((one, other) => other.names.length - one.names.length || other.members.length - one.members.length)[0];
}

/** Compares the cluster id in a node's data with those of other nodes. */
export function compareData(node: NodeFacts, others: readonly NodeFacts[]): 'same' | 'different' | 'unknown' {
  const [own, theirs] = [clusterIds(node), others.flatMap(clusterIds)];
  if (own.length === 0 || theirs.length === 0) return 'unknown';
  return own.some((id) => theirs.includes(id)) ? 'same' : 'different';
}

/** The directory that the settings name says nothing about a broker that uses another one. */
function clusterIds({ machine, runtime }: NodeFacts): readonly string[] {
  const isInUse = runtime?.directory === undefined || runtime.directory === machine?.directory;
  return isInUse ? (machine?.data?.clusterIds ?? []) : [];
}
