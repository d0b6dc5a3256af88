import { parseJson } from '../../api/json.ts';
import { Atom, isProperties, type Term, Tuple } from '../../format/erlang/term.ts';
import { unknownCell } from '../../format/result.ts';
import { tableCell } from '../../format/table-cell.ts';
import { type Data, type DataObject, entriesOf, fieldsOf, isList, snakeCase, textOf, toData } from './terms.ts';

/** The type of a value. One declaration gives the JSON Schema, the conversion and the TypeScript type. */
export interface Shape<T = unknown> {
  /** Exists only for `Infer`. */
  readonly type?: T;
  /** Describes the value if it is known. Objects add `null` for their members. */
  readonly schema: DataObject;
  /** Returns null for an unknown value, and undefined for a term of another type. */
  read(term: Term, reading: Reading, path: string): Data | undefined;
}

/** The value that rabbitctl's own code gives to a shape. A member that is missing is printed as null. */
export type Infer<S> = S extends Shape<infer T> ? T : never;

export type Members<F> = { readonly [Key in keyof F]?: Infer<F[Key]> | null | undefined };

export interface Reading {
  /** The columns that the user selected. */
  readonly columns: readonly string[];
  /** Reports a key or value that the schema has no place for. */
  omit(path: string): void;
  /** Returns a pid with the name of its node. */
  namePid?(pid: string, path: string): string | undefined;
}

export type Fields = Readonly<Record<string, Shape>>;

/** Converts a term. A term of another type is reported and becomes null. */
export function convert(shape: Shape, term: Term | undefined, reading: Reading, path = ''): Data {
  const data = shape.read(term ?? null, reading, path);
  if (data === undefined && !isUnknown(term ?? null) && !noValue.includes(textOf(term ?? null) ?? '?'))
    reading.omit(path || '.');
  return data ?? null;
}

/** RabbitMQ returns these words instead of a number, list or object. */
const noValue = ['', 'undefined', 'unknown', 'unlimited', 'infinity', 'none', 'NaN'];

const isUnknown = (term: Term): boolean =>
  term === null || term === unknownCell || (term instanceof Atom && ['', 'undefined', 'nil'].includes(term.name));

const typed = <T>(type: string, read: Shape['read'], more: DataObject = {}): Shape<T> => ({
  schema: { type, ...more },
  read: (term, reading, path) => (isUnknown(term) ? null : read(term, reading, path)),
});

/** Rearranges a term before `shape` reads it. */
export const prepared = <T>(shape: Shape<T>, prepare: (term: Term) => Term): Shape<T> => ({
  schema: shape.schema,
  read: (term, reading, path) => shape.read(prepare(term), reading, path),
});

/** For a value that RabbitMQ omits if it does not apply. */
export const orElse = <T>(shape: Shape<T>, value: Term): Shape<T> =>
  prepared(shape, (term) => (isUnknown(term) ? value : term));

export const text = typed<string>('string', textOf);
/** Text that is empty if there is no value. */
export const optionalText = prepared(text, (term) => (textOf(term) === '' ? null : term));
/** A name that users choose and RabbitMQ stores as an atom. It may be the word `undefined`. */
export const atomName = prepared(text, (term) => (term instanceof Atom ? term.name : term));
/** Any term as text, such as the reason for a failure. */
export const printed = typed<string>('string', (term) => (textOf(term) ?? tableCell(term)) || null);
export const pid = typed<string>('string', (term, { namePid }, path) => {
  const found = textOf(term);
  if (found === undefined || !found.startsWith('<')) return undefined;
  return found.includes('@') ? found : namePid?.(found, path);
});

export const boolean = typed<boolean>('boolean', (term) => (typeof term === 'boolean' ? term : undefined));
export const number = typed<number>('number', numberOf);
export const integer = typed<number>('integer', (term) => {
  const value = numberOf(term);
  return typeof value === 'bigint' || Number.isInteger(value) ? value : undefined;
});

function numberOf(term: Term): number | bigint | undefined {
  const data = toData(term);
  if (typeof data === 'string') return /^-?\d+(\.\d+)?$/.test(data) ? Number(data) : undefined;
  return typeof data === 'number' || typeof data === 'bigint' ? data : undefined;
}

/** A host name or an IP address, without brackets. An IPv4 address on an IPv6 socket is plain IPv4. */
export const address = typed<string>('string', (term) => {
  // The address of a Unix socket is `{local, Path}`.
  const found = term instanceof Tuple ? tableCell(term).replace(/^\{local, (.*)\}$/, '$1') : textOf(term);
  return found === 'unknown'
    ? null
    : found
        ?.replace(/^\[(.*)\]$/, '$1')
        .replace(/^::ffff:(?=\d+\.)/i, '')
        .replace(/.*:.*/, (ip) => ip.toLowerCase());
});

/** A value that users define. */
export const anyValue: Shape = { schema: {}, read: (term) => (isUnknown(term) ? null : toData(term)) };
export const erlangValue: Shape = { schema: {}, read: (term) => (isUnknown(term) ? null : toData(term, true)) };

/** JSON inside text. */
export const unpacked = (shape: Shape): Shape =>
  prepared(shape, (term) => (typeof term === 'string' ? (parseJson(term) as Term) : term));

export const nullable = ({ schema }: Pick<Shape, 'schema'>): DataObject =>
  typeof schema.type === 'string' ? { ...schema, type: [schema.type, 'null'] } : schema;

export const listOf = <T>(item: Shape<T>): Shape<readonly T[]> =>
  typed(
    'array',
    (term, reading, path) => (isList(term) ? term.map((one) => convert(item, one, reading, `${path}[]`)) : undefined),
    { items: nullable(item) },
  );

