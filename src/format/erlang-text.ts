import { layOut } from './erlang-layout.js';
import { buildLayoutTree } from './erlang-node.js';
import { plainArguments, typedArguments } from './erlang-proplist.js';
import type { Term } from './term.js';

export interface ErlangTextOptions {
  /** The OTP release to emulate: 27 quotes `'maybe'`, 25 sorts the keys of small maps. */
  readonly otp: number;
  /** Print like `~tp` instead of `~p`. */
  readonly unicode?: boolean;
  /** Width of the page; Erlang's own default is 80. */
  readonly columns?: number;
}

const newestKnownOtp = 29;

/** Formats a term byte for byte like Erlang's `io:format("~p", [Term])`, with line breaks but no final newline. */
export function printErlang(term: Term, options: ErlangTextOptions): string {
  const { otp, unicode = false, columns = 80 } = options;
  return layOut(buildLayoutTree(term, { otp, unicode, argumentsAs: typedArguments }), columns);
}

/** Like `printErlang`, but on one line and in Unicode, as in rabbitmqctl's table cells: `[{"x-queue-type","quorum"}]`. */
export function printErlangLine(term: Term, otp: number = newestKnownOtp): string {
  return layOut(buildLayoutTree(term, { otp, unicode: true, argumentsAs: plainArguments }), Number.POSITIVE_INFINITY);
}
