import { expect, it } from 'vitest';
import { checkStored, NewerRecord } from '../../src/cluster/stored-runs/stored-version.ts';

const check = (value: unknown) => checkStored(value, { origin: 'lock.json', fields: { 'owner.pid': 'number' } });

it('reads an object without a version, also from its text', () => {
  expect(check('{"owner":{"pid":1}}')).toEqual({ owner: { pid: 1 } });
});

it('refuses a later version before it looks for fields', () => {
  expect(() => check({ version: 2 })).toThrow(NewerRecord);
});

it.each([
  ['{', 'it is not valid JSON'],
  [null, 'it is not an object'],
  [{ version: '1' }, 'its version is not a positive integer'],
  [{}, 'it lacks owner.pid'],
  [{ owner: { pid: [] } }, 'owner.pid is not of type number'],
])('names the origin of the damaged %j', (value, problem) => {
  expect(() => check(value)).toThrow(`lock.json is damaged: ${problem}`);
});
