import { printErlang } from './erlang/print.js';
import type { Term } from './erlang/term.js';
import type { FormatOptions, Heading, RowFormatter } from './formatter.js';
import { proplist } from './table-cell.js';

/** The term as Erlang's `~p` prints it. */
export const formatValue = (value: Term, { otp }: FormatOptions): string => `${printErlang(value, { otp })}\n`;

/** Prints all rows at the end as one list of property lists: rabbitmqctl's formatter (3.10, 4.0) also buffers streams. */
export function formatRows({ columns }: Heading, { otp }: FormatOptions): RowFormatter {
  const rows: Term[] = [];
  return {
    row: (row) => {
      rows.push(proplist(columns, row));
      return '';
    },
    end: () => `${printErlang(rows, { otp })}\n`,
  };
}
