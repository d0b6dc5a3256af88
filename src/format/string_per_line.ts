import { inspectTerm } from './elixir-text.js';
import type { Term } from './erlang/term.js';
import type { FormatOptions, Heading, RowFormatter } from './formatter.js';
import { proplist } from './table-cell.js';

export { formatValue } from './string.js';

/** Concatenates the pairs of each row and separates rows with an empty line, like the node tools. */
export function formatRows({ columns, streamed }: Heading, options: FormatOptions): RowFormatter {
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
}
