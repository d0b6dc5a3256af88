import { expect, test } from 'vitest';
import { parseJson } from '../../../src/api/json.ts';
import type { Properties } from '../../../src/format/erlang/term.ts';
import { isExactOverHttp } from '../../../src/lists/columns/http-column.ts';

test.each([
  [true, '{}'],
  [true, '{"x":1}'],
  [true, '{"x":[1,true,"1.0"]}'],
  [false, '{"x":0.5}'],
  [false, '{"x":1.0}'],
  [false, '{"x":-0.0}'],
  [false, '{"x":[{"y":1.0e3}]}'],
])('%s of %s', (expected, text) => {
  const { arguments: fields } = parseJson(`{"arguments":${text}}`) as { readonly arguments: Properties };
  expect(isExactOverHttp(fields, false)).toBe(expected);
});

test('several keys are reported only where the node tool sorts them', () => {
  expect(isExactOverHttp({ a: 1, b: 2 }, true)).toBe(true);
  expect(isExactOverHttp({ a: 1, b: 2 }, false)).toBe(false);
});
