import { expect, it } from 'vitest';
import * as csv from '../../src/format/csv.js';
import { printErlang } from '../../src/format/erlang/print.js';
import * as json from '../../src/format/json.js';
import { readList } from '../../src/format/read-list.js';
import { proplist } from '../../src/format/table-cell.js';
import { random } from '../operations/simulation/random.js';

const columns = ['name', 'messages'];
const pieces = ['', 'a', '"', ',', '","', '\n', '\r\n', '\t', '\\', '[', 'ü', '語', '0', '12'];

it('reads back what each formatter prints', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const draw = random(seed);
    const name = () => Array.from({ length: seed % 6 }, () => draw.pick(pieces)).join('');
    const rows = Array.from({ length: 1 + (seed % 4) }, () => [name(), draw.pick([0, 7, 2 ** 40])]);
    const printed = ({ formatRows }: Pick<typeof csv, 'formatRows'>) => {
      const format = formatRows({ columns, streamed: true });
      return rows.map((row) => format.row(row)).join('') + format.end();
    };
    const terms = printErlang(
      rows.map((row) => proplist(columns, row)),
      { otp: 27 },
    );
    for (const list of [readList(printed(csv), 'csv'), readList(printed(json), 'json'), readList(terms, 'erlang')])
      expect(list, `seed ${seed}`).toEqual({ columns, rows });
  }
});

it('reads empty lists, groups, and lists after a log line', () => {
  expect(readList('\r\n\r\n\n', 'csv').rows).toEqual([]);
  expect(readList('[warning] slow\n[\n]\n', 'json').rows).toEqual([]);
  expect(readList('[[[{a,1}],[{a,2}]],[]]', 'erlang').rows).toEqual([[1], [2]]);
});

it.each(['"a","b"\n"1"\n', '"a"\n"1', '"a"\n"1",', '"a"\n"1"\n{:badrpc, :timeout}', 'Error'])('refuses %j', (text) => {
  expect(() => readList(text, 'csv')).toThrow(SyntaxError);
});
