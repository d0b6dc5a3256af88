import { isProperties, type Term } from '../../format/erlang/term.js';
import { type Fields, object, optionalText, type Shape, text } from './shape.js';
import { fieldsOf } from './terms.js';

/** How a command answers with --output. */
export interface Answer {
  /** One object, a list, a list without a fixed end, or the events of an operation that end in one report. */
  readonly kind: 'object' | 'rows' | 'stream' | 'run';
  /** The shape of the object, of one row or of one event. */
  readonly shape: Shape;
  /** The format to ask a node tool for. Erlang terms keep the most types, but some commands have data only in JSON. */
  readonly source: 'erlang' | 'json' | 'text';
  /** Rearranges the command's value or the tool's output before the shape reads it. */
  readonly prepare?: ((term: Term) => Term) | undefined;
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
  (source: Answer['source'], fields: Fields, prepare?: Answer['prepare']): Answer => ({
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
