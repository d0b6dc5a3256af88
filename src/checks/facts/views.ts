import { type ClusterNode, listNodes } from '../../api/nodes.ts';
import { asRecord } from '../../api/shapes.ts';
import { hasBooted } from '../../cluster/booted.ts';
import type { Member, RunNodes } from '../../cluster/stored-runs/member.ts';
import { type RunOptions, replacedNode } from '../../cluster/stored-runs/run-options.ts';
import { requireEpmd, ToolCannotConnect } from '../../cluster/tool-connection.ts';
import { CheckFailed, CliError, TimedOut, Unavailable } from '../../errors.ts';
import { type BrokerProbe, isDown } from '../../machines/broker/broker-service.ts';
import { commandOnMachine, commandToType } from '../../text/advice.ts';
import { askNodeTool, askNodeToolOrThrow, type NamedNode } from './node-queries.ts';

/** A node as seen by a peer or by itself. */
export interface NodeView {
  readonly name: string;
  readonly running: boolean;
  /** Undefined if the HTTP API does not report it (before 3.11.19, 3.12.1). */
  readonly drained: boolean | undefined;
  /** Undefined if the node has no statistics. To decide on partitions, use `viewWithPartitions`. */
  readonly partitions: readonly string[] | undefined;
  readonly ram: boolean;
  /** Uptime in ms. */
  readonly uptime: number | undefined;
}

const columns = ['name', 'running', 'being_drained', 'partitions', 'type', 'uptime'];

/** Returns this member's view of all nodes, from its own HTTP listener. Throws API errors. */
export async function viewFrom(member: NamedNode): Promise<readonly NodeView[]> {
  return viewsOf(await listNodes(member.node.api, columns));
}

/** Like `viewFrom`, but asks the node tool for the partitions if HTTP lacks them. Throws the errors of either. */
export async function viewWithPartitions(member: NamedNode): Promise<readonly NodeView[]> {
  return viewsOf(await withPartitions(member, await listNodes(member.node.api, columns)));
}

/** Adds the partitions from the node tool if no row has them, as with the statistics off. Throws the tool's errors. */
export async function withPartitions(member: NamedNode, rows: readonly ClusterNode[]): Promise<readonly ClusterNode[]> {
  if (rows.some(({ partitions }) => partitions !== undefined)) return rows;
  if (rows.length < 2) return rows.map((row) => ({ ...row, partitions: [] }));
  const { partitions } = (await askNodeToolOrThrow(member, 'rabbitmqctl', 'cluster_status')).json;
  if (partitions === undefined)
    throw new CheckFailed(`rabbitmqctl cluster_status on ${member.name} does not report partitions`);
  return rows.map((row) => (row.running ? { ...row, partitions: namesIn(asRecord(partitions)[row.name ?? '']) } : row));
}

/** Converts the response of /api/nodes to views. */
export const viewsOf = (nodes: readonly ClusterNode[]): readonly NodeView[] =>
  nodes.map((node) => ({
    name: node.name ?? '',
    running: node.running === true,
    drained: node.being_drained,
    partitions: node.partitions,
    ram: node.type === 'ram',
    uptime: node.uptime,
  }));

/**
 * Returns the nodes that `via` sees under maintenance, over HTTP with fallback to the node tool. Throws the errors of
 * either.
 */
export async function drainedNodes(via: NamedNode, views?: readonly NodeView[]): Promise<ReadonlySet<string>> {
  const known = views ?? (await viewFrom(via));
  const reported = known.filter((view) => view.drained !== undefined);
  if (reported.length > 0) return new Set(reported.filter((view) => view.drained).map((view) => view.name));
  return drainedByTool(via);
}

/**
 * True if a running node is under maintenance. Asks the first peer that sees the node, since a partitioned peer cannot
 * know. Falls back to the node tool. If that fails while a peer sees the node down, the broker is still starting.
 * Throws if neither a peer nor the node tool knows, or the machine is unreachable.
 */
