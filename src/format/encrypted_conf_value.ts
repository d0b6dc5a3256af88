import { stringOrInspect } from './elixir-text.js';
import type { Term } from './erlang/term.js';
import type { FormatOptions, Heading, RowFormatter } from './formatter.js';
import * as string from './string.js';

/** Formats an encrypted value for rabbitmq.conf. The node tools have this formatter since 4.0, for strings only. */
export const formatValue = (value: Term, options: FormatOptions): string =>
  `${prefix}${stringOrInspect(value, options)}\n`;

/** Formats rows like the `string` formatter, each with the prefix. The node tools crash on rows. */
export function formatRows(heading: Heading, options: FormatOptions): RowFormatter {
  const { row, end } = string.formatRows(heading, options);
  const prefixed = (text: string): string => (text === '' ? '' : `${prefix}${text}`);
  return { row: (cells) => prefixed(row(cells)), end: () => prefixed(end()) };
}

const prefix = 'encrypted:';
