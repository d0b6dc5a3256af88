import { has } from '../cluster/capabilities.js';
import type { Result, Row, Rows } from '../format/result.js';
import { tableCell } from '../format/table-cell.js';
import type { Term } from '../format/term.js';
import type { Context } from './context.js';

/**
 * Escapes tabs and line breaks in CSV fields if the node tool would: 3.8.9 writes \t, \n and \r, 3.10.8 the raw
 * characters. Fetches the version only at the first such character, which is rare.
 */
export function controlsForCsv(result: Result, { version }: Pick<Context<unknown, unknown>, 'version'>): Result {
  // Messages already taken from a queue must be printed even if the version lookup fails.
  const escapes = async () => {
    const { rabbitmq } = await version().catch(() => ({ rabbitmq: 'unknown' }));
    return has(rabbitmq, 'controls_escaped_in_csv');
  };
  return result.kind === 'rows' ? { ...result, rows: escaped(result, escapes) } : result;
}

async function* escaped({ rows }: Rows, escapes: () => Promise<boolean>): AsyncGenerator<readonly Row[]> {
  let answer: boolean | undefined;
  for await (const some of inGroups(rows)) {
    if (answer === undefined && some.some((row) => row.some(hasControls))) answer = await escapes();
    yield answer === true ? some.map((row) => row.map(withoutControls)) : some;
  }
}

const inGroups = (rows: Rows['rows']): AsyncIterable<readonly Row[]> | Iterable<readonly Row[]> =>
  Symbol.asyncIterator in rows ? rows : [[...rows]];

const controls = /[\t\n\r]/;
const hasControls = (cell: Term): boolean => controls.test(tableCell(cell));

const withoutControls = (cell: Term): Term =>
  hasControls(cell) ? tableCell(cell).replaceAll('\t', '\\t').replaceAll('\n', '\\n').replaceAll('\r', '\\r') : cell;
