import { inspectTerm, stringOrInspect } from './elixir-text.ts';
import type { Term } from './erlang/term.ts';
import { bracketedList, type Formatter } from './formatter.ts';
import * as table from './table.ts';
import { proplist } from './table-cell.ts';

export const string: Formatter = {
  /** Prints a string unchanged and a list with one item per line. */
  formatValue(value, options) {
    const items = Array.isArray(value) && value.length > 0 ? value : [value];
    return items.map((item: Term) => `${stringOrInspect(item, options)}\n`).join('');
  },
  /** Prints each row like Elixir's `inspect`, because a row has no string form. */
  formatRows({ columns, streamed }, options) {
    let empty = true;
    return {
      row(row) {
        empty = false;
        return `${inspectTerm(proplist(columns, row), options)}\n`;
      },
      end: () => (empty && !streamed ? '\n' : ''),
    };
  },
};

export const stringPerLine: Formatter = {
  formatValue: string.formatValue,
  /** Concatenates the pairs of each row and separates rows with an empty line, like the node tools. */
  formatRows({ columns, streamed }, options) {
    let separator = '';
    return {
      row(row) {
        const pairs = (proplist(columns, row) as readonly Term[]).map((pair) => inspectTerm(pair, options));
        const text = `${separator}${pairs.join('')}\n`;
        separator = '\n';
        return text;
      },
      end: () => (separator === '' && !streamed ? '\n' : ''),
    };
  },
};

/** Prints strings unchanged and other terms like Elixir's `inspect`. */
export const inspect: Formatter = {
  formatValue: (value, options) => `${typeof value === 'string' ? value : inspectTerm(value, options)}\n`,
  formatRows: ({ columns, streamed }, options) =>
    bracketedList(streamed, (row) => inspectTerm(proplist(columns, row), options)),
};

/** The command has already assembled the report's text and tables, so this formatter adds nothing. */
export const report: Formatter = { formatValue: string.formatValue, formatRows: table.formatRows };

export const encryptedConfValue: Formatter = {
  /** Formats an encrypted value for rabbitmq.conf. The node tools have this formatter since 4.0, for strings only. */
  formatValue: (value, options) => `${prefix}${stringOrInspect(value, options)}\n`,
  /** Formats rows like the `string` formatter, each with the prefix. The node tools crash on rows. */
  formatRows(heading, options) {
    const { row, end } = string.formatRows(heading, options);
    const prefixed = (text: string): string => (text === '' ? '' : `${prefix}${text}`);
    return { row: (cells) => prefixed(row(cells)), end: () => prefixed(end()) };
  },
};

const prefix = 'encrypted:';
