import { cachedDataVersionTag } from 'node:v8';
import { expect, it } from 'vitest';

it('changes the options of V8 only during the first connection, so that the compile cache stays valid', async () => {
  // Another test of this process may have made the first connection.
  const fresh = '../../src/api/parser-tiering.ts?fresh';
  const { withLateOptimising }: typeof import('../../src/api/parser-tiering.ts') = await import(fresh);
  const usual = cachedDataVersionTag();
  const areUsual: boolean[] = [];
  const look = () => void areUsual.push(cachedDataVersionTag() === usual);
  withLateOptimising(look);
  look();
  withLateOptimising(look);
  expect(areUsual).toEqual([!process.versions.node.startsWith('26.'), true, true]);
});
