import { stripVTControlCharacters } from 'node:util';
import type { Node } from '../cluster/cluster.js';
import { isTemporary, Retry } from '../cluster/retry.js';
import {
  CheckFailed,
  type CliError,
  ConfigError,
  DataError,
  NoSuchUser,
  NotPermitted,
  Unavailable,
  UsageError,
} from '../errors.js';
import { nothing, type PassThroughResult, type Result, type Sink } from '../format/result.js';
import type { Banner, BaseCommand, CommandClass } from './base-command.js';
import type { Invocation } from './context.js';
import type { ExistenceFlag } from './flags/scripts.js';
import { onManyNodes } from './many-nodes.js';
import { throwIfNodeDown } from './node-tool-failover.js';

// The places at which --retry, --if-exists, --if-not-exists and --all-vhosts enter a run.

/** An invocation that can run its command in a changed context. */
export interface ScriptInvocation extends Invocation {
  instance(context: BaseCommand['context']): BaseCommand;
}

/** Wraps a whole command, including its fallback and output. */
export const aroundCommand = (invocation: Invocation, run: () => Promise<number>): Promise<number> =>
  acceptingRefusals(invocation, () => invocation.cluster.retry?.command(run) ?? run());

/** Wraps one call of the node tool. */
export const aroundTool = (tool: PassThroughResult, node: Node, invocation: Invocation): PassThroughResult =>
  watchingRefusal(retryingTool(tool, node, invocation), invocation);

/** Calls the command's `run`: once, or for each virtual host. */
export async function resultOf(instance: BaseCommand, invocation: ScriptInvocation): Promise<Result> {
  const { command, input, cluster } = invocation;
  if (input.flags['all-vhosts'] === true) return (await import('./all-vhosts.js')).listAllVhosts(instance, invocation);
  const repeatsNode = command.repeatable && onManyNodes(command, input.flags);
  return repeatsNode && cluster.retry ? cluster.retry.step(() => instance.run(), isTemporary) : instance.run();
}

/** The command's own banner would name one virtual host. */
export const bannerOf = async (instance: BaseCommand, { name, input }: Invocation): Promise<Banner> =>
  input.flags['all-vhosts'] === true
    ? `Listing ${name.replace('list_', '').replaceAll('_', ' ')} for all vhosts ...`
    : instance.banner?.();

// --if-exists and --if-not-exists. The command runs as usual and its refusal is judged afterwards: a check beforehand
// would race with other clients.

/** The node tool refused for a reason that the option accepts. */
class AcceptedRefusal extends Error {}

/** Runs a command, and reports success if the option accepts its refusal. Resolves to the exit code. */
async function acceptingRefusals(invocation: Invocation, run: () => Promise<number>): Promise<number> {
  const { command, cluster, plan, terminal, input } = invocation;
  const option = givenOption(invocation);
  if (option === undefined) return run();
  try {
    return await run();
  } catch (error) {
    const isOverHttp = isRefusal(error) && option.accepts(error.message);
    if (!isOverHttp && !(error instanceof AcceptedRefusal)) throw error;
    if (isOverHttp) {
      const { requireVisibility } = await import('../cluster/visibility.js');
      const { vhost } = input.flags;
      await requireVisibility(cluster.api, 'vhost' in command.flags && typeof vhost === 'string' ? vhost : undefined);
    }
    if (!input.flags.quiet && !input.flags.silent)
      terminal.note(`Ignored because of --${option.name}: ${(error as Error).message}`);
    return plan.print(nothing, plan.namesNode ? { node: (await cluster.answering()).name } : {});
  }
}

/** Holds back the node tool's stderr until it has exited, and hands an accepted refusal to `acceptingRefusals`. */
function watchingRefusal(tool: PassThroughResult, invocation: Invocation): PassThroughResult {
  const option = givenOption(invocation);
  if (option === undefined) return tool;
  return {
    ...tool,
    start: async (sink) => {
      let held: Uint8Array[] = [];
      try {
        const code = await tool.start((stream, chunk) =>
          stream === 'stdout' ? sink(stream, chunk) : void held.push(chunk),
        );
        const reason = refusalReason(Buffer.concat(held).toString());
        if (code === 0 || !option.accepts(reason)) return code;
        held = [];
        throw new AcceptedRefusal(reason);
      } finally {
        if (held.length > 0) await sink('stderr', Buffer.concat(held));
      }
    },
  };
}

