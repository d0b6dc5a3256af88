import { expect, test } from 'vitest';
import { formatLastChanged } from '../../src/api/links.ts';

test.each([
  ['2026-11-28 4:28:22', '2026-11-28 04:28:22'],
  ['2026-11-28 16:30:02', '2026-11-28 16:30:02'],
  ['', ''],
])('%s is %s in the words of the node tool', (http, tool) => {
  expect(formatLastChanged(http)).toBe(tool);
});
