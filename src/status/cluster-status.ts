import { type FeatureFlag, listFeatureFlags } from '../api/feature-flags.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { type ClusterNode, listNodes } from '../api/nodes.ts';
import { getFullOverview, getOverview, identityColumns, type Overview } from '../api/overview.ts';
import type { Cluster, Node } from '../cluster/cluster.ts';
import { isAddressOf, nodesBehind } from '../cluster/load-balancer.ts';
import { CliError, Unavailable } from '../errors.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { getAlarms } from './node-check.ts';

/** The data of `cluster_status`, gathered over HTTP and printed in three formats. */
export interface ClusterStatus {
  readonly clusterName: string;
  readonly clusterTags: Readonly<Record<string, unknown>>;
  readonly discNodes: readonly string[];
  readonly ramNodes: readonly string[];
  readonly runningNodes: readonly string[];
  readonly nodes: readonly MemberStatus[];
  readonly alarms: readonly Alarm[];
  /** A node and the peers it cannot reach. */
  readonly partitions: readonly (readonly [string, readonly string[]])[];
  readonly featureFlags: readonly FeatureFlag[];
  readonly rabbitmqVersion: string;
  /** Reasons for missing HTTP data, each phrased to end a sentence. The affected fields are undefined. */
  readonly gaps: readonly string[];
}

/** One running member. */
export interface MemberStatus {
  readonly name: string;
  readonly productName: string;
  readonly rabbitmqVersion: string | undefined;
  readonly erlangRelease: string | undefined;
  readonly cpuCores: number | undefined;
  readonly underMaintenance: boolean;
  readonly listeners: readonly Listener[];
}

export interface Listener {
  readonly node: string;
  readonly protocol: string;
  readonly address: string;
  readonly port: number;
}

export interface Alarm {
  readonly node: string;
  readonly resource: 'memory' | 'disk' | 'file_descriptors';
}

/**
 * Fetches the node's view of the cluster, and node-local facts from the other running members. A member that does not
 * answer (drained, or its port is blocked) leaves a gap. Propagates errors from the node's own API.
 */
export async function gatherClusterStatus(node: Node, cluster: Cluster): Promise<ClusterStatus> {
  const { api, overview } = await fetchNodeOverview(node, cluster);
  // Behind a load balancer, this may be another node than the target.
  const answering = overview.node ?? node.name;
  // Query configured nodes early if they have listeners, and so are running. A tunnel to any other would be wasted.
  const alive = new Set(overview.listeners?.map((listener) => listener.node));
  // An overview that did not come over HTTP stands in for one that waits for a peer, as those of the others would.
  const reportsAllVersions =
    'isStandIn' in overview ||
    (isPlainProduct(overview) && hasFeature(overview.rabbitmq_version ?? '', 'erlang_release_of_members'));
  const early = reportsAllVersions ? [] : cluster.nodes.filter(({ name }) => alive.has(name) && name !== answering);
  const pending = new Map(early.map((peer) => [peer.name, queryPeer(peer.name, async () => peer)]));
  for (const replies of pending.values()) replies.catch(() => {});
  const [nodes, featureFlags, alarms] = await Promise.all([
    listNodes(api, columns),
    listFeatureFlags(api),
    getAlarms(api),
  ]);
  const running = nodes.filter((member) => member.running === true);
  const others = running.filter((member) => nameOf(member) !== answering);
  const peerNamed = async (name: string) => (await cluster.named([name]))[0];
  const direct = await Promise.all(
    others.map((member): ReturnType<typeof queryPeer> | PeerReply => {
      const name = nameOf(member);
      // A member on an older version must be queried directly.
      if (reportsAllVersions && member.erlang_version !== undefined) return [name, member];
      return pending.get(name) ?? queryPeer(name, () => peerNamed(name));
    }),
  );
  const replies = await completeThroughBalancer(direct, node);
  const overviews = new Map<string, PeerReply[1]>([[answering, overview], ...replies]);
  const members = running.map((member) => memberStatus(member, overview, overviews.get(nameOf(member))));
  return {
    clusterName: overview.cluster_name ?? '',
    clusterTags: overview.cluster_tags ?? {},
    discNodes: nodes.filter((member) => member.type !== 'ram').map(nameOf),
    ramNodes: nodes.filter((member) => member.type === 'ram').map(nameOf),
    runningNodes: running.map(nameOf),
    nodes: members,
    alarms,
    partitions: running
      .filter(({ partitions = [] }) => partitions.length > 0)
      .map((member) => [nameOf(member), member.partitions ?? []]),
    featureFlags,
    rabbitmqVersion: overview.rabbitmq_version ?? '',
    gaps: [
      ...replies.flatMap(([name, answer]) =>
        answer instanceof CliError ? [`${name} does not answer over HTTP (${answer.message})`] : [],
      ),
      ...members
        .filter(({ cpuCores }) => cpuCores === undefined)
        .map(({ name }) => `HTTP has no statistics for ${name} yet`),
      ...running
        .filter((member) => member.being_drained === undefined && overviews.get(nameOf(member)) instanceof CliError)
        .map((member) => `the maintenance status of ${nameOf(member)} was not checked`),
    ],
  };
}

