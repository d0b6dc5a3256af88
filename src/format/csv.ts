import type { Term } from './erlang/term.ts';
import type { Heading, RowFormatter } from './formatter.ts';
import { keysAndValues, tableCell } from './table-cell.ts';

/** Like the node tools for a single value: their CSV library ends lines with CRLF, and their printer adds a newline. */
export function formatValue(value: Term): string {
  const pairs = keysAndValues(value);
  if (pairs !== undefined) return `${[formatRecord(pairs.columns), formatRecord(pairs.row)].join('\r\n')}\r\n\n`;
  if (Array.isArray(value) && value.length === 0) return emptyList;
  return `${formatRecord(Array.isArray(value) ? value : [value])}\r\n\n`;
}

/** A header and one record a line, every field in quotes. */
export function formatRows({ columns, streamed }: Heading): RowFormatter {
  let header = `${formatRecord(columns)}\n`;
  return {
    row(row) {
      const text = `${header}${formatRecord(row)}\n`;
      header = '';
      return text;
    },
    end: () => (header !== '' && !streamed ? emptyList : ''),
  };
}

/** An empty header and an empty record. */
const emptyList = '\r\n\r\n\n';

const formatRecord = (fields: readonly Term[]): string =>
  fields.map((field) => `"${tableCell(field).replaceAll('"', '""')}"`).join(',');
