import { AmqpTable, Atom, isProperties, type Properties, type Term } from '../../format/erlang/term.ts';
import { unknownBlank } from '../../format/result.ts';
import type { Feature } from '../../versions/capabilities.ts';

/** A rabbitmqctl list column, computed from an HTTP item. */
export interface HttpColumn<Item> {
  /** The HTTP source fields; undefined if only the node tool has the column. */
  readonly fields: readonly string[] | undefined;
  /** The HTTP data is exact only for table and CSV output. */
  readonly textOnly?: true;
  /** Whether HTTP can reproduce rabbitmqctl's output for this item; default true. */
  readonly isExact?: (item: Item) => boolean;
  /** HTTP has the whole value even if `isExact` is false. `textOnly` implies this. */
  readonly sameData?: true;
  /** Versions without that feature refuse the column. */
  readonly since?: Feature;
  readonly term: (item: Item) => Term;
}

export type HttpColumns<Item> = Readonly<Record<string, HttpColumn<Item>>>;

export interface Fields {
  readonly [field: string]: unknown;
}

const emptyAtom = new Atom('');

export const onlyOnNode: HttpColumn<unknown> = { fields: undefined, term: () => unknownBlank };

/** A column with a field's value. Null or missing becomes the empty atom, as in rabbitmqctl's info items. */
export const field = (name: string): HttpColumn<Fields> => ({ fields: [name], term: (item) => scalarTerm(item[name]) });

/** For a column whose empty cell means "none" instead of "unknown", so that `--filter policy=` matches it. */
export const noneIfBlank = (cell: Term): Term => (cell === unknownBlank ? emptyAtom : cell);

export const optionalField = (name: string): HttpColumn<Fields> => ({
  fields: [name],
  term: (item) => noneIfBlank(scalarTerm(item[name])),
});

/** Like `field`, for names that may be empty. */
export const name = (field: string): HttpColumn<Fields> => ({
  fields: [field],
  term: (item) => (typeof item[field] === 'string' ? item[field] : emptyAtom),
});

export const atom = (field: string): HttpColumn<Fields> => ({
  fields: [field],
  term: (item) => (typeof item[field] === 'string' ? new Atom(item[field]) : emptyAtom),
});

/** An address column. HTTP gives text, which does not show whether the tuple is IPv4 or IPv4-mapped IPv6. */
export const address = (name: string): HttpColumn<Fields> => ({ ...field(name), textOnly: true });

/** A client certificate field. HTTP cannot reproduce rabbitmqctl's format for it. */
export const certificate = (name: string): HttpColumn<Fields> => ({
  ...optionalField(name),
  isExact: (item) => item[name] === null || item[name] === undefined || item[name] === '',
});

/** Columns that only the node tool has. */
export const onlyOnNodeColumns = (...names: readonly string[]): HttpColumns<unknown> =>
  Object.fromEntries(names.map((name) => [name, onlyOnNode]));

/** An argument table. HTTP loses its AMQP types and order. */
export const amqpTable = (field: string): HttpColumn<Fields> => ({
  fields: [field],
  textOnly: true,
  isExact: (item) => isExactOverHttp(properties(item[field]), false),
  term: (item) => new AmqpTable(properties(item[field])),
});

const properties = (value: unknown): Properties => (value ?? {}) as Properties;

/** Null and missing statistics become the empty atom, as in rabbitmqctl's info items. */
export function scalarTerm(value: unknown): Term {
  if (typeof value === 'string') return value === '' ? emptyAtom : value;
  return typeof value === 'number' || typeof value === 'boolean' || typeof value === 'bigint' ? value : unknownBlank;
}

/**
 * True if the arguments from HTTP are certain to match rabbitmqctl's output. HTTP sorts the keys, while the broker does
 * so only for queues in RabbitMQ 4 (`sorted`). A number with a fraction, even `.0`, may be a float or a decimal.
 */
export const isExactOverHttp = (fields: Properties, sorted: boolean): boolean =>
  (sorted || Object.keys(fields).length < 2) && Object.values(fields).every(isExactValue);

function isExactValue(value: Term): boolean {
  if (typeof value === 'number') return Number.isInteger(value);
  if (Array.isArray(value)) return value.every(isExactValue);
  return isProperties(value) ? isExactOverHttp(value, false) : typeof value === 'string' || typeof value === 'boolean';
}