function givenOption({ command, input }: Invocation) {
  const name = ['if-exists', 'if-not-exists'].find((option) => input.flags[option] === true);
  if (name === undefined) return undefined;
  const flag: ExistenceFlag | undefined = command.flags[name];
  return { name, accepts: (reason: string) => flag?.accepts?.some((pattern) => pattern.test(reason)) === true };
}

const isRefusal = (error: unknown): error is Error =>
  error instanceof DataError || error instanceof NoSuchUser || error instanceof CheckFailed;

/** Extracts the reason from a node tool's stderr, which is text or JSON and may begin with warnings. */
function refusalReason(stderr: string): string {
  const text = stripVTControlCharacters(stderr)
    .replace(/^((warning|sudo): .*\n|\n)*(Error:\s*)?/i, '')
    .trim();
  if (!text.startsWith('{"')) return text;
  try {
    const { message, error, reason } = JSON.parse(text) as Record<string, unknown>;
    const found = message ?? error ?? reason ?? text;
    return typeof found === 'string' ? found : JSON.stringify(found);
  } catch {
    // An Erlang tuple can begin like JSON.
    return text;
  }
}

/** Returns the state of --retry, if it is given. Throws UsageError for a command that cannot honour it. */
export function createRetry({
  command,
  name,
  input: { flags },
  proc,
  terminal,
}: Pick<Invocation, 'command' | 'name' | 'input' | 'proc' | 'terminal'>): Retry | undefined {
  if (flags.retry === undefined) return undefined;
  if (!takesRetry(command, name))
    throw new UsageError(`${name} does not support --retry`, { hint: 'Omit the option.' });
  const retry = new Retry({ duration: flags.retry, signal: proc.signal, warn: (line) => terminal.note(line) });
  // A restart serves only to reach the node tool, and it would repeat the nodes that have answered.
  if (command.tool === undefined || onManyNodes(command, flags)) retry.commit();
  return retry;
}

/** Operations, `watch` and `doctor` expect nodes to be down. `on-node` cannot tell a read from a write. */
const takesRetry = ({ section }: CommandClass, name: string): boolean =>
  section === 'whole_cluster' ? /^(health|backup|diff-definitions|generate .*)$/.test(name) : name !== 'on-node';

/** Applies --retry to a call of the node tool. A call that has printed anything or may have written is final. */
function retryingTool(tool: PassThroughResult, node: Node, invocation: Invocation): PassThroughResult {
  const { command, cluster } = invocation;
  const { retry } = cluster;
  if (retry === undefined) return tool;
  let isFinal = false;
  const finalise = () => {
    isFinal = true;
    retry.commit();
  };
  const attempt = async (sink: Sink): Promise<number> => {
    let mayHaveWritten = false;
    try {
      if (retry.hasTimeLeft) await requireBroker(node, invocation);
      mayHaveWritten = !command.repeatable;
      return await (retry.hasTimeLeft ? throwIfNodeDown(tool, node.name, command.repeatable) : tool).start(sink);
    } catch (error) {
      if (mayHaveWritten && !neverStarted(error)) finalise();
      if (isOutage(error)) retry.recordOutage(error);
      throw error;
    }
  };
  return {
    ...tool,
    start: (sink) => {
      const watched: Sink = (stream, chunk) => {
        finalise();
        return sink(stream, chunk);
      };
      return retry.step(
        () => attempt(watched),
        (error) => !isFinal && isOutage(error),
      );
    },
  };
}

/**
 * Throws Unavailable while the broker is down. The tools use one message for a broker that was down and for one that
 * died during the command, so a write must ask first. Commands for one node may be meant for a stopped broker.
 */
async function requireBroker(node: Node, { command, name }: Invocation): Promise<void> {
  const isClusterWrite = !command.repeatable && command.target !== 'node';
  if (!isClusterWrite && !['ping', 'check_running', 'await_startup'].includes(name)) return;
  const { code } = await node.tool('rabbitmq-diagnostics', [name === 'ping' ? name : 'check_running'], {
    deadline: 75_000,
  });
  if (code !== 0) throw new Unavailable(`RabbitMQ is not running on ${node.name}`, { node: node.name });
}

/** True if the machine was not reached, or refused the login, the host key or sudo. */
export const neverStarted = (error: unknown): error is CliError =>
  error instanceof Unavailable ? !error.reached : error instanceof NotPermitted || error instanceof ConfigError;

/** Waiting does not install a missing program. */
const isOutage = (error: unknown): error is Unavailable =>
  error instanceof Unavailable && !/ has no (rabbitmq|sudo)/.test(error.message);