/** The printed columns of /api/nodes. The full response has 70 numbers per node. */
const columns = 'name type running being_drained processors partitions erlang_version rabbitmq_version'.split(' ');

const overviewColumns = [
  ...identityColumns,
  'product_name',
  'product_version',
  'cluster_name',
  'cluster_tags',
  'listeners',
];

/** False for a distribution with its own product name or version, which each node reports only for itself. */
const isPlainProduct = ({ product_name, product_version, rabbitmq_version }: Overview): boolean =>
  product_name === 'RabbitMQ' && product_version === rabbitmq_version;

type PeerReply = readonly [name: string, answer: Pick<Overview, VersionField> | CliError];
type VersionField = 'product_name' | 'product_version' | 'rabbitmq_version' | 'erlang_version';

/**
 * Fetches the overview first. It names the answering node, which saves an identity check, and a wrong password causes
 * only one failed login.
 */
async function fetchNodeOverview(
  node: Node,
  cluster: Cluster,
): Promise<{ readonly api: ManagementApi; readonly overview: Overview }> {
  const address = cluster.watched?.(node, node.address) ?? node.address;
  const overview = await getFullOverview(address, overviewColumns);
  if (overview.node === node.name) return { api: address, overview };
  try {
    return { api: node.api, overview: await getFullOverview(node.api, overviewColumns) };
  } catch (error) {
    if (!(error instanceof Unavailable) || !(await nodesBehind(node.address)).has(node.name)) throw error;
    return { api: node.address, overview };
  }
}

/** A peer that has no address of its own may answer at the target's address, if that is a load balancer. */
async function completeThroughBalancer(replies: readonly PeerReply[], node: Node): Promise<readonly PeerReply[]> {
  if (!replies.some(([, answer]) => answer instanceof CliError) || isAddressOf(node.address, node.name)) return replies;
  const behind = await nodesBehind(node.address);
  return replies.map(([name, answer]) => [name, behind.get(name) ?? answer]);
}

/** Queries a peer directly: before 4.3, each node reports only its own Erlang release. */
async function queryPeer(name: string, find: () => Promise<Node | undefined>): Promise<PeerReply> {
  try {
    const peer = await find();
    if (peer === undefined) throw new Unavailable('it is no longer a member');
    const answer = await getOverview(peer.address, [...identityColumns, 'product_name', 'product_version']);
    const own = answer.node === name ? answer : await getOverview(peer.api);
    if ((own.node ?? name) !== name) throw new Unavailable(`${peer.api.url} is answered by ${own.node}`);
    return [name, own];
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return [name, error];
  }
}

function memberStatus(member: ClusterNode, view: Overview, answer: PeerReply[1] | undefined): MemberStatus {
  const name = nameOf(member);
  const versions = answer instanceof CliError ? undefined : answer;
  return {
    name,
    productName: versions?.product_name ?? 'RabbitMQ',
    rabbitmqVersion: versions?.product_version ?? versions?.rabbitmq_version,
    erlangRelease: versions?.erlang_version,
    // A node that has just joined has no statistics for a few seconds; zero cores would be wrong.
    cpuCores: member.processors || undefined,
    // 3.8 and 3.10 lack this field. Draining suspends the HTTP listener, so a node that answered counts as in service,
    // although `resume_listeners` or a change of plugins can open the listener of a drained node.
    underMaintenance: member.being_drained === true,
    listeners: (view.listeners ?? []).flatMap(({ node, protocol, ip_address, port }) =>
      node === name && protocol !== undefined && port !== undefined
        ? [{ node, protocol, address: ip_address ?? '', port }]
        : [],
    ),
  };
}

const nameOf = (member: ClusterNode): string => member.name ?? '';
