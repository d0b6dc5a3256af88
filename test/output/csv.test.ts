import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { csvTable, reportRows } from '../../src/output/csv.ts';

it('quotes text, keeps numbers, and has the columns of every row', () => {
  expect(
    csvTable(
      [
        { a: '=1+1', b: -1 },
        { a: 'say "x"', b: 2n ** 60n, c: ['p', 'q'] },
      ],
      true,
    ),
  ).toBe(`"a","b","c"\r\n"'=1+1",-1,\r\n"say ""x""",1152921504606846976,"p, q"\r\n`);
});

it('prints a report as one table', () => {
  expect(csvTable(reportRows({ ok: true, nodes: [{ name: 'a' }], none: [] }), false)).toBe(
    '"ok",true\r\n"nodes.0.name","a"\r\n"none",""\r\n',
  );
});

it('no text starts a formula or a row, with either separator', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom(...'=+-@;" \t\r\na1') }), (text) => {
      const lines = csvTable([{ [text]: text, list: [text], map: { [text]: text } }], true).split(/\r\n|[\r\n]/);
      expect(lines).toHaveLength(3);
      expect(lines.flatMap((line) => line.split(/[,;]/)).filter((cell) => /^[\s"]*[-=+@]/.test(cell))).toEqual([]);
    }),
    { seed: 4180, numRuns: 500 },
  );
});
