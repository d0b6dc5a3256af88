import { expect, it } from 'vitest';
import { LazyList } from '../../src/definitions/lazy-list.ts';
import { longReportJson } from '../../src/output/print-output.ts';
import { convert, integer, object, objects, table, text } from '../../src/output/shapes/shape.ts';
import { openWriter } from '../../src/output/writers.ts';

const shape = object({ none: text, rows: objects({ name: text, values: table }), total: integer });
const row = (index: number) => ({ name: `\u009b${index}`, values: { at: [index] }, unknown: 1 });

it.each([0, 1, 1000, 2001])('prints %i lazy rows like any other report', async (length) => {
  const indexes = Array.from({ length }, (_, index) => index);
  const omitted = new Set<string>();
  const pieces = longReportJson({ total: length, rows: new LazyList(indexes, row) }, shape, {
    columns: [],
    omit: (path) => omitted.add(path),
  });
  const whole = convert(shape, { total: length, rows: indexes.map(row) }, { columns: [], omit: () => {} });
  expect([...pieces].join('')).toBe((await openWriter('json', false, true)).add([whole]));
  expect([...omitted]).toEqual(length === 0 ? [] : ['.rows[].unknown']);
});
