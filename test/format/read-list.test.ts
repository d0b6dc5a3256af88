import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { printErlang } from '../../src/format/erlang/print.ts';
import * as json from '../../src/format/json.ts';
import { readList } from '../../src/format/read-list.ts';
import { proplist } from '../../src/format/table-cell.ts';
import { seeded, textOf } from '../helpers/properties.ts';

const columns = ['name', 'messages'];
const pieces = ['', 'a', '"', ',', '","', '\n', '\r\n', '\t', '\\', '[', 'ü', '語', '0', '12'];

it('reads back what each formatter prints', async () => {
  const anyRow = fc.tuple(textOf(pieces, 5), fc.constantFrom(0, 7, 2 ** 40));
  const property = fc.property(fc.array(anyRow, { minLength: 1, maxLength: 4 }), (rows) => {
    const printed = ({ formatRows }: Pick<typeof json, 'formatRows'>) => {
      const format = formatRows({ columns, streamed: true });
      return rows.map((row) => format.row(row)).join('') + format.end();
    };
    const terms = printErlang(
      rows.map((row) => proplist(columns, row)),
      { otp: 27 },
    );
    for (const list of [readList(printed(json), 'json'), readList(terms, 'erlang')])
      expect(list).toEqual({ columns, rows });
    const table = [columns, ...rows].map((row) => `${row.join('\t')}\n`).join('');
    if (!rows.some(([cell]) => /[\t\n]/.test(String(cell))))
      expect(readList(table, 'table')).toEqual({ columns, rows });
  });
  await fc.assert(property, seeded(200));
});

it('reads empty lists, groups, and lists after a log line', () => {
  expect(readList('\n', 'table').rows).toEqual([]);
  expect(readList('[warning] slow\n[\n]\n', 'json').rows).toEqual([]);
  expect(readList('[[[{a,1}],[{a,2}]],[]]', 'erlang').rows).toEqual([[1], [2]]);
});

it.each(['a\tb\n1\n', 'a\n1\t2\n', 'a\tb\n1\t2\n{:badrpc, :timeout}', 'Error'])('refuses %j', (text) => {
  expect(() => readList(text, 'table')).toThrow(SyntaxError);
});
