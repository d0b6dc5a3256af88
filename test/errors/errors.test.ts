import { expect, it } from 'vitest';
import { asUnknown, Interrupted, Unavailable } from '../../src/errors.ts';

it('asUnknown turns a failed read into missing data', () => {
  expect(asUnknown(new Unavailable('no answer'))).toBeUndefined();
});

it.each([new Interrupted('interrupted'), new TypeError('a bug')])('asUnknown throws %s', (error) => {
  expect(() => asUnknown(error)).toThrow(error);
});