/** An object whose keys are data, such as node names or queue arguments. They keep their spelling. */
export const mapOf = <T>(value: Shape<T>): Shape<Readonly<Record<string, T | null | undefined>>> =>
  typed(
    'object',
    (term, reading, path) => {
      const entries = entriesOf(term)?.map(([key, one]) => [key, convert(value, one, reading, `${path}[]`)]);
      return entries && Object.fromEntries(entries);
    },
    { additionalProperties: nullable(value) },
  );

export const texts = listOf(text);
export const table = mapOf(anyValue);

/** An object that always has the keys of `fields`. A key of `optional` appears if the user selected it or the answer has it. */
export function object<F extends Fields, O extends Fields = F>(fields: F, optional?: O): Shape<Members<F & O>> {
  const shapes = new Map<string, Shape>(Object.entries({ ...optional, ...fields }));
  const required = Object.keys(fields);
  const read: Shape['read'] = (term, reading, path) => {
    const entries = entriesOf(term);
    if (entries === undefined) return undefined;
    const found = new Map(entries.map(([key, value]) => [shapes.has(key) ? key : snakeCase(key), value]));
    const selected = reading.columns.filter((key) => shapes.has(key));
    const data: Record<string, Data> = {};
    for (const key of new Set([...selected, ...required, ...found.keys()])) {
      const shape = shapes.get(key);
      if (shape === undefined) reading.omit(`${path}.${key}`);
      else data[key] = convert(shape, found.get(key), reading, `${path}.${key}`);
    }
    return data;
  };
  const properties = Object.fromEntries([...shapes].map(([key, shape]) => [key, nullable(shape)]));
  return typed('object', read, { properties, required, additionalProperties: false });
}

export const objects = <F extends Fields>(fields: F) => listOf(object(fields));

/** Gives the same value to several keys, which are separated by white space. */
export const each = <T, Keys extends string>(value: T, keys: Keys) =>
  Object.fromEntries(
    keys
      .trim()
      .split(/\s+/)
      .map((key) => [key, value]),
  ) as Record<Words<Keys>, T>;

type Words<Text, Found = never> = Text extends `${infer Word} ${infer Rest}`
  ? Words<Rest, Found | (Word extends `${infer Last}\n` ? Last : Word)>
  : Exclude<Found | Text, ''>;

/** How a command answers with --output. */
export interface Answer<T = unknown> {
  /** One object, a list, a list without a fixed end, or the events of an operation that end in one report. */
  readonly kind: 'object' | 'rows' | 'stream' | 'run';
  /** The shape of the object, of one row or of one event. */
  readonly shape: Shape<T>;
  /** The format to ask a node tool for. Erlang terms keep the most types, but some commands have data only in JSON. */
  readonly source: 'erlang' | 'json' | 'text';
  /** Rearranges the command's value or the tool's output before the shape reads it. */
  readonly prepare?: ((term: Term) => Term) | undefined;
  /**
   * The keys of the tool's JSON that hold lists of strings, each with a function that finds the list in the tool's Erlang
   * terms. Only for commands that change nothing, because they may run twice.
   */
  readonly stringLists?: Readonly<Record<string, (terms: Term, key: string) => Term>>;
}

export interface CommandInput {
  readonly args: Readonly<Record<string, unknown>>;
  readonly flags: Readonly<Record<string, unknown>>;
}

/** The answers of a command whose arguments select one of several. */
export interface Variants {
  readonly variants: Readonly<Record<string, Answer>>;
  select(input: CommandInput): string;
}

export type Answers = Readonly<Record<string, Answer | Variants>>;

const answer =
  (kind: Answer['kind']) =>
  <F extends Fields>(source: Answer['source'], fields: F, prepare?: Answer['prepare']): Answer<Members<F>> => ({
    kind,
    source,
    prepare,
    shape: object(fields),
  });

export const single = answer('object');
export const rows = answer('rows');
export const stream = answer('stream');

/** A list whose columns the user selects. `always` has the columns that cannot be deselected. */
export const columns = (selectable: Fields, always: Fields = {}): Answer => ({
  kind: 'rows',
  source: 'erlang',
  shape: object(always, selectable),
});

/** A list of plain values. */
export const values = (shape: Shape, prepare?: Answer['prepare']): Answer => ({
  kind: 'rows',
  source: 'erlang',
  shape,
  prepare,
});

/** Selects `given` if the command line has the option. */
export const withOption = (option: string, given: Answer, otherwise: Answer): Variants => ({
  variants: { default: otherwise, [`--${option}`]: given },
  select: ({ flags }) => (flags[option] === undefined || flags[option] === false ? 'default' : `--${option}`),
});

/** Takes the data out of an envelope such as `{"result":"ok","value":…}`. Other terms stay unchanged. */
export const inside =
  (key: string) =>
  (term: Term): Term =>
    isProperties(term) && key in term ? (term[key] ?? null) : term;

export const without =
  (...keys: readonly string[]) =>
  (term: Term): Term =>
    Object.fromEntries(Object.entries(fieldsOf(term)).filter(([key]) => !keys.includes(key)));

/** An object with one key, for a command that answers with one value. */
export const named = (key: string, shape: Shape, source: Answer['source'] = 'erlang'): Answer =>
  single(source, { [key]: shape }, (term) => ({ [key]: inside('value')(inside('message')(term)) }));

/** Returns a command's text output, without the banner. */
export function messageOf(term: Term): string {
  const said = [inside('value')(inside('message')(term))].flat().filter((line) => typeof line === 'string');
  return said
    .join('\n')
    .replace(/^.*\.\.\.$/m, '')
    .trim();
}

export const doneFields = { result: text, message: optionalText };

/** The answer of a change that was made or a check that passed. */
export const done = single('text', doneFields, (term) => ({ result: 'ok', message: messageOf(term) }));
