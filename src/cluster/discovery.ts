import type { ManagementApi } from '../api/management-api.ts';
import { listNodes } from '../api/nodes.ts';
import type { Listener } from '../api/overview.ts';
import { asRecord } from '../api/shapes.ts';
import type { Node, NodeVersion } from './cluster.ts';
import { allowsFallback } from './fallback.ts';
import { requireConnection, requireEpmd } from './tool-connection.ts';

/**
 * Returns the sorted names of all members, running or not. Falls back to `fallback` if HTTP cannot answer. Propagates
 * API errors.
 */
export async function memberNames(
  api: ManagementApi,
  fallback?: () => Promise<readonly string[]>,
): Promise<readonly string[]> {
  try {
    return (await listNodes(api, ['name'])).flatMap(({ name }) => name ?? []).sort();
  } catch (error) {
    if (fallback === undefined || !allowsFallback(error)) throw error;
    return fallback();
  }
}

/** Returns the member names from the node tool. */
export async function sortedMembersViaTool(node: Node): Promise<readonly string[]> {
  return (await membersViaTool(node)).sort();
}

// Node tool queries for facts that HTTP cannot give. They load the SSH code on first use, because most commands need
// none.

type QueriedNode = Pick<Node, 'name' | 'host' | 'sudo'>;

/** Returns the running node's listeners. Throws like `toolJson`, as do the other queries here. */
export async function listenersViaTool(node: QueriedNode): Promise<Listener[]> {
  const { listeners } = asRecord(await queryTool(node, 'rabbitmq-diagnostics', 'listeners'));
  return Array.isArray(listeners) ? listeners.map(listenerOfTool) : [];
}

/** Converts a listener in a node tool's JSON, which has an `interface` in brackets. */
export function listenerOfTool(item: unknown): Listener {
  const row = asRecord(item);
  return { ...row, ip_address: String(row.interface).replace(/^\[(.*)\]$/, '$1') };
}

/** The names of all members, as the running node knows them. */
async function membersViaTool(node: QueriedNode): Promise<string[]> {
  const status = asRecord(await queryTool(node, 'rabbitmqctl', 'cluster_status'));
  const lists = [status.disk_nodes, status.ram_nodes, status.running_nodes];
  return [
    ...new Set(
      lists.flatMap((list) => (Array.isArray(list) ? list : [])).flatMap((name) => nonEmptyString(name) ?? []),
    ),
  ];
}

/**
 * Reads the RabbitMQ version from the installed package, so the node may be stopped. The Erlang version is then the
 * node tool's.
 */
export async function versionViaTool(node: QueriedNode): Promise<NodeVersion> {
  const rabbitmq = await queryTool(node, 'rabbitmqctl', 'version');
  // For a stopped node, the tool prints `["badrpc","nodedown"]` and exits with 0.
  const running = extractVersion(await queryTool(node, 'rabbitmq-diagnostics', 'erlang_version').catch(() => ''));
  const erlang =
    running || extractVersion(await queryTool(node, 'rabbitmq-diagnostics', 'erlang_version', '--offline'));
  return { rabbitmq: extractVersion(rabbitmq), erlang };
}

/** Whether the RabbitMQ application runs on the node. Throws what `Node.tool` throws, and ToolCannotConnect. */
export async function isRunningViaTool(node: Node, { needsEpmd = false } = {}): Promise<boolean> {
  const output = await node.tool('rabbitmq-diagnostics', ['check_running'], toolOptions);
  requireConnection(node.name, output);
  if (needsEpmd) requireEpmd(node.name, output);
  return output.code === 0;
}

/** Returns the default node name of the machine's node tools, whether or not the node is running. */
export async function nodeNameViaTool({ host, sudo }: Omit<QueriedNode, 'name'>): Promise<string | undefined> {
  const { callToolForJson } = await import('./tool-call.ts');
  return nonEmptyString(asRecord(await callToolForJson({ host, sudo }, 'rabbitmqctl', ['version'], toolOptions)).node);
}

/** Returns the JSON answer of a node tool. */
export async function queryTool(node: QueriedNode, tool: string, ...command: readonly string[]): Promise<unknown> {
  const { callToolForJson } = await import('./tool-call.ts');
  return callToolForJson(node, tool, command, toolOptions);
}

/** Returns the printed value of an Erlang expression, or undefined if the node tool fails. Throws like `Node.tool`. */
export async function evalViaTool(node: QueriedNode, expression: string): Promise<string | undefined> {
  const { callTool } = await import('./tool-call.ts');
  const { code, stdout } = await callTool(node, 'rabbitmqctl', ['eval', expression], { ...toolOptions, quiet: true });
  return code === 0 ? stdout : undefined;
}

// cluster_status times out after 60 s; the other commands would wait forever.
const toolOptions = { deadline: 75_000 };

/**
 * Extracts the version from any of these shapes: `{"value":{"version":"3.10.8"}}`, `{"version":"4.0.5"}`,
 * `{"value":"Erlang/OTP 25.2.3"}`.
 */
const extractVersion = (answer: unknown): string => {
  const { node: _, ...rest } = asRecord(answer);
  return /\d+(\.\d+)+[\w.+-]*|\d+/.exec(JSON.stringify(typeof answer === 'string' ? answer : rest))?.[0] ?? '';
};

const nonEmptyString = (value: unknown): string | undefined =>
  typeof value === 'string' && value !== '' ? value : undefined;
