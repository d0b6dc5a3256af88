import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { displayWidth } from '../../src/format/prose.ts';
import { shortenApart } from '../../src/format/shorten-apart.ts';
import { rowLines } from '../../src/watch/layout.ts';
import { seeded } from '../helpers/properties.ts';

test.each([
  ['billing.invoice.retry shipping.parcel.retry', 'billing.inv… shipping.pa…'],
  ['billing.invoice.retry billing.invoice.error', 'billi….retry billi….error'],
  ['rabbit@mq-server-0.nodes.shop rabbit@mq-server-1.nodes.shop', '…ver-0.node… …ver-1.node…'],
])('watch shows %s as %s', (names, shown) => {
  const lines = rowLines([{ title: '', width: 12, rank: 0, show: String }], names.split(' '));
  expect(lines.flat().map(({ text }) => text)).toEqual(shown.split(' '));
});

test('different names stay different, and fit', async () => {
  const name = fc.string({ unit: fc.constantFrom('orders.', 'a', 'b', '日本'), maxLength: 9 });
  const property = fc.property(
    fc.uniqueArray(name, { minLength: 20 }),
    fc.integer({ min: 4, max: 30 }),
    (names, width) => {
      const shown = names.map(shortenApart(names, width));
      expect(new Set(shown).size).toBe(names.length);
      expect(Math.max(...shown.map(displayWidth))).toBeLessThanOrEqual(width);
    },
  );
  await fc.assert(property, seeded(100));
});
