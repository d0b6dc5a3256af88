import { printErlang } from './erlang/print.ts';
import type { Term } from './erlang/term.ts';
import type { FormatOptions, Heading, RowFormatter } from './formatter.ts';
import { proplist } from './table-cell.ts';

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
