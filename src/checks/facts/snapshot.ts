import { NoConnectionInTime } from '../../api/errors.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { type ClusterNode, listNodes } from '../../api/nodes.ts';
import { getFullOverview, type Overview } from '../../api/overview.ts';
import type { Queue } from '../../api/queues.ts';
import { whoAmI } from '../../api/users.ts';
import { pause } from '../../async/clock.ts';
import { hasBooted, listensForAmqp } from '../../cluster/booted.ts';
import type { Cluster, Node } from '../../cluster/cluster.ts';
import { isServerError } from '../../cluster/fallback.ts';
import { isAddressOf, nodesBehind } from '../../cluster/load-balancer.ts';
import { hostOf } from '../../config/addresses.ts';
import { asUnknown, CliError, Interrupted, Unavailable } from '../../errors.ts';
import {
  type CheckName,
  checkNames,
  checkNeeds,
  type Need,
  type NotChecked,
  type Obstacle,
  type Thresholds,
} from '../finding.ts';
import { statisticsOff } from './missing-data.ts';
import { explainingSilence, type Silence } from './silent-nodes.ts';

/** One node's own responses, or the error that prevented them. */
export interface NodeAnswers extends Pick<Silence, 'isMissed' | 'sight'> {
  readonly name: string;
  readonly node: Node;
  readonly overview?: Overview;
  /** This node's view of all nodes. */
  readonly view?: readonly ClusterNode[];
  /** The members and whether they run, from the node tool of a node without a `view`. */
  readonly toolView?: readonly ClusterNode[] | undefined;
  readonly problem?: CliError;
  /** True if the node answered `whoami`, which needs no peer. Its other requests may be waiting for a peer. */
  readonly answersWhoami: boolean;
  /** True if the node says that it has not ended its boot. */
  readonly isBooting?: boolean;
  /** Why this client cannot send a request to this very node. Any responses came through a load balancer. */
  readonly indirect?: string;
  /** Why the node tool could not replace the statistics of this node. */
  readonly withoutFigures?: string;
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
  /** True if notes and causes are shown, and so are worth further requests. */
  readonly hasNotes?: boolean;
  /** The only virtual hosts whose queues, shovels and links are checked. Undefined for all. */
  readonly vhosts?: readonly string[] | undefined;
  /** `hiddenVhosts` among those, or in another scope. It is asked once for all checks. */
  readonly hiddenVhosts?: (scope?: Pick<Snapshot, 'vhosts'>) => Promise<readonly string[]>;
  /** Passes the time before a second look. Without it, the first look counts. */
  readonly sleep?: (ms: number) => Promise<void>;
  /** Is called for each queue of the cluster that the checks list, also outside `vhosts`. */
  readonly onQueue?: ((queue: Queue) => void) | undefined;
  /**
   * `checkQueues` resolves it with the definitions and policies of all queues, so that no other check lists them again,
   * or with undefined if it has no such list. Absent if it does not run.
   */
  readonly queueList?: PromiseWithResolvers<readonly Queue[] | undefined> | undefined;
}

/** Queries all nodes in parallel, each through its own listener. A failure is recorded, not thrown. */
export function askNodes(nodes: readonly Node[]): Promise<readonly NodeAnswers[]> {
  const explain = explainingSilence(nodes);
  return Promise.all(
    nodes.map(async (node) => {
      const answers = askNode(node);
      const silence = async () => ({ name: node.name, node, ...(await explain(node)) });
      return (await Promise.race([answers, pause(1000)])) ?? Promise.race([answers, silence()]);
    }),
  );
}

/** Selects the objects of the virtual hosts that are checked. */
export const inScope =
  ({ vhosts }: Pick<Snapshot, 'vhosts'>) =>
  ({ vhost = '/' }: { readonly vhost?: string | undefined }): boolean =>
    vhosts?.includes(vhost) ?? true;

/** Returns the nodes that answered. */
export const answering = (nodes: readonly NodeAnswers[]): readonly AnsweringNode[] =>
  nodes.filter((node): node is AnsweringNode => node.view !== undefined);

/** Narrows a snapshot for checks that only the node itself can answer. */
export const askedDirectly = (snapshot: Snapshot): Snapshot => ({
  ...snapshot,
  nodes: snapshot.nodes.filter(({ indirect, isBooting }) => indirect === undefined && !isBooting),
});

