import type { Paint } from './colours.ts';
import { Atom, type Term } from './erlang/term.ts';

export type Row = readonly Term[];
export type Sink = (stream: 'stdout' | 'stderr', chunk: Uint8Array) => void | Promise<void>;

/** Everything that a command can return. Formatters depend only on these shapes, not on commands. */
export type Result =
  /** Success without output: text prints nothing, JSON prints `{"node":…,"result":"ok"}`. */
  | { readonly kind: 'nothing' }
  /** One value. */
  | { readonly kind: 'value'; readonly value: Term }
  | Rows
  /** Raw bytes for stdout, streamed; control characters are escaped on a terminal. */
  | { readonly kind: 'bytes'; readonly chunks: AsyncIterable<Uint8Array> }
  | PassThroughResult
  | PerNode;

/** One result per node. Each is computed lazily, and an error affects only its node. */
export interface PerNode {
  readonly kind: 'perNode';
  readonly results: ReadonlyMap<string, () => Result | Promise<Result>>;
  /** Maximum number of concurrent nodes; unlimited by default. */
  readonly parallel?: number | undefined;
}

/** Pass-through output of a node tool: `start` runs it, forwards its output and resolves to its exit code. */
export interface PassThroughResult {
  readonly kind: 'passed';
  readonly start: (sink: Sink) => Promise<number>;
  /**
   * Forward bytes unfiltered. By default, the escapes of old tools are stripped for pipes, and terminals get only the
   * tools' own escapes.
   */
  readonly verbatim?: boolean;
  /** The command also writes files, so wait for it even after the reader has closed stdout. */
  readonly writesFiles?: boolean;
  /** Only a node tool has this: it repeats a list as a table of these columns. */
  readonly asTable?: (columns: readonly string[]) => PassThroughResult;
  /** Only a node tool has this: it repeats the command with the Erlang formatter. */
  readonly asTerms?: () => PassThroughResult;
  /** Replaces `start` for `--output json`, if the report may be too long to hold as text. */
  readonly longReport?: () => Promise<LongReport>;
}

export interface LongReport {
  /** The members of a JSON object. A list may be an iterable that makes each item when it is read. */
  readonly members: object;
  readonly exitCode: number;
}

export interface Rows {
  readonly kind: 'rows';
  readonly columns: readonly string[];
  /** Asynchronous rows arrive in batches. */
  readonly rows: Iterable<Row> | AsyncIterable<readonly Row[]>;
  /**
   * True if rabbitmqctl streams this list. An empty streamed list prints nothing (JSON: `[` and `]` on two lines); any
   * other empty list prints an empty line (JSON: `[]`).
   */
  readonly streamed: boolean;
  /** The default formatter in this RabbitMQ version, if it differs from the command's. */
  readonly defaultFormatter?: 'pretty_table';
  /** For rows that cannot be fetched again: says what is lost if the output fails or its reader closes it. */
  readonly describeLoss?: () => string;
  /** Replaces the table on a terminal. It gets at least one row, and its result may be read more than once. */
  readonly view?: (rows: readonly Row[], layout: Layout) => Iterable<string>;
}

/** What text for people needs to know about the terminal and the options. */
export interface Layout {
  readonly silent: boolean;
  readonly tableHeaders: boolean;
  /** In columns. */
  readonly width: number;
  readonly paint: Paint;
}

/** A value that is missing or forbidden. Text shows the word, --output has null, and it sorts like an empty cell. */
export const unknownCell = new Atom('unknown');

/** Like `unknownCell`, for a list of a node tool, which leaves the cell empty. No condition of --filter matches either. */
export const unknownBlank = new Atom('');

/** No output, even in JSON, like rabbitmqctl for a plugin command without a result. */
export const noOutput: Result = { kind: 'bytes', chunks: (async function* () {})() };
/** Text that no formatter changes. */
export const rawText = (text: string): Result => ({
  kind: 'bytes',
  chunks: (async function* () {
    yield Buffer.from(text);
  })(),
});
export const nothing: Result = { kind: 'nothing' };
export const value = (term: Term): Result => ({ kind: 'value', value: term });
