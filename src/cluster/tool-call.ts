import { hostOf } from '../config/addresses.ts';
import type { PassThroughResult } from '../format/result.ts';
import { evalOwn, readWithoutTool } from '../machines/broker/own-eval.ts';
import { passTool, runTool, type ToolOptions, toolJson } from '../machines/broker/rabbitmqctl.ts';
import type { ExecOptions, Host, Output } from '../ssh/host.ts';
import { CommandLimits } from '../ssh/limits.ts';
import type { Node, ToolCallOptions } from './cluster.ts';
import { actsOnOwnMachine, chooseToolHost } from './tool-host.ts';

// The only file that adds --node, --longnames and sudo. It loads the SSH code, so import it on first use.

type ToolTarget = Pick<Node, 'name' | 'host' | 'localTools' | 'sudo'>;

/** Implements `Node.tool`. A user's command line goes through `streamTool`, so an `eval` here is rabbitctl's own. */
export async function callTool(
  node: ToolTarget,
  tool: string,
  words: readonly string[],
  { quiet, longnamesFirst, ...options }: ToolCallOptions = {},
): Promise<Output> {
  const target = longnamesFirst ? [...longnames(node), '--node', node.name] : targetWords(node);
  const host = await hostFor(node, tool, words, options);
  const run = (args: readonly string[], limits: ToolOptions) =>
    runTool(host, tool, [...(quiet ? ['--quiet'] : []), ...target, ...args], limits);
  const [command, expression, ...more] = words;
  const isEval = tool === 'rabbitmqctl' && command === 'eval' && expression !== undefined && more.length === 0;
  const isPlainCall = Object.keys(options).every((key) => key === 'deadline' || key === 'signal');
  if (!isEval || !isPlainCall || host !== node.host) return run(words, withSudo(node, options));
  return evalOwn(node, expression, withSudo(node, options), (text, limits) => run(['eval', text], limits));
}

/** Like an `eval` of `callTool` that only reads, but returns undefined instead of starting the node tool. */
export async function callWithoutVm(
  node: ToolTarget,
  expression: string,
  options: Pick<ExecOptions, 'signal' | 'deadline'>,
): Promise<Output | undefined> {
  const host = await hostFor(node, 'rabbitmqctl', ['eval'], options);
  return host === node.host ? readWithoutTool(node, expression, withSudo(node, options)) : undefined;
}

/** Returns the tool's JSON answer, for discovery. Without a name, asks about the machine's default node. Throws like `toolJson`. */
export async function callToolForJson(
  node: ToolTarget | Omit<ToolTarget, 'name'>,
  tool: string,
  words: readonly string[],
  options: ExecOptions,
): Promise<unknown> {
  if (!('name' in node)) return toolJson(node.host, tool, words, withSudo(node, options));
  return toolJson(
    await hostFor(node, tool, words, options),
    tool,
    [...targetWords(node), ...words],
    withSudo(node, options),
  );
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
    passTool(
      await hostFor(node, tool, argv, options),
      tool,
      [...longnames(node), ...argv],
      withSudo(node, options),
    ).start(sink),
});

/** Callers share one choice, and each waits for it only within its own limits. */
const choices = new WeakMap<Host, Promise<Host>>();

async function hostFor(node: ToolTarget, tool: string, words: readonly string[], options: ExecOptions): Promise<Host> {
  const { host, localTools } = node;
  if (localTools === undefined || actsOnOwnMachine(tool, words)) return host;
  const ping = [...targetWords(node), 'ping', '--timeout', '15'];
  const pings = async () =>
    (await runTool(localTools.host, 'rabbitmqctl', ping, withSudo(node, { deadline: 60_000 }))).code === 0;
  const choice = choices.getOrInsertComputed(host, () => chooseToolHost(host, localTools, pings));
  choice.catch(() => choices.delete(host));
  using limits = new CommandLimits(options, `${tool} on ${host.name}`);
  return await limits.race(choice);
}

const targetWords = (node: ToolTarget): readonly string[] => ['--node', node.name, ...longnames(node)];

/** The tool rejects a fully qualified host name without --longnames. */
const longnames = ({ name }: ToolTarget): readonly string[] => (hostOf(name).includes('.') ? ['--longnames'] : []);

const withSudo = ({ sudo }: Pick<Node, 'sudo'>, options: ExecOptions): ToolOptions =>
  sudo === undefined ? options : { ...options, sudo };
