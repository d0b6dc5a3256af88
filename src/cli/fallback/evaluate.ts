import type { Node } from '../../cluster/cluster.ts';
import { CheckFailed } from '../../errors.ts';
import type { PassThroughResult } from '../../format/result.ts';
import type { Context, NodeToolOptions } from '../declaration/context.ts';
import { combineFailures, type NodeToolFailure } from './node-tool.ts';
import { neverStarted, throwIfNodeDown } from './node-tool-failover.ts';

interface Evaluation {
  /** Must be safe to evaluate twice. */
  readonly expression: string;
  /** Sends the expression through stdin. */
  readonly isSecret?: boolean;
  /** Uses erl_call where the machine allows it, for a question before another call of the node tool. */
  readonly isQuick?: boolean;
  /** Why HTTP cannot answer. */
  readonly httpError: unknown;
}

/**
 * A fallback for commands whose counterpart in the node tool would do harm. Evaluates an Erlang expression on the first
 * node that answers, and returns the printed term. Throws CheckFailed with the tool's message, or Unavailable.
 */
export async function evaluateOnAnyNode(
  { cluster, settings, nodeTool }: Pick<Context<unknown, unknown>, 'cluster' | 'settings' | 'nodeTool'>,
  { expression, isSecret, isQuick, httpError }: Evaluation,
): Promise<string> {
  const guarded = `case rabbit:is_running() of false -> ${stopped}; true -> ${expression} end.`.replace(/\n\s*/g, ' ');
  const call: NodeToolOptions = isSecret ? { input: `${guarded}\n`, forward: [] } : { forward: [guarded] };
  const failures: NodeToolFailure[] = [];
  for (const node of new Set([await cluster.answering(), ...(settings.nodeGiven ? [] : cluster.nodes)])) {
    const output = { stdout: [] as Uint8Array[], stderr: [] as Uint8Array[] };
    const text = (stream: keyof typeof output) => Buffer.concat(output[stream]).toString().trim();
    try {
      const passed = isQuick && !isSecret ? ownEval(node, guarded) : nodeTool({ ...call, node, command: 'eval' });
      const tool = throwIfNodeDown(passed, node.name, true);
      const exitCode = await tool.start((stream, chunk) => void output[stream].push(chunk));
      if (exitCode !== 0)
        throw new CheckFailed(`rabbitmqctl eval failed on ${node.name} with code ${exitCode}`, {
          exitCode,
          // A stack trace would contain the expression.
          hint: isSecret
            ? 'Its output is not shown, because it may contain a password. See the log of the node.'
            : text('stderr'),
        });
      if (!text('stdout').endsWith(stopped)) return text('stdout');
      failures.push([node.name, new CheckFailed(`${node.name} has its application stopped`, { exitCode: 64 })]);
    } catch (error) {
      if (!neverStarted(error)) throw error;
      failures.push([node.name, error]);
    }
  }
  throw combineFailures(httpError, failures);
}

const ownEval = (node: Node, expression: string): PassThroughResult => ({
  kind: 'passed',
  async start(sink) {
    const output = await node.tool('rabbitmqctl', ['eval', expression], { quiet: true, deadline: 120_000 });
    for (const stream of ['stderr', 'stdout'] as const) await sink(stream, Buffer.from(output[stream]));
    return output.code;
  },
});

const stopped = 'application_stopped';

/** An Erlang expression for the text as a binary. Base64 needs no quoting. */
export const erlangBinary = (text: string): string => `base64:decode(<<"${Buffer.from(text).toString('base64')}">>)`;
