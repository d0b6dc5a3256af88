// From 4.4, the users of the HTTP API have no password hash, and a PUT without one removes the password.

import { describe, expect, it } from 'vitest';
import { withPasswords } from '../../src/api/users.ts';
import changePassword from '../../src/commands/change_password.ts';
import clearPassword from '../../src/commands/clear_password.ts';
import setUserTags from '../../src/commands/set_user_tags.ts';
import { NotOverHttp } from '../../src/errors.ts';
import { ensureAdministrator } from '../../src/operations/create-cluster/users-and-definitions.ts';
import { fakeApi, requests, runCommand, type Seen } from './fakes.ts';

const hashing_algorithm = 'rabbit_password_hashing_sha512';
const alice = { name: 'alice', tags: ['management'], has_password: true, hashing_algorithm };
const exported = { name: 'alice', tags: ['management'], password_hash: 'aGFzaA==', hashing_algorithm };
const kept = { password_hash: 'aGFzaA==', hashing_algorithm };

const broker = (users: readonly object[] | undefined, user: object = alice) => ({
  'GET users/alice': user,
  'PUT users/alice': undefined,
  'GET users/alice/permissions': [{ vhost: '/' }],
  'GET definitions': users ? [`{"users":${JSON.stringify(users)},"queues":[`, new Error('read too far')] : ['{}'],
});

const args = { username: 'alice', tag: ['monitoring'] };

describe('set_user_tags', () => {
  it('takes the hash from the start of the definitions', async () => {
    const { seen } = await runCommand(setUserTags, { args, answers: broker([{ name: 'bob' }, exported]) });
    expect(seen.at(-1)?.body).toEqual({ ...kept, tags: ['monitoring'] });
  });

  it('exports nothing for a user without a password', async () => {
    const { seen } = await runCommand(setUserTags, { args, answers: broker([], { ...alice, has_password: false }) });
    expect(requests(seen)).toEqual(['GET users/alice', 'PUT users/alice']);
    expect(seen.at(-1)?.body).toMatchObject({ password_hash: '' });
  });

  it.each([
    ['no list of users', undefined],
    ['no users', []],
    ['no hash', [alice]],
    ['an empty hash', [{ ...exported, password_hash: '' }]],
    ['no algorithm', [{ ...exported, hashing_algorithm: undefined }]],
  ])('leaves the change to the node tool if the definitions have %s', async (_, users) => {
    const { seen, error } = await runCommand(setUserTags, { args, answers: broker(users) });
    expect(error).toBeInstanceOf(NotOverHttp);
    expect(requests(seen)).not.toContain('PUT users/alice');
  });

  it('does not bring back a user who was deleted meanwhile', async () => {
    const { seen, error } = await runCommand(setUserTags, { args, answers: broker([{ ...exported, name: 'bob' }]) });
    expect([error?.exitCode, requests(seen)]).toEqual([67, ['GET users/alice', 'GET definitions']]);
  });
});

it.each([changePassword, clearPassword])('$name does not remove tags that it cannot see', async (command) => {
  const { seen, error } = await runCommand(command, { args, answers: broker([], { name: 'alice' }) });
  expect([error, requests(seen)]).toEqual([expect.any(NotOverHttp), ['GET users/alice']]);
});

it('an existing user who becomes the administrator of a new cluster keeps the password', async () => {
  const seen: Seen[] = [];
  await ensureAdministrator(fakeApi(broker([exported]), seen), 'alice', async () => 'unused');
  expect(seen.flatMap(({ body }) => body ?? [])).toEqual([{ ...kept, tags: 'management,administrator' }]);
});

it('one export serves all users', async () => {
  const seen: Seen[] = [];
  const api = fakeApi(broker([exported, { ...exported, name: 'bob' }]), seen);
  expect(await withPasswords(api, [alice, { ...alice, name: 'bob' }])).toMatchObject([kept, kept]);
  expect(requests(seen)).toEqual(['GET definitions']);
});
