import { printFloat } from './erlang/print-leaves.ts';
import {
  AmqpTable,
  Atom,
  Dictionary,
  Float,
  ImproperList,
  isProperties,
  Opaque,
  type Term,
  Tuple,
} from './erlang/term.ts';
import { tableCell } from './table-cell.ts';

/** Formats a term as one line of JSON. Matches the node tools' JSON except where that loses data. */
export function jsonText(term: Term): string {
  if (term === null || typeof term === 'boolean') return String(term);
  if (typeof term === 'string') return quote(term);
  if (typeof term === 'number') return numberText(term);
  if (typeof term === 'bigint') return String(term);
  if (term instanceof Atom) return quote(term.name);
  if (term instanceof Float) return floatText(term.value);
  if (term instanceof Opaque) return quote(term.text);
  if (term instanceof Uint8Array) return quote(bytesText(term));
  if (term instanceof Tuple) return arrayText(term.items);
  if (term instanceof ImproperList) return arrayText([...term.items, term.tail]);
  if (term instanceof AmqpTable) return jsonText(term.fields);
  if (term instanceof Dictionary) return jsonObject(sortedEntries(term));
  if (isProperties(term)) return jsonObject(Object.entries(term));
  const list = term as readonly Term[];
  return isProplist(list) ? jsonObject(list.map(proplistEntry)) : arrayText(list);
}

/** Formats entries as a JSON object. As in the node tools, the last duplicate key wins. */
export function jsonObject(entries: Iterable<readonly [string, Term]>): string {
  const members = Array.from(new Map(entries), ([key, value]) => `${quote(key)}:${jsonText(value)}`);
  return `{${members.join(',')}}`;
}

const arrayText = (items: readonly Term[]): string => `[${items.map(jsonText).join(',')}]`;

/** Also escapes DEL and the C1 controls: JSON allows them, but terminals interpret them. */
const quote = (text: string): string =>
  JSON.stringify(text).replace(
    /[\x7f-\x9f]/g,
    (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/** The node tools print floats as Erlang does: 7.78e-6 instead of JavaScript's 0.00000778. */
const numberText = (value: number): string =>
  Number.isInteger(value) ? String(BigInt(value)) : Number.isFinite(value) ? printFloat(value, 25) : 'null';

function floatText(value: number): string {
  if (Object.is(value, -0)) return '-0.0';
  const text = numberText(value);
  return /^-?\d+$/.test(text) ? `${text}.0` : text;
}

/** Returns text for valid UTF-8, else Base64. */
function bytesText(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return Buffer.from(bytes).toString('base64');
  }
}

const sortedEntries = (dictionary: Dictionary): [string, Term][] =>
  dictionary.entries
    .map(([key, value]): [string, Term] => [tableCell(key), value])
    .sort(([one], [other]) => (one < other ? -1 : one > other ? 1 : 0));

type ProplistPair = Tuple & { readonly items: readonly [Atom, Term] };

/** True for `[{key,Value}]`, as found in terms parsed from a node's output. */
const isProplist = (list: readonly Term[]): list is readonly ProplistPair[] =>
  list.length > 0 &&
  list.every((item) => item instanceof Tuple && item.items.length === 2 && item.items[0] instanceof Atom);

const proplistEntry = ({ items: [key, value] }: ProplistPair): [string, Term] => [key.name, value];

/**
 * Converts charlists, including nested strings and lists, to strings like the JSON formatter of 4.3 (rabbitmq_cli
 * `core/json.ex`). Lists of one or two numbers above 255, such as ports, stay numbers.
 */
export function charlistsAsText(term: Term): Term {
  if (term instanceof Tuple) return new Tuple(...term.items.map(charlistsAsText));
  if (term instanceof Dictionary)
    return new Dictionary(term.entries.map(([key, value]) => [charlistsAsText(key), charlistsAsText(value)]));
  if (!Array.isArray(term) || term.length === 0) return term;
  const items = term as readonly Term[];
  // A list that starts with a string is a list of strings.
  if (typeof items[0] === 'string' || arePorts(items)) return items.map(charlistsAsText);
  return charlistText(items) ?? items.map(charlistsAsText);
}

const arePorts = (items: readonly Term[]): boolean =>
  items.length <= 2 && items.every((item) => typeof item === 'number' && item > 255);

function charlistText(items: readonly Term[]): string | undefined {
  let text = '';
  for (const item of items) {
    const part =
      typeof item === 'number' ? codePointText(item) : typeof item === 'string' ? item : nestedCharlistText(item);
    if (part === undefined) return undefined;
    text += part;
  }
  return text;
}

const nestedCharlistText = (item: Term): string | undefined => (Array.isArray(item) ? charlistText(item) : undefined);

/** Excludes UTF-16 surrogates, which are not characters. */
const codePointText = (code: number): string | undefined =>
  Number.isInteger(code) && code >= 0 && code <= 0x10ffff && (code < 0xd800 || code > 0xdfff)
    ? String.fromCodePoint(code)
    : undefined;
