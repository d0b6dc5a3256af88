import { type ClusterNode, listNodes } from '../api/nodes.js';
import { getFullOverview, type Overview } from '../api/overview.js';
import { whoAmI } from '../api/users.js';
import type { Cluster, Node } from '../cluster/cluster.js';
import { CliError, Interrupted } from '../errors.js';
import type { Thresholds } from './thresholds.js';

/** One node's own responses, or the error that prevented them. */
export interface NodeAnswers {
  readonly name: string;
  readonly node: Node;
  readonly overview?: Overview;
  /** This node's view of all nodes. */
  readonly view?: readonly ClusterNode[];
  readonly problem?: CliError;
  /** True if the node answered `whoami`, which needs no peer. Its other requests may be waiting for a peer. */
  readonly answersWhoami: boolean;
  /** Why this client cannot send a request to this very node. Any responses came through a load balancer. */
  readonly indirect?: string;
}

/** A node that has answered. */
export type AnsweringNode = NodeAnswers & Required<Pick<NodeAnswers, 'overview' | 'view'>>;

/** Input of the checks: each node's view and the thresholds. */
export interface Snapshot {
  readonly cluster: Cluster;
  readonly limits: Thresholds;
  readonly nodes: readonly NodeAnswers[];
  /** True if SSH must not be used. */
  readonly apiOnly: boolean;
}

/** Queries all nodes in parallel, each through its own listener. A failure is recorded, not thrown. */
export const askNodes = (nodes: readonly Node[]): Promise<readonly NodeAnswers[]> => Promise.all(nodes.map(askNode));

/** Returns the nodes that answered. */
export const answering = (nodes: readonly NodeAnswers[]): readonly AnsweringNode[] =>
  nodes.filter((node): node is AnsweringNode => node.view !== undefined);

/** Narrows a snapshot for checks that only the node itself can answer. */
export const askedDirectly = (snapshot: Snapshot): Snapshot => ({
  ...snapshot,
  nodes: snapshot.nodes.filter(({ indirect }) => indirect === undefined),
});

/** Returns a node's row from its own view, else from the first peer that sees it running. */
export function rowOf(name: string, nodes: readonly NodeAnswers[]): ClusterNode | undefined {
  const own = nodes.filter((node) => node.name === name);
  return [...own, ...nodes].flatMap(({ view = [] }) => view).find((row) => row.name === name && row.running === true);
}

async function askNode(node: Node): Promise<NodeAnswers> {
  const { name, api } = node;
  // Even the request that identifies the node waits for a frozen peer (seen on 4.0.5).
  const answersWhoami = whoAmI(node.address).then(
    () => true,
    () => false,
  );
  try {
    const [overview, view] = await Promise.all([getFullOverview(api), listNodes(api, columns)]);
    return { name, node, overview, view, answersWhoami: true };
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return { name, node, problem: error, answersWhoami: await answersWhoami };
  }
}

const columns = [
  ...['name', 'type', 'running', 'being_drained', 'partitions', 'uptime', 'enabled_plugins'],
  ...['mem_used', 'mem_limit', 'mem_alarm', 'disk_free', 'disk_free_limit', 'disk_free_alarm', 'fd_used', 'fd_total'],
  ...['connection_created_details', 'channel_created_details'],
];

/**
 * Returns the member list that most nodes report. On a tie the longer list wins, because a reset node lists only
 * itself. Empty if no node answered.
 */
export function membersOf(nodes: readonly Pick<NodeAnswers, 'view'>[]): readonly string[] {
  const counts = new Map<string, { readonly names: readonly string[]; votes: number }>();
  for (const { view } of nodes) {
    if (view === undefined) continue;
    const names = view.flatMap(({ name }) => name ?? []).toSorted();
    const same = counts.get(names.join()) ?? { names, votes: 0 };
    same.votes += 1;
    counts.set(names.join(), same);
  }
  const ranked = [...counts.values()].toSorted((a, b) => b.votes - a.votes || b.names.length - a.names.length);
  return ranked[0]?.names ?? [];
}