export async function isDrained(member: NamedNode, peers: readonly NamedNode[]): Promise<boolean> {
  let mayBeStarting = peers.length === 0;
  for (const peer of peers) {
    try {
      const views = await viewFrom(peer);
      if (views.some(({ name, running }) => name === member.name && running))
        return (await drainedNodes(peer, views)).has(member.name);
      mayBeStarting = true;
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
    }
  }
  try {
    return (await drainedByTool(member)).has(member.name);
  } catch (error) {
    if (error instanceof CheckFailed && mayBeStarting) return false;
    throw error;
  }
}

async function drainedByTool(via: NamedNode): Promise<ReadonlySet<string>> {
  const { json } = await askNodeToolOrThrow(via, 'rabbitmqctl', 'cluster_status');
  const states = Object.entries(asRecord(json.maintenance_status));
  // "not under maintenance", "marked for maintenance"; up to 3.12 with colours in it.
  return new Set(states.filter(([, text]) => !/not under/.test(String(text))).map(([name]) => name));
}

/** A node's own view of its cluster. */
export interface LocalClusterView {
  readonly members: readonly string[];
  /** The version of each running member. */
  readonly running: Readonly<Record<string, string>>;
  /** Nodes that it considers partitioned. */
  readonly partitioned: readonly string[];
}

/**
 * Uses the node tool, because a fresh installation may have no HTTP API yet. Throws CheckFailed if the application is
 * not running.
 */
export async function readLocalView(member: Member): Promise<LocalClusterView> {
  const { json } = await askNodeToolOrThrow(member, 'rabbitmqctl', 'cluster_status');
  const versions = Object.entries(asRecord(json.versions));
  return {
    members: [...new Set([...namesIn(json.disk_nodes), ...namesIn(json.ram_nodes)])].toSorted(),
    running: Object.fromEntries(versions.map(([name, version]) => [name, versionIn(version)])),
    partitioned: Object.keys(asRecord(json.partitions)),
  };
}

/**
 * True if the RabbitMQ application is running, not just the Erlang runtime. Throws like `askNodeTool`. Pass the machine's
 * `probe` if "stopped" would skip a guard, but not while waiting for a start, during which epmd may still be absent.
 */
export async function isApplicationRunning(
  member: NamedNode & Partial<Pick<Member, 'service'>>,
  probe?: BrokerProbe,
): Promise<boolean> {
  try {
    const answer = await askNodeTool(member, 'rabbitmq-diagnostics', 'check_running');
    if (probe?.service === 'active') requireEpmd(member.name, answer);
    return answer.code === 0;
  } catch (error) {
    // The machine knows of a stopped broker also if the node's name leads elsewhere.
    if (error instanceof ToolCannotConnect && member.service && isDown(await member.service.probe())) return false;
    throw error;
  }
}

const namesIn = (list: unknown): readonly string[] => (Array.isArray(list) ? list.map(String) : []);

/** `{"rabbitmq_version":"4.0.5"}`; 3.8.9 says it in a sentence. */
const versionIn = (value: unknown): string => {
  const text = typeof value === 'string' ? value : String(asRecord(value).rabbitmq_version ?? '');
  return /\d+\.\d+\.\d+/.exec(text)?.[0] ?? '';
};

/**
 * Returns true if every other member reports that it runs, is not drained and sees no partition; otherwise the problem.
 * This keeps two nodes from being out of service at once.
 */
