import { expect, it } from 'vitest';
import { andMore, joinFirst } from '../../src/text/first-few.ts';

it('counts only the names that it leaves out', () => {
  expect(joinFirst(['a', 'b'], 2)).toBe('a, b');
  expect(joinFirst(['a', 'b', 'c'], 2)).toBe('a, b and 1 more');
  expect(joinFirst(['a', 'b'], 2, 9)).toBe('a, b and 7 more');
});

it('adds no line to a whole list', () => {
  expect([0, -3].flatMap((left) => andMore(left))).toEqual([]);
  expect(andMore(2, '  ', ' (-o json lists all)')).toEqual(['  and 2 more (-o json lists all)']);
});
