import { inspectTerm } from './elixir-text.js';
import type { Term } from './erlang/term.js';
import type { FormatOptions, Heading, RowFormatter } from './formatter.js';
import { bracketedList } from './formatter.js';
import { proplist } from './table-cell.js';

/** Prints strings unchanged and other terms like Elixir's `inspect`. */
export const formatValue = (value: Term, options: FormatOptions): string =>
  `${typeof value === 'string' ? value : inspectTerm(value, options)}\n`;

export const formatRows = ({ columns, streamed }: Heading, options: FormatOptions): RowFormatter =>
  bracketedList(streamed, (row) => inspectTerm(proplist(columns, row), options));
