import type { Heading, RowFormatter } from './formatter.js';
import { rowObject } from './json.js';

export { formatValue } from './json.js';

/** Prints each object followed by an empty line, like the node tools. An empty list that is not streamed prints `[]`. */
export function formatRows({ columns, streamed }: Heading): RowFormatter {
  let empty = true;
  return {
    row(row) {
      empty = false;
      return `${rowObject(columns, row)}\n\n`;
    },
    end: () => (empty && !streamed ? '[]\n' : ''),
  };
}
