import { buildLayoutTree, type LayoutNode } from './layout-tree.js';
import { breakNode, isTooDeep, type LayoutPage, type LayoutPiece, type PlacedNode } from './line-breaks.js';
import { plainArguments, typedArguments } from './proplist.js';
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

/**
 * Breaks a term over lines as Erlang does. The items of a tagged tuple align after the tag. If that pushes any of them
 * to the middle of the page, all tuples indent by four instead, or by one as a last resort.
 */
function layOut(root: LayoutNode, columns: number): string {
  const middle = Math.floor(columns / 2);
  return (
    tryLayout(root, { columns, tupleIndent: undefined, middle }) ??
    tryLayout(root, { columns, tupleIndent: 4, middle }) ??
    tryLayout(root, { columns, tupleIndent: 1, middle: Number.POSITIVE_INFINITY }) ??
    ''
  );
}

/** Returns undefined if a tuple indents too far. Uses an explicit stack, because terms may be deeply nested. */
function tryLayout(root: LayoutNode, page: LayoutPage): string | undefined {
  const output: string[] = [];
  const pending: LayoutPiece[] = [{ node: root, column: 1, indent: 0, closing: 0, purpose: 'both' }];
  for (let piece = pending.pop(); piece !== undefined; piece = pending.pop()) {
    if (typeof piece === 'string') {
      output.push(piece);
    } else if (!isPlaced(piece)) {
      pushOnOneLine(pending, piece);
    } else if (fits(piece, page)) {
      if (piece.purpose !== 'check') pushOnOneLine(pending, piece.node);
    } else {
      if (isTooDeep(piece, page)) return undefined;
      const pieces = breakNode(piece, page);
      pushAll(pending, piece.purpose === 'check' ? pieces.filter(isPlaced) : pieces);
    }
  }
  return output.join('');
}

function isPlaced(piece: LayoutPiece): piece is PlacedNode {
  return typeof piece === 'object' && 'node' in piece;
}

function fits({ node, column, closing }: PlacedNode, page: LayoutPage): boolean {
  return node.length < page.columns - column - closing;
}

function pushAll(pending: LayoutPiece[], pieces: readonly LayoutPiece[]): void {
  for (const piece of pieces.toReversed()) pending.push(piece);
}

const delimiters = {
  list: ['[', ',', ']'],
  tuple: ['{', ',', '}'],
  taggedTuple: ['{', ',', '}'],
  map: ['#{', ',', '}'],
  pair: ['', ' => ', ''],
} as const;

/** Pushes the parts of a node in reverse order. Leaves are pushed directly as text. */
function pushOnOneLine(pending: LayoutPiece[], node: LayoutNode): void {
  if (node.shape === 'text' || node.shape === 'bytes') {
    pending.push(node.text);
    return;
  }
  const [open, separator, close] = delimiters[node.shape];
  pending.push(close);
  if (node.tail !== undefined) pending.push(node.tail, '|');
  for (let index = node.items.length - 1; index >= 0; index -= 1) {
    const item = node.items[index];
    if (item !== undefined) pending.push(item.shape === 'text' ? item.text : item, index === 0 ? open : separator);
  }
}
