import { isUtf8 } from 'node:buffer';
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
} from '../../format/erlang/term.ts';
import { tableCell } from '../../format/table-cell.ts';

/** Regular JSON. Integers beyond 2^53 are bigints. */
export type Data = string | number | bigint | boolean | null | readonly Data[] | DataObject;
export interface DataObject {
  readonly [key: string]: Data;
}

export const isList = <T>(value: T): value is Extract<T, readonly unknown[]> => Array.isArray(value);
export const isObject = (data: Data | undefined): data is DataObject =>
  typeof data === 'object' && data !== null && !isList(data);

/**
 * Converts a term whose shape is not known. Erlang stores a string as a list of numbers: with `charlists`, a list of
 * printable characters becomes text.
 */
export function toData(term: Term | undefined, charlists = false): Data {
  if (term === undefined || term === null) return null;
  if (typeof term !== 'object') return term;
  if (term instanceof Number) return Number(term);
  if (term instanceof Float) return term.value;
  if (term instanceof Atom) return ['undefined', 'null', 'nil'].includes(term.name) ? null : term.name;
  if (term instanceof Opaque) return term.text;
  if (term instanceof Uint8Array) return Buffer.from(term).toString(isUtf8(term) ? 'utf8' : 'base64');
  const convert = (item: Term) => toData(item, charlists);
  if (term instanceof Tuple) return term.items.map(convert);
  if (term instanceof ImproperList) return [...term.items, term.tail].map(convert);
  const entries = entriesOf(term) ?? [];
  if (isList(term)) {
    if (charlists && term.length > 0 && term.every(isPrintable)) return textOf(term) ?? null;
    // An object would lose the values of a repeated key.
    if (entries.length === 0 || new Map(entries).size < entries.length) return term.map(convert);
  }
  return Object.fromEntries(entries.map(([key, value]) => [key, convert(value)]));
}

const isPrintable = (code: Term): boolean =>
  typeof code === 'number' &&
  Number.isInteger(code) &&
  code > 0 &&
  code < 256 &&
  /[\t\n\r -~\xa0-\xff]/.test(String.fromCharCode(code));

export type Entries = readonly (readonly [string, Term])[];

/** Returns the keys and values of an object, map, property list or AMQP table; undefined for any other term. */
export function entriesOf(term: Term): Entries | undefined {
  if (isProperties(term)) return Object.entries(term);
  if (term instanceof AmqpTable) return Object.entries(term.fields);
  if (term instanceof Dictionary) return term.entries.map(([key, value]) => [textOf(key) ?? tableCell(key), value]);
  if (!isList(term)) return undefined;
  const entries = term.map(entryOf);
  return entries.every((entry) => entry !== undefined) ? entries : undefined;
}

function entryOf(item: Term): Entries[number] | undefined {
  if (!(item instanceof Tuple)) return undefined;
  const [key, second = null, third = null] = item.items;
  if (item.items.length === 2 && (typeof key === 'string' || key instanceof Atom)) return [tableCell(key), second];
  const isField = item.items.length === 3 && second instanceof Atom && amqpType.test(second.name);
  // The MQTT plugin of 3.x names the text field client_id with an atom.
  const isNamed = typeof key === 'string' || (key instanceof Atom && typeof third === 'string');
  return isField && isNamed ? [tableCell(key), amqpValue(second, third)] : undefined;
}

const amqpType =
  /^((un)?signedint|(unsigned)?(byte|short)|long|longstr|decimal|timestamp|table|double|float|bool|binary|void|array)$/;

function amqpValue(type: Term = null, value: Term = null): Term {
  const name = tableCell(type);
  if (name === 'table') return Object.fromEntries(entriesOf(value) ?? []);
  if (name === 'array' && isList(value))
    return value.map((item) => (item instanceof Tuple ? amqpValue(item.items[0], item.items[1]) : item));
  if (name === 'decimal' && value instanceof Tuple) return Number(`${value.items[1]}e-${value.items[0]}`);
  return value;
}

/** Returns a binary, atom, pid or list of characters as text; undefined for any other term. */
export function textOf(term: Term): string | undefined {
  if (typeof term === 'string') return term;
  if (term instanceof Atom || term instanceof Opaque || term instanceof Uint8Array) return tableCell(term);
  if (typeof term === 'boolean') return String(term);
  if (!isList(term) || !term.every(isCodePoint)) return undefined;
  return term.map((code) => String.fromCodePoint(Number(code))).join('');
}

const isCodePoint = (code: Term): boolean =>
  typeof code === 'number' && Number.isInteger(code) && code >= 0 && code <= 0x10ffff;

/** Returns the keys and values of a term as an object, which is empty if the term has none. */
export const fieldsOf = (term: Term = null): Record<string, Term> => Object.fromEntries(entriesOf(term) ?? []);

/** `Raft State`, `apply-to` and `heartbeatAge` become `raft_state`, `apply_to` and `heartbeat_age`. */
export const snakeCase = (key: string): string => key.replace(/(?<=[a-z\d])(?=[A-Z])|[ -]/g, '_').toLowerCase();

/** Restores a property list that a node tool printed in JSON as a list of pairs. */
export function pairsAsTuples(term: Term): Term {
  return isList(term) ? term.map((pair) => (isList(pair) ? new Tuple(...pair) : pair)) : term;
}
