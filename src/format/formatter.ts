import { Defect, UsageError } from '../errors.ts';
import { nearest } from '../text/nearest.ts';
import type { Term } from './erlang/term.ts';
import type { Layout, Row, Rows } from './result.ts';

export interface FormatOptions extends Layout {
  readonly padToHeader: boolean;
  /** The node's OTP release; term printing differs between releases. */
  readonly otp: number;
}

/** Turns a Result into text and does no I/O. */
export interface Formatter {
  /** Formats one value, with a final newline. */
  formatValue(value: Term, options: FormatOptions): string;
  formatRows(rows: Heading, options: FormatOptions): RowFormatter;
}

export type Heading = Pick<Rows, 'columns' | 'streamed' | 'view'>;

export interface RowFormatter {
  /** Formats the next row with any text that precedes it. Returns '' if the format prints everything at the end. */
  row(row: Row): string;
  /** Returns the text that closes the list, even an empty list. */
  end(): string;
  /** Returns long text that follows `end`, in parts that are drawn only when they are read. */
  rest?(): Iterable<string>;
}

const formatters: Readonly<Record<string, () => Promise<Formatter>>> = {
  table: () => import('./table.ts'),
  pretty_table: () => import('./pretty_table.ts'),
  csv: () => import('./csv.ts'),
  json: () => import('./json.ts'),
  json_stream: async () => (await import('./json.ts')).jsonStream,
  erlang: () => import('./erlang.ts'),
  string: async () => (await import('./string-formatters.ts')).string,
  string_per_line: async () => (await import('./string-formatters.ts')).stringPerLine,
  inspect: async () => (await import('./string-formatters.ts')).inspect,
  report: async () => (await import('./string-formatters.ts')).report,
  encrypted_conf_value: async () => (await import('./string-formatters.ts')).encryptedConfValue,
};

export const formatterNames: readonly string[] = Object.keys(formatters);

/** Loads a formatter by name. */
export async function loadFormatter(name: string): Promise<Formatter> {
  requireFormatter(name);
  const load = formatters[name];
  if (load === undefined) throw new Defect(`no file for the formatter ${name}`);
  return load();
}

/** True if a banner would break parsing of the output. As in the node tools, this excludes Erlang terms. */
export const isMachineReadable = (formatter: string): boolean => ['csv', 'json', 'json_stream'].includes(formatter);

export const isJson = (formatter: string): boolean => ['json', 'json_stream'].includes(formatter);

/** Throws UsageError for an unknown formatter. Called before any request to the cluster. */
export function requireFormatter(name: string): void {
  if (formatterNames.includes(name)) return;
  const suggestion = nearest(name, formatterNames);
  throw new UsageError(`Formatter '${name}' does not exist`, {
    hint: `${suggestion === undefined ? '' : `Did you mean '${suggestion}'?\n`}Formatters: ${formatterNames.join(', ')}`,
  });
}

/** `[`, the elements on lines of their own with a comma before all but the first, `]`. */
export function bracketedList(streamed: boolean, formatElement: (row: Row) => string): RowFormatter {
  let separator = '[\n';
  return {
    row(row) {
      const text = `${separator}${formatElement(row)}\n`;
      separator = ',';
      return text;
    },
    end() {
      if (separator === ',') return ']\n';
      return streamed ? '[\n]\n' : '[]\n';
    },
  };
}
