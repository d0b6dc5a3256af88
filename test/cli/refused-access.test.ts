import type { ServerResponse } from 'node:http';
import { expect, it } from 'vitest';
import { json } from '../api/servers.ts';
import { broker } from './broker.ts';
import { run } from './world.ts';

it.each([
  ['RABBITCTL_PASSWORD', 'password'],
  ['RABBITCTL_TOKEN', 'token'],
])('a refused login names %s', async (variable, secret) => {
  const { url } = await broker({ 'GET users': 401 });
  const { code, stderr } = await run(['--url', url, 'list_users'], { env: { [variable]: 'left-over' } });
  expect(code).toBe(77);
  expect(stderr).toContain(`The ${secret} comes from the variable ${variable},`);
  expect(stderr).not.toContain('left-over');
});

it.each([
  ['administrator', "set_permissions -p shop ops '.*' '.*' '.*'\n"],
  ['management', 'set_permissions -p shop --username ADMINISTRATOR ops '],
])('a user with the tag %s and no permissions is advised who can grant them', async (tag, advice) => {
  const { url } = await broker({
    'GET whoami': { name: 'ops', tags: [tag] },
    'PUT queues/shop/q': (response: ServerResponse) =>
      json(response, { error: 'not_authorised', reason: 'Access refused.' }, 401),
  });
  const env = { RABBITCTL_URL: url, RABBITCTL_USERNAME: 'ops', RABBITCTL_PASSWORD: 'x' };
  expect(await run(['declare_queue', 'q', '-p', 'shop'], { env })).toMatchObject({
    code: 77,
    stderr: expect.stringContaining(advice),
  });
});
