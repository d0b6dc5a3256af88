import { hostOf } from '../config/addresses.js';
import type { PassThroughResult } from '../format/result.js';
import type { ExecOptions, Host, Output } from '../ssh/host.js';
import { passTool, runTool, type ToolOptions, toolJson } from '../ssh/rabbitmqctl.js';
import type { Node, ToolCallOptions } from './cluster.js';
import { actsOnOwnMachine, chooseToolHost } from './tool-host.js';

// The only file that adds --node, --longnames and sudo. It loads the SSH code, so import it on first use.

type ToolTarget = Pick<Node, 'name' | 'host' | 'localHost' | 'sudo'>;

/** Implements `Node.tool`. */
export async function callTool(
  node: ToolTarget,
  tool: string,
  words: readonly string[],
  { quiet, longnamesFirst, ...options }: ToolCallOptions = {},
): Promise<Output> {
  const target = longnamesFirst ? [...longnames(node), '--node', node.name] : targetWords(node);
  return runTool(
    await hostFor(node, tool, words),
    tool,
    [...(quiet ? ['--quiet'] : []), ...target, ...words],
    withSudo(node, options),
  );
}

/** Returns the tool's JSON answer, for discovery. Without a name, asks about the machine's default node. Throws like `toolJson`. */
export async function callToolForJson(
  node: ToolTarget | Omit<ToolTarget, 'name'>,
  tool: string,
  words: readonly string[],
  options: ExecOptions,
): Promise<unknown> {
  if (!('name' in node)) return toolJson(node.host, tool, words, withSudo(node, options));
  return toolJson(await hostFor(node, tool, words), tool, [...targetWords(node), ...words], withSudo(node, options));
}

/** Streams the output of a user's command line, which already names the node. */
export const streamTool = (
  node: ToolTarget,
  tool: string,
  argv: readonly string[],
  options: ExecOptions,
): PassThroughResult => ({
  kind: 'passed',
  start: async (sink) =>
    passTool(await hostFor(node, tool, argv), tool, [...longnames(node), ...argv], withSudo(node, options)).start(sink),
});

const chosenHosts = new WeakMap<Host, Host>();

async function hostFor(node: ToolTarget, tool: string, words: readonly string[]): Promise<Host> {
  const { host, localHost } = node;
  if (localHost === undefined || actsOnOwnMachine(tool, words)) return host;
  const ping = [...targetWords(node), 'ping', '--timeout', '15'];
  const pings = async (from: Host) => (await runTool(from, 'rabbitmqctl', ping, withSudo(node, {}))).code === 0;
  const chosen = chosenHosts.get(host) ?? (await chooseToolHost(host, localHost, pings));
  chosenHosts.set(host, chosen);
  return chosen;
}

const targetWords = (node: ToolTarget): readonly string[] => ['--node', node.name, ...longnames(node)];

/** The tool rejects a fully qualified host name without --longnames. */
const longnames = ({ name }: ToolTarget): readonly string[] => (hostOf(name).includes('.') ? ['--longnames'] : []);

const withSudo = ({ sudo }: Pick<Node, 'sudo'>, options: ExecOptions): ToolOptions =>
  sudo === undefined ? options : { ...options, sudo };
