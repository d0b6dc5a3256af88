/**
 * A value with its Erlang type. Commands return terms, and formatters print them.
 *
 * | TypeScript            | Erlang                                                         |
 * |-----------------------|----------------------------------------------------------------|
 * | string                | binary `<<"…">>` (UTF-8)                                       |
 * | Uint8Array            | binary of any bytes                                            |
 * | number, bigint        | integer; a number with a fraction is a float                   |
 * | Float                 | float (1.0 is not 1)                                           |
 * | boolean, null         | `true`, `false`, `undefined`                                   |
 * | Atom, Tuple           | atom, tuple                                                    |
 * | array                 | list; printable integers print as a string, as in Erlang       |
 * | plain object          | proplist with atom keys `[{key,Value}]`; a JSON object in JSON |
 * | Dictionary            | map `#{Key => Value}`                                          |
 * | AmqpTable             | arguments of a queue, exchange or binding                      |
 */
export type Term =
  | string
  | number
  | bigint
  | boolean
  | null
  | Uint8Array
  | Atom
  | Float
  | Tuple
  | Dictionary
  | AmqpTable
  | ImproperList
  | Opaque
  | readonly Term[]
  | Properties;

export interface Properties {
  readonly [key: string]: Term;
}

export class Atom {
  readonly name: string;

  constructor(name: string) {
    this.name = name;
  }
}

export class Float {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}

export class Tuple {
  readonly items: readonly Term[];

  constructor(...items: readonly Term[]) {
    this.items = items;
  }
}

export class Dictionary {
  readonly entries: readonly (readonly [Term, Term])[];

  constructor(entries: readonly (readonly [Term, Term])[]) {
    this.entries = entries;
  }
}

/**
 * Arguments from HTTP. The AMQP types of numbers are lost, so only text formats print them exactly. A whole float
 * arrives as a Number object (api/json.ts) and becomes a Float in `fields`.
 */
export class AmqpTable {
  readonly fields: Properties;

  constructor(fields: Properties) {
    this.fields = termsOf(fields);
  }
}

/** `[a|b]`: occurs in Erlang's own terms, never in RabbitMQ's data. */
export class ImproperList {
  readonly items: readonly Term[];
  readonly tail: Term;

  constructor(items: readonly Term[], tail: Term) {
    this.items = items;
    this.tail = tail;
  }
}

/** A pid, port, reference, fun or bit string: printed as it was read. */
export class Opaque {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** True for a plain object, the one kind of Term that has no class of its own. */
export function isProperties(term: Term): term is Properties {
  return term !== null && typeof term === 'object' && Object.getPrototypeOf(term) === Object.prototype;
}

function withFloats(value: Term): Term {
  if (value instanceof Number) return new Float(Number(value));
  if (Array.isArray(value)) return value.map(withFloats);
  return isProperties(value) ? termsOf(value) : value;
}

const termsOf = (properties: Properties): Properties =>
  Object.fromEntries(Object.entries(properties).map(([key, value]) => [key, withFloats(value)]));

const largestSignedInt = 2 ** 31 - 1;

/** Converts a plain object to a property list: `[{key,Value}]`. */
export function propertyList(properties: Properties): Tuple[] {
  return Object.entries(properties).map(([key, value]) => new Tuple(new Atom(key), value));
}

/** Converts arguments to the server's `{Key,Type,Value}` form, guessing the types from JSON. */
export function typedArguments(table: AmqpTable): Term {
  return Object.entries(table.fields).map(([key, value]) => new Tuple(key, ...withAmqpType(value)));
}

/** Converts arguments to the form in rabbitmqctl's table cells: no types, strings as charlists. */
export function plainArguments(table: AmqpTable): Term {
  return toPlainValue(table.fields);
}

function withAmqpType(value: Term): [Term, Term] {
  if (typeof value === 'string' || value instanceof Uint8Array) return [new Atom('longstr'), value];
  if (typeof value === 'boolean') return [new Atom('bool'), value];
  if (value === null) return [new Atom('void'), value];
  if (value instanceof Float) return [new Atom('double'), value];
  if (typeof value === 'bigint') return [new Atom('long'), value];
  if (typeof value === 'number') return [new Atom(numberType(value)), value];
  if (Array.isArray(value)) return [new Atom('array'), value.map((item) => new Tuple(...withAmqpType(item)))];
  if (isProperties(value)) {
    return [new Atom('table'), Object.entries(value).map(([key, field]) => new Tuple(key, ...withAmqpType(field)))];
  }
  return [new Atom('longstr'), value];
}

function numberType(value: number): string {
  if (!Number.isInteger(value)) return 'double';
  return Math.abs(value) <= largestSignedInt ? 'signedint' : 'long';
}

function toPlainValue(value: Term): Term {
  if (typeof value === 'string') return codePoints(value);
  if (Array.isArray(value)) return value.map(toPlainValue);
  if (isProperties(value)) {
    return Object.entries(value).map(([key, field]) => new Tuple(codePoints(key), toPlainValue(field)));
  }
  return value;
}

export function codePoints(text: string): number[] {
  return Array.from(text, (character) => character.codePointAt(0) ?? 0);
}
