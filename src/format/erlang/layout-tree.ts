import { isPrintable, printAtom, printBinary, printFloat, printQuoted } from './print-leaves.ts';
import { AmqpTable, Atom, Dictionary, Float, ImproperList, Opaque, propertyList, type Term, Tuple } from './term.ts';
import { compareTerms } from './term-order.ts';

/** A term made ready for layout: its leaves are text, its length on one line is known. */
export interface LayoutNode {
  readonly shape: LayoutShape;
  /** Set only for `text` and `bytes`. */
  readonly text: string;
  readonly items: readonly LayoutNode[];
  /** Set only for an improper list. */
  readonly tail?: LayoutNode;
  /** May share a line with other items when its parent wraps. */
  readonly atomic: boolean;
  /** Length in characters when printed on one line. */
  readonly length: number;
}

export type LayoutShape = 'text' | 'bytes' | 'list' | 'tuple' | 'taggedTuple' | 'map' | 'pair';

export interface LayoutNodeOptions {
  readonly otp: number;
  readonly unicode: boolean;
  readonly argumentsAs: (table: AmqpTable) => Term;
}

/** Builds breadth first and measures backwards, so that no depth of nesting can exhaust the stack. */
export function buildLayoutTree(term: Term, options: LayoutNodeOptions): LayoutNode {
  const root = createDraft(term, options);
  const drafts = [root];
  for (const parent of drafts) {
    for (const part of parent.parts) parent.items.push(createDraft(part, options));
    if (parent.tailTerm !== undefined) parent.tail = createDraft(parent.tailTerm, options);
    for (const child of parent.items) drafts.push(child);
    if (parent.tail !== undefined) drafts.push(parent.tail);
  }
  for (const node of drafts.reverse()) measure(node);
  return root;
}

/** Since this release, the order of map keys is internal to the virtual machine. */
const firstOtpWithUnsortedMaps = 26;
const largestSortedMap = 32;

/** Length of each shape's delimiters, excluding commas and the bar of an improper list. */
const frameLengths = { text: 0, bytes: 0, list: 2, tuple: 2, taggedTuple: 2, map: 3, pair: 3 };

class MapPair {
  readonly key: Term;
  readonly value: Term;

  constructor(key: Term, value: Term) {
    this.key = key;
    this.value = value;
  }
}

interface DraftNode {
  readonly shape: LayoutShape;
  readonly text: string;
  readonly parts: readonly (Term | MapPair)[];
  readonly tailTerm?: Term;
  readonly items: DraftNode[];
  tail?: DraftNode;
  atomic: boolean;
  length: number;
}

function createDraft(term: Term | MapPair, options: LayoutNodeOptions): DraftNode {
  const { otp, unicode } = options;
  if (typeof term === 'string' || term instanceof Uint8Array) {
    const binary = printBinary(term, otp, unicode);
    return leafDraft(binary.text, binary.breakable ? 'bytes' : 'text');
  }
  if (typeof term === 'number') return leafDraft(Number.isInteger(term) ? `${BigInt(term)}` : printFloat(term, otp));
  if (typeof term === 'bigint') return leafDraft(`${term}`);
  if (typeof term === 'boolean') return leafDraft(`${term}`);
  if (term === null) return leafDraft('undefined');
  if (term instanceof Atom) return leafDraft(printAtom(term.name, otp, unicode));
  if (term instanceof Float) return leafDraft(printFloat(term.value, otp));
  if (term instanceof Opaque) return leafDraft(term.text, term.text.startsWith('<<') ? 'bytes' : 'text');
  if (term instanceof Tuple) return tupleDraft(term.items);
  if (term instanceof Dictionary) return mapDraft(term, otp);
  if (term instanceof MapPair) return containerDraft('pair', [term.key, term.value]);
  if (term instanceof AmqpTable) return createDraft(options.argumentsAs(term), options);
  if (term instanceof ImproperList) return { ...containerDraft('list', term.items), tailTerm: term.tail };
  return listDraft(isArray(term) ? term : propertyList(term), unicode);
}

function leafDraft(text: string, shape: 'text' | 'bytes' = 'text'): DraftNode {
  return { shape, text, parts: [], items: [], atomic: shape === 'text', length: displayLength(text) };
}

function containerDraft(shape: LayoutShape, parts: readonly (Term | MapPair)[]): DraftNode {
  return { shape, text: '', parts, items: [], atomic: false, length: 0 };
}

function listDraft(items: readonly Term[], unicode: boolean): DraftNode {
  if (items.length === 0) return leafDraft('[]');
  const codes = printableCodes(items);
  return codes === undefined ? containerDraft('list', items) : leafDraft(printQuoted(codes, '"', unicode));
}

function tupleDraft(items: readonly Term[]): DraftNode {
  if (items.length === 0) return leafDraft('{}');
  return containerDraft(items.length > 1 && isAtom(items[0]) ? 'taggedTuple' : 'tuple', items);
}

function mapDraft(map: Dictionary, otp: number): DraftNode {
  if (map.entries.length === 0) return leafDraft('#{}');
  const sorted = otp < firstOtpWithUnsortedMaps && map.entries.length <= largestSortedMap;
  const entries = sorted ? map.entries.toSorted(([left], [right]) => compareTerms(left, right)) : map.entries;
  return containerDraft(
    'map',
    entries.map(([key, value]) => new MapPair(key, value)),
  );
}

/** Returns the character codes if Erlang prints the list as a string, else undefined. */
function printableCodes(items: readonly Term[]): number[] | undefined {
  const codes: number[] = [];
  for (const item of items) {
    const code = typeof item === 'bigint' ? Number(item) : item;
    if (typeof code !== 'number' || !Number.isInteger(code) || !isPrintable(code)) return undefined;
    codes.push(code);
  }
  return codes;
}

function measure(node: DraftNode): void {
  if (node.items.length === 0) return;
  node.length = frameLengths[node.shape] + node.items.length - 1;
  for (const item of node.items) node.length += item.length;
  if (node.tail !== undefined) node.length += 1 + node.tail.length;
  if (node.shape === 'pair') node.atomic = node.items.every((item) => item.atomic);
}

let segmenter: Intl.Segmenter | undefined;

/** Erlang counts graphemes if the text has characters outside Latin-1. */
function displayLength(text: string): number {
  if (!/[^\u0000-\u00ff]/.test(text)) return text.length;
  segmenter ??= new Intl.Segmenter(undefined, { granularity: 'grapheme' });
  return Array.from(segmenter.segment(text)).length;
}

function isAtom(term: Term | undefined): boolean {
  return term === null || typeof term === 'boolean' || term instanceof Atom;
}

/** Array.isArray does not narrow read-only arrays. */
function isArray(term: object): term is readonly Term[] {
  return Array.isArray(term);
}
