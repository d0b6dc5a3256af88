import { expect, it } from 'vitest';
import { deleteGlobalParameter, getGlobalParameter, putGlobalParameter } from '../../src/api/parameters.ts';
import { Unavailable } from '../../src/errors.ts';
import { fakeApi, type Seen } from '../commands/fakes.ts';

it('reads the value, or undefined if the parameter is missing', async () => {
  const api = fakeApi({ 'GET global-parameters/there': { name: 'there', value: { a: 1 } } });
  expect(await getGlobalParameter(api, 'there')).toEqual({ a: 1 });
  expect(await getGlobalParameter(api, 'gone')).toBeUndefined();
});

it('sends the name with the value, as the server requires', async () => {
  const seen: Seen[] = [];
  await putGlobalParameter(fakeApi({ 'PUT global-parameters/a%20b': undefined }, seen), 'a b', [1]);
  expect(seen).toEqual([{ request: 'PUT global-parameters/a%20b', body: { name: 'a b', value: [1] } }]);
});

it('deleting ignores a missing parameter, but fails if the node does not answer', async () => {
  await deleteGlobalParameter(fakeApi({}), 'gone');
  const down = fakeApi({ 'DELETE global-parameters/x': new Unavailable('down') });
  await expect(deleteGlobalParameter(down, 'x')).rejects.toThrow('down');
  await expect(
    getGlobalParameter(fakeApi({ 'GET global-parameters/x': new Unavailable('down') }), 'x'),
  ).rejects.toThrow();
});
