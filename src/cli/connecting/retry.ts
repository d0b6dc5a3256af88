import type { Node } from '../../cluster/cluster.ts';
import { Retry } from '../../cluster/retry.ts';
import { hasNotConnected } from '../../cluster/tool-connection.ts';
import { MissingProgram, Unavailable, UsageError } from '../../errors.ts';
import type { PassThroughResult, Sink } from '../../format/result.ts';
import { takesRetry } from '../declaration/command-syntax.ts';
import { onManyNodes } from '../declaration/many-nodes.ts';
import { neverStarted, throwIfNodeDown } from '../fallback/node-tool-failover.ts';
import type { Invocation } from './invocation.ts';

/** Returns the state of --retry, if it is given. Throws UsageError for a command that cannot honour it. */
export function createRetry({
  command,
  name,
  input: { flags },
  proc,
  terminal,
}: Pick<Invocation, 'command' | 'name' | 'input' | 'proc' | 'terminal'>): Retry | undefined {
  if (flags.retry === undefined) return undefined;
  if (!takesRetry(command)) throw new UsageError(`${name} does not support --retry`, { hint: 'Omit the option.' });
  const retry = new Retry({ duration: flags.retry, signal: proc.signal, warn: (line) => terminal.note(line) });
  // A restart serves only to reach the node tool, and it would repeat the nodes that have answered.
  if (command.tool === undefined || onManyNodes(command, flags)) retry.commit();
  return retry;
}

/** Applies --retry to a call of the node tool. A call that has printed anything or may have written is final. */
export function retryingTool(tool: PassThroughResult, node: Node, invocation: Invocation): PassThroughResult {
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
async function requireBroker(node: Node, { command }: Invocation): Promise<void> {
  const isClusterWrite = !command.repeatable && command.target !== 'node';
  const check = command.retryWaitsFor ?? (isClusterWrite ? 'check_running' : undefined);
  if (check === undefined) return;
  const { code, stderr } = await node.tool('rabbitmq-diagnostics', [check], { deadline: 75_000 });
  if (code === 0) return;
  const doubt = hasNotConnected(stderr) ? ', or the node tool cannot connect' : '';
  throw new Unavailable(`RabbitMQ is not running on ${node.name}${doubt}`, { node: node.name });
}

const isOutage = (error: unknown): error is Unavailable =>
  error instanceof Unavailable && !(error instanceof MissingProgram);
