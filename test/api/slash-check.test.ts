import { expect, it } from 'vitest';
import { ApiUnavailable } from '../../src/api/errors.ts';
import { path } from '../../src/api/management-api.ts';
import { SlashCheckedApi } from '../../src/api/slash-check.ts';
import { collectItems } from '../../src/async/items.ts';
import { NotFound } from '../../src/errors.ts';
import { type Answers, fakeApi, requests, type Seen } from '../commands/fakes.ts';

const test = 'GET whoami%2F';
const decoding = { [test]: { name: 'ops', tags: [] } };

function open(answers: Answers) {
  const seen: Seen[] = [];
  return { api: new SlashCheckedApi(fakeApi(answers, seen)), sent: () => requests(seen) };
}

it.each(['PUT', 'POST', 'DELETE'] as const)('sends no %s through a decoding proxy', async (method) => {
  const { api, sent } = open(decoding);
  await expect(api.request(method, path`queues/shop/${'a/contents'}`)).rejects.toThrow('turns %2F into a slash');
  expect(sent()).toEqual([test]);
});

it('tests once, and only for a name with a slash', async () => {
  const { api, sent } = open({ 'PUT vhosts/a': undefined, 'PUT vhosts/%2F': undefined });
  for (const name of ['a', '/', '/']) await api.request('PUT', path`vhosts/${name}`);
  expect(sent()).toEqual(['PUT vhosts/a', test, 'PUT vhosts/%2F', 'PUT vhosts/%2F']);
});

it('leaves the write to another node if the test gets no answer', async () => {
  const { api, sent } = open({ [test]: new ApiUnavailable('cut', 'closed', { reached: true }) });
  await expect(api.request('DELETE', path`vhosts/${'/'}`)).rejects.toMatchObject({ reached: false });
  expect(sent()).toEqual([test]);
});

it.each([[[]], [[{ vhost: '/' }]], [[{ queue: { vhost: '/' } }]]])('reads %j with one request', async (rows) => {
  const { api, sent } = open({ 'GET queues/%2F': rows });
  expect(await collectItems(api.items(path`queues/${'/'}`))).toEqual(rows);
  expect(sent()).toHaveLength(1);
});

it.each([[[]], [[{ vhost: '/a' }, { vhost: 'a' }]], [[{ name: 'q' }]], [new NotFound('Not Found')]])(
  'does not take %j for the queues of /a',
  async (answer) => {
    const { api } = open({ ...decoding, 'GET queues/%2Fa': answer });
    await expect(api.request('GET', path`queues/${'/a'}`)).rejects.toThrow('the proxy');
    await expect(collectItems(api.items(path`queues/${'/a'}`))).rejects.toThrow('the proxy');
  },
);

it('delivers doubtful rows once the test has passed', async () => {
  const { api } = open({ 'GET queues/%2F': [{ name: 'q' }] });
  expect(await collectItems(api.items(path`queues/${'/'}`))).toEqual([{ name: 'q' }]);
});