export const ownView = ({ view, toolView }: Pick<NodeAnswers, 'view' | 'toolView'>) => view ?? toolView;

/** Returns a node's row from its own view, else from the first peer that sees it running. */
export function rowOf(name: string, nodes: readonly NodeAnswers[]): ClusterNode | undefined {
  const own = nodes.filter((node) => node.name === name);
  return [...own, ...nodes]
    .flatMap((node) => ownView(node) ?? [])
    .find((row) => row.name === name && row.running === true);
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
    const boot = listensForAmqp(overview.listeners, name) ? {} : await bootOf(node);
    return { name, node, overview, view, answersWhoami: true, ...boot };
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    // With Khepri, a node that still boots fails to list the members.
    const boot = isServerError(error) ? await bootOf(node) : {};
    const isOwnAddress = !('why' in error && error.why === 'another-node');
    return { name, node, problem: error, answersWhoami: isOwnAddress && (await answersWhoami), ...boot };
  }
}

/** Leaves a failed request to the checks of listeners and of reach, which report it. */
const bootOf = async (node: Node): Promise<Pick<NodeAnswers, 'isBooting'>> =>
  (await hasBooted(node).catch(asUnknown)) === false ? { isBooting: true } : {};

const columns = [
  ...['name', 'type', 'running', 'being_drained', 'partitions', 'uptime', 'enabled_plugins', 'os_pid'],
  ...['mem_used', 'mem_limit', 'mem_alarm', 'disk_free', 'disk_free_limit', 'disk_free_alarm', 'fd_used', 'fd_total'],
  ...['connection_created_details', 'channel_created_details'],
];

/**
 * Returns the member list that most nodes report. On a tie the longer list wins, because a reset node lists only
 * itself. Empty if no node answered.
 */
export function membersOf(nodes: readonly Pick<NodeAnswers, 'view' | 'toolView'>[]): readonly string[] {
  const counts = new Map<string, { readonly names: readonly string[]; votes: number }>();
  for (const view of nodes.map(ownView)) {
    if (view === undefined) continue;
    const names = view.flatMap(({ name }) => name ?? []).toSorted();
    const same = counts.get(names.join()) ?? { names, votes: 0 };
    same.votes += 1;
    counts.set(names.join(), same);
  }
  const ranked = [...counts.values()].toSorted((a, b) => b.votes - a.votes || b.names.length - a.names.length);
  return ranked[0]?.names ?? [];
}

/**
 * Like `askNodes`, but marks the running nodes that this client has no way to ask. `given` is the address that the user
 * gave for the whole cluster, if any. It may be a load balancer. `complete` may add views from other sources.
 */
export async function askNodesVia(
  nodes: readonly Node[],
  given: ManagementApi | undefined,
  complete = async (answers: readonly NodeAnswers[]) => answers,
): Promise<readonly NodeAnswers[]> {
  const direct = given === undefined ? await askNodes(nodes) : [];
  const entry = given ?? direct.find((answer) => isAnsweredByPeer(answer, nodes))?.node.address;
  if (entry === undefined) return complete(direct);
  const behind = nodes.length < 2 ? new Map<string, Overview>() : await nodesBehind(entry);
  const isBalanced = behind.size > 1;
  const asked = isBalanced ? await askThroughBalancer(nodes, entry, behind) : given ? await askNodes(nodes) : direct;
  const answers = await complete(asked);
  const isFront = !nodes.some(({ name }) => isAddressOf(entry, name));
  return answers.map((answer) => {
    const { name, problem } = answer;
    if (problem === undefined || rowOf(name, answers) === undefined) return answer;
    const why = 'why' in problem ? problem.why : undefined;
    const isUnconnected = problem instanceof NoConnectionInTime || (problem instanceof Unavailable && !problem.reached);
    // A node that refuses connections on the real management port has a problem of its own.
    const isShut = why === 'refused' && usesListenerPort(answer, answers);
    const isClientProblem =
      why === 'name' ||
      isAnsweredByPeer(answer, nodes) ||
      (isUnconnected && (behind.has(name) || ((isFront || isBalanced) && !isShut)));
    return isClientProblem ? { ...answer, indirect: `it cannot be asked from here: ${problem.message}` } : answer;
  });
}

