import { inflateSync } from 'node:zlib';
import type { ExecOptions, Host, Output } from '../../ssh/host.ts';
import { script } from '../../ssh/script.ts';

/**
 * Why erl_call has no answer. Only after `lost` may the node have evaluated the expression.
 * - `unusable`: this machine or node needs the node tool.
 * - `no-broker`: the user of the node tool runs no broker at the moment.
 * - `unparsed`: the expression has a syntax error.
 */
export type NoAnswer = 'unusable' | 'no-broker' | 'unparsed' | 'lost';

export interface CallOptions extends Pick<ExecOptions, 'signal' | 'deadline'> {
  /** As for the node tool. */
  readonly sudo?: boolean;
}

/** In seconds: the wait for a node's first answer, before the node tool takes over. */
const firstAnswerLimit = 3;
/** In seconds, as with Erlang's default net_ticktime: how often a node must show life, and how long it may take. */
const tick = { every: 15, limit: 45 };

/**
 * Evaluates an expression through erl_call, which starts no Erlang VM. The output is that of `rabbitmqctl eval`, but the
 * reason of a failure is in Erlang's notation, not in Elixir's. Throws the errors of `Host.run`.
 */
export async function erlCall(
  host: Host,
  node: string,
  expression: string,
  options: CallOptions,
): Promise<Output | NoAnswer> {
  const over = new AbortController();
  const signal = AbortSignal.any([over.signal, ...(options.signal ? [options.signal] : [])]);
  let timer: NodeJS.Timeout | undefined;
  let isSilent = false;
  // Unlike the node tool, erl_call does not notice that a node has frozen in the middle of a call.
  const watch = () => {
    timer = setTimeout(async () => {
      const began = performance.now();
      const probe = { ...options, signal, deadline: 2000 * tick.limit };
      const answer = await callOnce(host, node, 'ok.', tick.limit, probe).catch(() => 'lost');
      if (signal.aborted) return;
      isSilent = typeof answer === 'string' && performance.now() - began >= 1000 * tick.limit;
      if (isSilent) over.abort();
      else watch();
    }, 1000 * tick.every);
  };
  watch();
  try {
    return await callOnce(host, node, expression, firstAnswerLimit, { ...options, signal });
  } catch (error) {
    if (isSilent) return 'lost';
    throw error;
  } finally {
    clearTimeout(timer);
    over.abort();
  }
}

async function callOnce(
  host: Host,
  node: string,
  expression: string,
  limit: number,
  { sudo = true, ...options }: CallOptions,
): Promise<Output | NoAnswer> {
  const start = ['sh', '-c', script('machines/broker/scripts/start-erl-call.sh'), 'rabbitctl', sudo ? 'sudo' : 'plain'];
  const argv = [...start, 'erl_call', node, String(limit), script('machines/broker/scripts/erl-call.sh')];
  const source = `Source = base64:decode("${Buffer.from(expression).toString('base64')}"),`;
  return readAnswer(
    await host.run(argv, { ...options, input: source + script('machines/broker/scripts/evaluate.erl') }),
  );
}

/** Reads what erl-call.sh and evaluate.erl print. Text from sudo or PAM may surround it. */
export function readAnswer({ stdout, stderr, code, seconds }: Output): Output | NoAnswer {
  const [, outcome, ...packed] =
    /\{ok, ?\{rabbitctl, ?(ok|failed), ?\[([^\]]*)\], ?\[([^\]]*)\]\}\}/.exec(stdout) ?? [];
  const [out, err] = packed.map(unpack);
  if (out !== undefined && err !== undefined)
    return { stdout: out, stderr: err, code: outcome === 'ok' ? 0 : failureCode, seconds };
  if (/\{ok, ?rabbitctl_unparsed\}/.test(stdout)) return 'unparsed';
  if (stderr.includes('erl_call: failed to connect to node')) return 'unusable';
  // A script that was killed, or whose ssh failed, may have got further than its output shows.
  if (stderr.includes('rabbitctl-sending') || outcome !== undefined || code > 127) return 'lost';
  return stderr.includes('rabbitctl-no-broker') ? 'no-broker' : 'unusable';
}

/** The node tool's exit code for an expression that fails, and for a lost connection. */
export const failureCode = 69;

/** Undefined if the checksum shows that the text is damaged. */
function unpack(strings = ''): string | undefined {
  try {
    return inflateSync(Buffer.from(strings.replace(/[", ]/g, ''), 'base64')).toString();
  } catch {
    return undefined;
  }
}