export async function checkPeers(
  member: Member,
  peers: readonly Member[],
  runNodes: RunNodes,
  options: RunOptions,
): Promise<true | string> {
  // Joining and leaving nodes may or may not be listed as members.
  const outside = runNodes.outsiders.map(({ name }) => name);
  const all = runNodes.members.map(({ name }) => name).toSorted();
  const leavingNode = replacedNode(options);
  const results = await Promise.allSettled(
    peers.map(async (peer) => {
      const [views, isBooted] = await Promise.all([viewWithPartitions(peer), hasBooted(peer.node)]);
      return { peer, views, isBooted };
    }),
  );
  const answers = results.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  const first = answers[0];
  // If HTTP does not report drained nodes, one node tool call reports them for all members.
  const reportedDrained = first === undefined ? new Set<string>() : await drainedNodes(first.peer, first.views);
  const booted = answers.filter(({ isBooted }) => isBooted).map(({ peer }) => peer.name);
  for (const { peer, views, isBooted } of answers) {
    // With Mnesia, the members report a node as running while it still boots.
    if (isBooted === false) return `${peer.name} has not finished booting`;
    const staying = views.filter(({ name }) => name !== leavingNode);
    const drained = new Set([...reportedDrained, ...views.filter((view) => view.drained).map(({ name }) => name)]);
    if (leavingNode !== undefined) drained.delete(leavingNode);
    const problem = problemIn(staying, drained, [member.name, ...outside], all, booted);
    if (problem !== undefined) return `${peer.name} reports: ${problem}`;
  }
  // Report failed requests last: the other nodes' view of an unreachable node is more informative.
  for (const [index, answer] of results.entries()) {
    if (answer.status === 'fulfilled') continue;
    throw explainNoAnswer(peers[index]?.name ?? '', answer.reason, first?.views);
  }
  return true;
}

/** Adds the node's name and a hint to the error of a node that did not answer. `views` come from a node that did. */
export function explainNoAnswer(name: string, error: unknown, views: readonly NodeView[] | undefined): unknown {
  if (!(error instanceof Unavailable || error instanceof TimedOut)) return error;
  const isRunning = views?.some((view) => view.name === name && view.running) === true;
  const facts = { node: name, cause: error, reached: false };
  return isRunning
    ? new Unavailable(`${name} is running, but its HTTP API does not answer: ${error.message}`, {
        ...facts,
        hint: `To enable it, ${commandOnMachine(name, ['rabbitmq-plugins', 'enable', 'rabbitmq_management'])}`,
      })
    : new Unavailable(`${name} does not answer over HTTP: ${error.message}`, {
        ...facts,
        hint: `Check that it is running: ${commandToType('doctor', [name])}`,
      });
}

function problemIn(
  views: readonly NodeView[],
  drained: ReadonlySet<string>,
  [current, ...outside]: readonly string[],
  all: readonly string[],
  booted: readonly string[],
): string | undefined {
  const names = views
    .map(({ name }) => name)
    .filter((name) => !outside.includes(name))
    .toSorted();
  if (names.join() !== all.join()) return `the members are ${names.join(', ')}`;
  const down = views.filter(({ name, running }) => name !== current && !running).map(({ name }) => name);
  const apart = down.filter((name) => booted.includes(name));
  if (apart.length > 0)
    return `it does not see ${apart.join(', ')}, although RabbitMQ runs there: the cluster may be partitioned. To find the cause: ${commandToType('doctor')}`;
  if (down.length > 0) {
    const lines = down.map((name) => commandToType('start-node', [name])).join('; ');
    return `${down.join(', ')} ${down.length === 1 ? 'is' : 'are'} down. First start ${down.length === 1 ? 'it' : 'them'}: ${lines}`;
  }
  const drainedPeers = [...drained].filter((name) => name !== current);
  if (drainedPeers.length > 0) {
    const lines = drainedPeers.map((name) => commandToType('revive', [], { node: name })).join('; ');
    return `${drainedPeers.join(', ')} ${drainedPeers.length === 1 ? 'is' : 'are'} drained. First put ${drainedPeers.length === 1 ? 'it' : 'them'} back into service: ${lines}`;
  }
  const partitioned = views.flatMap(({ name, partitions }) =>
    name === current || partitions === undefined ? [] : partitions.map((from) => `${name} and ${from}`),
  );
  return partitioned.length > 0 ? `the cluster is partitioned: ${partitioned.join(', ')}` : undefined;
}
