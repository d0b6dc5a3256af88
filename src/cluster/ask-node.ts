import { inflateSync } from 'node:zlib';
import { NotPermitted, TimedOut } from '../errors.ts';
import { decodeTerm } from '../format/erlang/external-term.ts';
import { type Term, Tuple } from '../format/erlang/term.ts';
import { tableCell } from '../format/table-cell.ts';
import { script } from '../ssh/script.ts';
import { compareVersions, hasFeature, seriesOf } from '../versions/capabilities.ts';
import { newestTestedSeries } from '../versions/upgrade-path.ts';
import type { Node } from './cluster.ts';
import { callWithoutVm } from './tool-call.ts';

export interface Question {
  /** The name of the command, for the message of a timeout. */
  readonly command: string;
  /** The path of an Erlang file for `script`. */
  readonly file?: string;
  /** Erlang that follows the file. Both must only read. */
  readonly expression?: string;
  /** In seconds. */
  readonly timeout: number | undefined;
  readonly signal: AbortSignal;
  /** Uses `rabbitmqctl eval` on a machine without erl_call. */
  readonly mayStartVm?: boolean;
}

export interface NodeAnswer {
  /** `4.2.5`. */
  readonly version: string;
  readonly otp: number;
  readonly term: Term;
}

/**
 * Asks a running node for what its tool would print. Undefined leaves the command to that tool, which also reports the
 * cause: the machine has no erl_call, the node is stopped, or the expression failed. Throws TimedOut and the errors of `Host.run`.
 */
export async function askNode(node: Node, question: Question): Promise<NodeAnswer | undefined> {
  const { command, file, expression = '', timeout, signal, mayStartVm } = question;
  const source =
    `Ask = fun() -> true = rabbit:is_running(), ${file === undefined ? '' : script(file)} ${expression} end,
    Answer = rpc:call(node(), erlang, apply, [Ask, []], ${timeout === undefined ? 'infinity' : Math.ceil(timeout * 1000)}),
    Term = {list_to_binary(rabbit_misc:version()), list_to_integer(erlang:system_info(otp_release)),
      case Answer of {badrpc, timeout} -> {timeout}; {badrpc, _} -> {failed}; _ -> Answer end},
    io:put_chars(["rabbitctl-term ", base64:encode(zlib:compress(term_to_binary(Term))), "\\n"]).`.replace(
      /\n\s*/g,
      ' ',
    );
  // As for the node tool, the deadline is a backstop for a dead connection.
  const limits = { signal, ...(timeout !== undefined && { deadline: (timeout + 15) * 1000 }) };
  const output = await (mayStartVm
    ? node.tool('rabbitmqctl', ['eval', source], { ...limits, quiet: true }).catch(unlessEvalIsRefused)
    : callWithoutVm(node, source, limits));
  const packed = output?.code === 0 ? /^rabbitctl-term (\S+)$/m.exec(output.stdout)?.[1] : undefined;
  if (packed === undefined) return undefined;
  const [version, otp, term = null] = (decodeTerm(inflateSync(Buffer.from(packed, 'base64'))) as Tuple).items;
  if (!(term instanceof Tuple)) return { version: String(version), otp: Number(otp), term };
  if (tableCell(term) !== '{timeout}') return undefined;
  throw new TimedOut(`operation ${command} on node ${node.name} timed out. Timeout value used: ${timeout}`);
}

/** sudoers may allow only the lists. */
function unlessEvalIsRefused(error: unknown): undefined {
  if (!(error instanceof NotPermitted)) throw error;
}

/** True if the parity rows have shown what the node tool of this version prints. */
export const knowsToolOutput = (version: string): boolean =>
  hasFeature(version, 'reproduced_tool_output') && compareVersions(seriesOf(version), newestTestedSeries) <= 0;
