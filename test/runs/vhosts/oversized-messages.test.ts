import { expect, it } from 'vitest';
import { oversizedFindings } from '../../../src/runs/vhosts/oversized-messages.js';

const mib = 2 ** 20;

it.each([
  ['4.4.0', undefined, 1, 20 * mib, []],
  ['4.4.1', undefined, 1, 20 * mib, ['blocker']],
  ['4.4.1', undefined, 1000, 20 * mib, ['warning']],
  ['4.4.1', undefined, 1000, undefined, ['warning']],
  ['4.4.1', undefined, null, 20 * mib, ['warning']],
  ['4.4.1', undefined, 1000, 16 * mib, []],
  ['4.4.1', undefined, 0, undefined, []],
  ['4.4.1', 128 * mib, 1000, 500 * mib, []],
  ['4.4.1', mib, 1, 2 * mib, ['blocker']],
])('%s with the limit %s, and %s messages of together %s bytes: %j', (version, limit, messages, bytes, levels) => {
  const found = oversizedFindings(version, [{ maxMessageBytes: limit }], [{ name: 'orders', messages, bytes }]);
  expect(found.map(({ level }) => level)).toEqual(levels);
});
