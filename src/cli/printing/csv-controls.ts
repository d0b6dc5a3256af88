import type { Term } from '../../format/erlang/term.ts';
import type { Result, Row, Rows } from '../../format/result.ts';
import { tableCell } from '../../format/table-cell.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import type { Context } from '../declaration/context.ts';

/**
 * Escapes tabs and line breaks in CSV fields if the node tool would: 3.8.9 writes \t, \n and \r, 3.10.8 the raw
 * characters. Fetches the version only at the first such character, which is rare.
 */
export function escapeCsvControls(result: Result, { version }: Pick<Context<unknown, unknown>, 'version'>): Result {
  // Messages already taken from a queue must be printed even if the version lookup fails.
  const shouldEscape = async () => {
    const { rabbitmq } = await version().catch(() => ({ rabbitmq: 'unknown' }));
    return hasFeature(rabbitmq, 'controls_escaped_in_csv');
  };
  return result.kind === 'rows' ? { ...result, rows: escapeRows(result, shouldEscape) } : result;
}

async function* escapeRows({ rows }: Rows, shouldEscape: () => Promise<boolean>): AsyncGenerator<readonly Row[]> {
  let mustEscape: boolean | undefined;
  for await (const batch of toBatches(rows)) {
    if (mustEscape === undefined && batch.some((row) => row.some(hasControls))) mustEscape = await shouldEscape();
    yield mustEscape === true ? batch.map((row) => row.map(escapeCell)) : batch;
  }
}

const toBatches = (rows: Rows['rows']): AsyncIterable<readonly Row[]> | Iterable<readonly Row[]> =>
  Symbol.asyncIterator in rows ? rows : [[...rows]];

const controls = /[\t\n\r]/;
const hasControls = (cell: Term): boolean => controls.test(tableCell(cell));

const escapeCell = (cell: Term): Term =>
  hasControls(cell) ? tableCell(cell).replaceAll('\t', '\\t').replaceAll('\n', '\\n').replaceAll('\r', '\\r') : cell;