/** True if all nodes have one URL that leads to another machine, as a port-forward does. */
function isAnsweredByPeer({ name, node, problem }: NodeAnswers, nodes: readonly Node[]): boolean {
  if (problem === undefined || !('why' in problem) || problem.why !== 'another-node') return false;
  // Nodes on one machine are found at their own ports, unless one of them has a problem.
  const isAloneOnHost = nodes.every((other) => other === node || hostOf(other.name) !== hostOf(name));
  return nodes.length > 1 && isAloneOnHost && nodes.every(({ address }) => address.url === node.address.url);
}

/** Takes one view of the cluster through the balancer. Only the overview says which node has answered. */
async function askThroughBalancer(
  nodes: readonly Node[],
  entry: ManagementApi,
  behind: ReadonlyMap<string, Overview>,
): Promise<readonly NodeAnswers[]> {
  const balanced = nodes.filter(({ address }) => address.url === entry.url).map((node) => withApi(node, entry));
  const others = nodes.filter(({ address }) => address.url !== entry.url);
  const [[first], direct] = await Promise.all([askNodes(balanced.slice(0, 1)), askNodes(others)]);
  // The balancer does not say which node is booting.
  const shared = first && { ...first, isBooting: false };
  if (shared?.view === undefined)
    return [...balanced.map((node) => ({ answersWhoami: false, ...shared, name: node.name, node })), ...direct];
  const indirect = 'the load balancer chooses which node answers';
  const answers = [
    ...balanced.map((node): NodeAnswers => ({ name: node.name, node, answersWhoami: behind.has(node.name), indirect })),
    ...direct,
  ];
  // In a partition, the view belongs to a node that it shows as running.
  const candidates = answers.filter(({ name, view }) => !view && rowOf(name, [shared]) !== undefined);
  const owner = candidates.find(({ name }) => behind.has(name)) ?? candidates[0];
  return answers.map((answer) => {
    const { name, node, view } = answer;
    const own = behind.get(name);
    if (answer === owner)
      return { ...shared, name, node: withApi(node, entry), overview: { ...shared.overview, ...own }, indirect };
    return view === undefined && own !== undefined ? { ...answer, overview: own, answersWhoami: true } : answer;
  });
}

/** Returns the node with all its requests sent to `api`, whichever node answers there. */
export const withApi = (node: Node, api: ManagementApi): Node => ({
  name: node.name,
  api,
  address: api,
  host: node.host,
  sudo: node.sudo,
  tool: (...call) => node.tool(...call),
  version: () => node.version(),
});

function usesListenerPort({ node }: NodeAnswers, answers: readonly NodeAnswers[]): boolean {
  const used = Number(new URL(node.address.url).port);
  return answering(answers).some(({ overview }) => overview.listeners?.some(({ port }) => port === used));
}

const checksWith = (matches: (need: Need) => boolean) => checkNames.filter((check) => matches(checkNeeds[check]));

/** Lists the checks that are missing for members that are down, do not answer, or could not be asked directly. */
export const notAsked = (nodes: readonly NodeAnswers[]): readonly NotChecked[] =>
  membersOf(nodes).flatMap((node) => {
    const { indirect, overview, view, isBooting } = nodes.find(({ name }) => name === node) ?? {};
    const lacking = (reason: string, obstacle: Obstacle) =>
      [
        ...checksWith((need) => Array.isArray(need) && need.includes(obstacle)),
        ...checksWith((need) => need === 'own-answer'),
        ...checksWith((need) => need === 'overview' && !overview),
      ].map((check) => ({ check, node, reason }));
    if (isBooting) return lacking('the node has not finished booting', 'booting');
    if (rowOf(node, nodes) === undefined) return lacking(nodeIsDown, 'down');
    if (indirect !== undefined) return lacking(indirect, 'indirect');
    return view === undefined ? lacking('the node does not answer', 'silent') : [];
  });

export const noView = 'no node reports on the cluster';
const nodeIsDown = 'the node is down';

/** Says why a member's row lacks the figure of a check. */
export function whyUnreported(check: CheckName, name: string, nodes: readonly NodeAnswers[]): string {
  if (rowOf(name, nodes) === undefined) return nodeIsDown;
  if (rowOf(name, answering(nodes)) === undefined) return 'no node that sees it answers over HTTP';
  const all = answering(nodes);
  const source = all.find((node) => node.name === name) ?? all[0];
  if (source?.overview.disable_stats !== true) return 'the node reports no value; it may have just started';
  return (['memory', 'disk', 'partitions'].includes(check) && source.withoutFigures) || statisticsOff;
}
