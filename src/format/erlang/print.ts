import { buildLayoutTree, type LayoutNode } from './layout-tree.ts';
import { plainArguments, type Term, typedArguments } from './term.ts';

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

interface LayoutPage {
  readonly columns: number;
  /** Indentation of a tagged tuple's items; if undefined, they align after the tag. */
  readonly tupleIndent: number | undefined;
  /** Maximum column to which tuple items may be indented. */
  readonly middle: number;
}

/** The position of a node in the layout. */
interface LayoutPosition {
  /** The 1-based column as Erlang counts it, which may differ from the actual column. */
  readonly column: number;
  /** Indentation of the node's continuation lines. */
  readonly indent: number;
  /** Number of parent brackets that close directly after the node. */
  readonly closing: number;
  /** `check` prints nothing and only tests whether tuples indent too far. */
  readonly purpose: 'print' | 'check' | 'both';
}

export interface PlacedNode extends LayoutPosition {
  readonly node: LayoutNode;
}

/** Text, a node still to be laid out, or a node to be written on one line. */
type LayoutPiece = string | PlacedNode | LayoutNode;

/** Breaks a node that does not fit on its line. Returns its children with positions, to be laid out next. */
function breakNode(place: PlacedNode, page: LayoutPage): LayoutPiece[] {
  switch (place.node.shape) {
    case 'text':
      return [place.node.text];
    case 'bytes':
      return [breakBytes(place, page)];
    case 'list':
      return ['[', ...layOutItems(place.node, shiftRight(place, 1), page), ']'];
    case 'tuple':
      return ['{', ...layOutItems(place.node, shiftRight(place, 1), page), '}'];
    case 'taggedTuple':
      return ['{', ...taggedItems(place, page), '}'];
    case 'map':
      return ['#{', ...layOutItems(place.node, shiftRight(place, 2), page), '}'];
    case 'pair':
      return breakPair(place, page);
  }
}

/** True for a tagged tuple whose items would start too far to the right. */
function isTooDeep({ node, column, purpose }: PlacedNode, page: LayoutPage): boolean {
  if (node.shape !== 'taggedTuple' || purpose === 'print') return false;
  const { behindTag, indent } = tupleIndent(node, page);
  return behindTag ? column + indent >= page.middle : column + indent > page.middle;
}

/** Lays out items: atomic ones share lines, others get their own. `reached` is the end column of any preceding text. */
function layOutItems(
  parent: Pick<LayoutNode, 'items' | 'tail'>,
  at: LayoutPosition,
  page: LayoutPage,
  reached?: number,
): LayoutPiece[] {
  const pieces: LayoutPiece[] = [];
  let end = reached;
  for (const [index, node] of parent.items.entries()) {
    const closing = index === parent.items.length - 1 ? at.closing + 1 : 0;
    if (end !== undefined && node.atomic && 1 + node.length < page.columns - end - Math.max(closing, 1)) {
      pieces.push(',', node);
      end += 1 + node.length;
      continue;
    }
    if (end !== undefined) pieces.push(',', newLine(at.indent));
    pieces.push({ ...at, node, closing });
    const packable = node.atomic && node.length < page.columns - at.column - closing;
    end = at.column + (packable ? node.length : page.columns);
  }
  if (parent.tail !== undefined) pieces.push('|', ...improperTail(parent.tail, at, page, end ?? at.column));
  return pieces;
}

function improperTail(node: LayoutNode, at: LayoutPosition, page: LayoutPage, end: number): LayoutPiece[] {
  const closing = at.closing + 1;
  if (node.atomic && node.length + 1 < page.columns - end - closing) return [node];
  const printed: PlacedNode = { ...at, node, closing, purpose: 'print' };
  // Erlang checks a tail's depth at the end of the current line, but prints it on the next.
  const checked: PlacedNode = { ...at, node, closing, column: end, purpose: 'check' };
  if (at.purpose === 'check') return [checked];
  return at.purpose === 'print' ? [newLine(at.indent), printed] : [newLine(at.indent), printed, checked];
}

function taggedItems(place: PlacedNode, page: LayoutPage): LayoutPiece[] {
  const [tag, ...items] = place.node.items;
  if (tag === undefined) return [];
  const { behindTag, indent } = tupleIndent(place.node, page);
  if (behindTag) return [tag, ',', ...layOutItems({ items }, shiftRight(place, indent), page)];
  return [tag, ...layOutItems({ items }, shiftRight(place, indent), page, place.column + tag.length + 2)];
}

function tupleIndent(tuple: LayoutNode, page: LayoutPage): { readonly behindTag: boolean; readonly indent: number } {
  const behindTag = (tuple.items[0]?.length ?? 0) + 2;
  if (page.tupleIndent === undefined || behindTag <= page.tupleIndent) return { behindTag: true, indent: behindTag };
  return { behindTag: false, indent: page.tupleIndent };
}

function breakPair(place: PlacedNode, page: LayoutPage): LayoutPiece[] {
  const [key, value] = place.node.items;
  if (key === undefined || value === undefined) return [];
  const valuePlace = shiftRight(place, page.tupleIndent ?? 4);
  return [{ ...place, node: key }, ' =>', newLine(valuePlace.indent), { ...valuePlace, node: value }];
}

/** Wraps bytes after commas, at a width of at least eight characters. */
function breakBytes({ node, column, indent, closing }: PlacedNode, page: LayoutPage): string {
  const width = Math.max(8, page.columns - column - 2 - closing);
  const parts = node.text.slice(2, -2).match(/[^,]+,?/g) ?? [];
  let text = '<<';
  let room = width;
  for (const part of parts) {
    if (part.length > room) {
      text += newLine(indent + 2);
      room = width;
    }
    text += part;
    room -= part.length;
  }
  return `${text}>>`;
}

function shiftRight(place: PlacedNode, columns: number): LayoutPosition {
  const { column, indent, closing, purpose } = place;
  return { column: column + columns, indent: indent + columns, closing, purpose };
}

function newLine(indent: number): string {
  return `\n${' '.repeat(indent)}`;
}
