import type { Host, Output } from '../../ssh/host.ts';
import { type CallOptions, erlCall, failureCode } from './erl-call.ts';

/** Runs `rabbitmqctl eval`. */
type ViaTool = (expression: string, options: CallOptions) => Promise<Output>;

/** Each node has its own Host, also on a shared machine. */
const needsTool = new WeakSet<Host>();

/**
 * Evaluates one of rabbitctl's own expressions: through erl_call if the node's machine allows it, otherwise with the
 * node tool. The tool gets the expression only if erl_call has not sent it. Throws like `runTool`.
 */
export async function evalOwn(
  { name, host }: { readonly name: string; readonly host: Host },
  expression: string,
  options: CallOptions,
  viaTool: ViaTool,
): Promise<Output> {
  if (!mayUseErlCall(host)) return viaTool(expression, options);
  const began = performance.now();
  const answer = await erlCall(host, name, expression, options);
  if (typeof answer !== 'string') return answer;
  const { deadline } = options;
  // In whole seconds, because the message of a timeout names the limit.
  const spent = Math.floor((performance.now() - began) / 1000) * 1000;
  const rest = deadline === undefined ? options : { ...options, deadline: Math.max(1, deadline - spent) };
  if (answer === 'lost') {
    // Callers tell a stopped node from a hanging one by the tool's diagnostics.
    const output = await viaTool('ok.', rest);
    const stderr = `Error: unable to perform an operation on node '${name}': the connection was lost before it answered.\n`;
    return output.code === 0 ? { ...output, stdout: '', stderr, code: failureCode } : output;
  }
  if (answer === 'unusable') needsTool.add(host);
  const output = await viaTool(expression, rest);
  // The broker is not stopped, so it runs as another user or on another machine.
  if (answer === 'no-broker' && output.code === 0) needsTool.add(host);
  return output;
}

/** Evaluates an expression that only reads. Returns undefined if erl_call has no answer. Throws the errors of `Host.run`. */
export async function readWithoutTool(
  { name, host }: { readonly name: string; readonly host: Host },
  expression: string,
  options: CallOptions,
): Promise<Output | undefined> {
  const answer = mayUseErlCall(host) ? await erlCall(host, name, expression, options) : 'unusable';
  if (answer === 'unusable') needsTool.add(host);
  return typeof answer === 'string' ? undefined : answer;
}

const mayUseErlCall = (host: Host): boolean => !needsTool.has(host) && host.container === undefined;
