import { NoConnectionInTime } from '../api/errors.js';
import type { ManagementApi } from '../api/management-api.js';
import type { Overview } from '../api/overview.js';
import type { Node } from '../cluster/cluster.js';
import { isAddressOf, nodesBehind } from '../cluster/load-balancer.js';
import { Unavailable } from '../errors.js';
import type { CheckName, NotChecked } from './finding.js';
import { answering, askNodes, type NodeAnswers, rowOf } from './snapshot.js';

/**
 * Like `askNodes`, but marks the running nodes that this client has no way to ask. `entry` is the address that the user
 * gave for the whole cluster, if any. It may be a load balancer.
 */
export async function askNodesVia(
  nodes: readonly Node[],
  entry: ManagementApi | undefined,
): Promise<readonly NodeAnswers[]> {
  if (entry === undefined) return askNodes(nodes);
  const behind = nodes.length < 2 ? new Map<string, Overview>() : await nodesBehind(entry);
  const isBalanced = behind.size > 1;
  const answers = isBalanced ? await askThroughBalancer(nodes, entry, behind) : await askNodes(nodes);
  const isFront = !nodes.some(({ name }) => isAddressOf(entry, name));
  return answers.map((answer) => {
    const { name, problem } = answer;
    if (problem === undefined || rowOf(name, answers) === undefined) return answer;
    const why = 'why' in problem ? problem.why : undefined;
    const isUnconnected = problem instanceof NoConnectionInTime || (problem instanceof Unavailable && !problem.reached);
    // A node that refuses connections on the real management port has a problem of its own.
    const isShut = why === 'refused' && usesListenerPort(answer, answers);
    const isClientProblem =
      why === 'name' || (isUnconnected && (behind.has(name) || ((isFront || isBalanced) && !isShut)));
    return isClientProblem ? { ...answer, indirect: `it cannot be asked from here: ${problem.message}` } : answer;
  });
}

/** Takes one view of the cluster through the balancer. Only the overview says which node has answered. */
async function askThroughBalancer(
  nodes: readonly Node[],
  entry: ManagementApi,
  behind: ReadonlyMap<string, Overview>,
): Promise<readonly NodeAnswers[]> {
  const balanced = nodes.filter(({ address }) => address.url === entry.url).map((node) => withApi(node, entry));
  const others = nodes.filter(({ address }) => address.url !== entry.url);
  const [[shared], direct] = await Promise.all([askNodes(balanced.slice(0, 1)), askNodes(others)]);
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

const withApi = (node: Node, api: ManagementApi): Node => ({
  ...{ name: node.name, api, address: api, host: node.host, sudo: node.sudo },
  tool: (...call) => node.tool(...call),
  version: () => node.version(),
});

function usesListenerPort({ node }: NodeAnswers, answers: readonly NodeAnswers[]): boolean {
  const used = Number(new URL(node.address.url).port);
  return answering(answers).some(({ overview }) => overview.listeners?.some(({ port }) => port === used));
}

/** Checks that only the node itself can answer. */
const ownChecks: readonly CheckName[] = [
  'reach',
  'members',
  'listeners',
  'quorum',
  'metadata-store',
  'certificates',
  'clock',
];

/** Lists the checks that are missing for running nodes that could not be asked directly. */
export const notAskedDirectly = (nodes: readonly NodeAnswers[]): readonly NotChecked[] =>
  nodes.flatMap(({ name: node, indirect: reason, overview }) => {
    if (reason === undefined || rowOf(node, nodes) === undefined) return [];
    const checks: readonly CheckName[] = overview === undefined ? [...ownChecks, 'versions'] : ownChecks;
    return checks.map((check) => ({ check, node, reason }));
  });
