import { expect, it } from 'vitest';
import { isOwnObject } from '../../src/definitions/own-objects.ts';

it.each([
  [[], true],
  [{}, true],
  [{ 'max-queues': 5 }, false],
])('the limits %j of a virtual host are only a leftover of the broker: %s', (value, isLeftover) => {
  expect(isOwnObject('parameters', { vhost: 'shop', component: 'vhost-limits', name: 'limits', value })).toBe(
    isLeftover,
  );
});
