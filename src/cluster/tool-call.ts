import { hostOf } from '../config/addresses.js';
import type { PassThroughResult } from '../format/result.js';
import type { ExecOptions, Output } from '../ssh/host.js';
import { passTool, runTool, type ToolOptions, toolJson } from '../ssh/rabbitmqctl.js';
import type { Node, ToolCallOptions } from './cluster.js';

// The only file that adds --node, --longnames and sudo. It loads the SSH code, so import it on first use.

type ToolTarget = Pick<Node, 'name' | 'host' | 'sudo'>;

/** Implements `Node.tool`. */
export function callTool(
  node: ToolTarget,
  tool: string,
  words: readonly string[],
  { quiet, longnamesFirst, ...options }: ToolCallOptions = {},
): Promise<Output> {
  const target = longnamesFirst ? [...longnames(node), '--node', node.name] : targetWords(node);
  return runTool(node.host, tool, [...(quiet ? ['--quiet'] : []), ...target, ...words], withSudo(node, options));
}

/** Returns the tool's JSON answer, for discovery. Without a name, asks about the machine's default node. Throws like `toolJson`. */
export function callToolForJson(
  node: ToolTarget | Omit<ToolTarget, 'name'>,
  tool: string,
  words: readonly string[],
  options: ExecOptions,
): Promise<unknown> {
  return toolJson(node.host, tool, [...('name' in node ? targetWords(node) : []), ...words], withSudo(node, options));
}

/** Streams the output of a user's command line, which already names the node. */
export const streamTool = (
  node: ToolTarget,
  tool: string,
  argv: readonly string[],
  options: ExecOptions,
): PassThroughResult => passTool(node.host, tool, [...longnames(node), ...argv], withSudo(node, options));

const targetWords = (node: ToolTarget): readonly string[] => ['--node', node.name, ...longnames(node)];

/** The tool rejects a fully qualified host name without --longnames. */
const longnames = ({ name }: ToolTarget): readonly string[] => (hostOf(name).includes('.') ? ['--longnames'] : []);

const withSudo = ({ sudo }: Pick<Node, 'sudo'>, options: ExecOptions): ToolOptions =>
  sudo === undefined ? options : { ...options, sudo };
