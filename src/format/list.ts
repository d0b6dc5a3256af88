import type { RowFormatter } from './formatter.js';
import type { Row } from './result.js';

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
