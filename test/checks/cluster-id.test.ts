import { expect, it } from 'vitest';
import { isStrayId } from '../../src/checks/cluster-id.js';

it.each([
  ['b', ['a', 'a', 'b'], true],
  ['a', ['a', 'a', 'b'], false],
  ['b', ['a', 'b'], false],
  ['b', ['a', undefined, 'b'], false],
  ['b', [undefined, undefined, 'b'], false],
  [undefined, ['a', 'a', undefined], false],
])('calls the id %s among %j stray only against a known majority', (own, all, expected) => {
  expect(isStrayId(own, all)).toBe(expected);
});
