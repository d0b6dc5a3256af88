import { expect, it } from 'vitest';
import { withSameEmptyCells } from '../parity/empty-cells.ts';

it.each<readonly [string, (classic: string, quorum: string) => string]>([
  ['table', (classic, quorum) => `Listing ...\nname\tsize\nc\t${classic}\nq\t${quorum}\n`],
  ['csv', (classic, quorum) => `"name","size"\n"c","${classic}"\n"q,1","${quorum}"\n`],
  ['json', (classic, quorum) => `[\n{"name":"c","size":"${classic}"}\n,{"name":"q","size":"${quorum}"}\n]\n`],
])('parity ignores only the cells that the tool leaves empty: %s', (formatter, list) => {
  expect(withSameEmptyCells(list('2', '3'), list('1', ''), ['size'], formatter)).toBe(list('2', ''));
});
