import type { Term } from './erlang/term.ts';
import { bracketedList, type Formatter, type Heading, type RowFormatter } from './formatter.ts';
import { jsonObject, jsonText } from './json-value.ts';
import type { Row } from './result.ts';

/** One line; a bare string becomes a `message`. */
export const formatValue = (value: Term): string =>
  `${jsonText(typeof value === 'string' ? { message: value } : value)}\n`;

/** Prints a single JSON array with one object per line. */
export const formatRows = ({ columns, streamed }: Heading): RowFormatter =>
  bracketedList(streamed, (row) => rowObject(columns, row));

export const jsonStream: Formatter = {
  formatValue,
  /** Prints each object followed by an empty line, like the node tools. An empty list that is not streamed prints `[]`. */
  formatRows({ columns, streamed }) {
    let empty = true;
    return {
      row(row) {
        empty = false;
        return `${rowObject(columns, row)}\n\n`;
      },
      end: () => (empty && !streamed ? '[]\n' : ''),
    };
  },
};

const rowObject = (columns: readonly string[], row: Row): string =>
  jsonObject(row.map((value, index) => [columns[index] ?? String(index), value]));
