import type { LayoutNode } from './layout-tree.js';

export interface LayoutPage {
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
export type LayoutPiece = string | PlacedNode | LayoutNode;

/** Breaks a node that does not fit on its line. Returns its children with positions, to be laid out next. */
export function breakNode(place: PlacedNode, page: LayoutPage): LayoutPiece[] {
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
export function isTooDeep({ node, column, purpose }: PlacedNode, page: LayoutPage): boolean {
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
