import { describe, expect, it } from 'vitest';
import { LoginRefused, LoopbackOnly, TagNeeded } from '../../src/api/errors.ts';
import { jsonText } from '../../src/cli/flags/input.ts';
import addUser from '../../src/commands/add_user.ts';
import addVhost from '../../src/commands/add_vhost.ts';
import authenticateUser from '../../src/commands/authenticate_user.ts';
import changePassword from '../../src/commands/change_password.ts';
import clearPermissions from '../../src/commands/clear_permissions.ts';
import deleteUser from '../../src/commands/delete_user.ts';
import enableProtection from '../../src/commands/enable_vhost_deletion_protection.ts';
import setUserLimits from '../../src/commands/set_user_limits.ts';
import setUserTags from '../../src/commands/set_user_tags.ts';
import setVhostTags from '../../src/commands/set_vhost_tags.ts';
import traceOn from '../../src/commands/trace_on.ts';
import updateVhostMetadata from '../../src/commands/update_vhost_metadata.ts';
import { DataError, NotOverHttp, NotPermitted, Unavailable } from '../../src/errors.ts';
import { requests, runCommand } from './fakes.ts';

const user = { name: 'alice', tags: ['b', 'c'], password_hash: 'hash', hashing_algorithm: 'sha256' };
const users = { 'GET users/alice': user, 'PUT users/alice': undefined };

describe('PUT is a replace', () => {
  it('set_user_tags re-sends the hash of the password', async () => {
    const { seen } = await runCommand(setUserTags, { args: { username: 'alice', tag: ['x'] }, answers: users });
    expect(seen.at(-1)?.body).toEqual({ password_hash: 'hash', hashing_algorithm: 'sha256', tags: ['x'] });
  });

  it('set_user_tags sends a string to a server that reports tags as a string', async () => {
    const answers = { ...users, 'GET users/alice': { ...user, tags: 'a' } };
    const { seen } = await runCommand(setUserTags, { args: { username: 'alice', tag: ['x', 'y'] }, answers });
    expect(seen.at(-1)?.body).toMatchObject({ tags: 'x,y' });
  });

  it('set_user_tags refuses more tags than the version lets a user have', async () => {
    const args = { username: 'alice', tag: Array.from({ length: 33 }, (_, index) => `t${index}`) };
    const { seen, error } = await runCommand(setUserTags, { args, answers: users, rabbitmq: '4.3.6' });
    expect([requests(seen), error]).toEqual([
      [],
      expect.objectContaining({ message: 'A user can have at most 32 tags (received 33)', exitCode: 65 }),
    ]);
    expect((await runCommand(setUserTags, { args, answers: users, rabbitmq: '4.0.5' })).error).toBeUndefined();
  });

  it('change_password re-sends the tags', async () => {
    const { seen } = await runCommand(changePassword, { args: { username: 'alice' }, secret: 'p', answers: users });
    expect(seen.at(-1)?.body).toEqual({ password: 'p', tags: ['b', 'c'] });
  });

  it('change_password does not split a tag with a comma', async () => {
    const answers = { ...users, 'GET users/alice': { ...user, tags: ['a,b'] } };
    const { error, seen } = await runCommand(changePassword, { args: { username: 'alice' }, secret: 'p', answers });
    expect([error, requests(seen)]).toEqual([expect.any(NotOverHttp), ['GET users/alice']]);
  });

  it.each(['überwachung', ' a'])('change_password does not let HTTP corrupt the tag %j', async (tag) => {
    const answers = { ...users, 'GET users/alice': { ...user, tags: [tag] } };
    const { error, seen } = await runCommand(changePassword, { args: { username: 'alice' }, secret: 'p', answers });
    expect([error, requests(seen)]).toEqual([expect.any(NotOverHttp), ['GET users/alice']]);
  });

  it('set_user_tags: a comma does not grant administrator on a server that takes tags as one string', async () => {
    const answers = { ...users, 'GET users/alice': { ...user, tags: 'a' } };
    const tag = ['administrator,monitoring'];
    const { error } = await runCommand(setUserTags, { args: { username: 'alice', tag }, answers });
    expect(error).toBeInstanceOf(NotOverHttp);
  });

  it('changes of a virtual host re-send description, tags, queue type, tracing and protection', async () => {
    const kept = { description: 'd', tags: ['a'], default_queue_type: 'quorum', tracing: false };
    const vhost = { ...kept, name: 'v', protected_from_deletion: true };
    const answers = { 'GET vhosts/v': vhost, 'PUT vhosts/v': undefined };
    const given = { answers, rabbitmq: '4.3.6' };
    const trace = await runCommand(traceOn, { ...given, flags: { vhost: 'v' } });
    expect(trace.seen.at(-1)?.body).toMatchObject({ ...kept, tracing: true, protected_from_deletion: true });
    const tags = await runCommand(setVhostTags, { ...given, args: { vhost: 'v', tag: ['z'] } });
    expect(tags.seen.at(-1)?.body).toMatchObject({ ...kept, tags: ['z'] });
  });

  it('omits the queue type if the server keeps it: GET may show the default of the node', async () => {
    const answers = {
      'GET vhosts/v': { description: '', tags: [], default_queue_type: 'quorum' },
      'PUT vhosts/v': undefined,
    };
    const { seen } = await runCommand(traceOn, { flags: { vhost: 'v' }, answers, rabbitmq: '4.0.5' });
    expect(seen.at(-1)?.body).toEqual({ description: '', tracing: true });
  });

  it('uses the node tool on 3.8, where HTTP does not change the metadata of a virtual host', async () => {
    const given = { args: { vhost: 'v', tag: ['z'] }, rabbitmq: '3.8.9' };
    expect((await runCommand(setVhostTags, given)).error).toBeInstanceOf(NotOverHttp);
  });
});

it('trace_on: fails if the address has no API', async () => {
  const { error } = await runCommand(traceOn, { version: new Unavailable('no API there'), flags: { vhost: 'v' } });
  expect(error?.message).toBe('no API there');
});

it('change_password: exits with 69 if the broker rejects the password, like rabbitmqctl', async () => {
  const answers = { ...users, 'PUT users/alice': new DataError('credential_validation_failed') };
  const { error } = await runCommand(changePassword, { args: { username: 'alice' }, secret: 'p', answers });
  expect(error).toMatchObject({ exitCode: 69, message: 'the password does not meet the broker’s password rules' });
});

it('creating a virtual host gives the HTTP user full permissions in it', async () => {
  const answers = { 'GET whoami': { name: 'ops' }, 'PUT vhosts/v': undefined, 'DELETE permissions/v/ops': undefined };
  const { seen } = await runCommand(addVhost, { args: { vhost: 'v' }, answers });
  expect(requests(seen).at(-1)).toBe('DELETE permissions/v/ops');
});

it('the key of the default queue type has two names', async () => {
  const given = { args: { vhost: 'v' }, flags: { 'default-queue-type': 'quorum' } };
  const answers = { 'GET vhosts/v': { name: 'v', description: '', tags: [] }, 'PUT vhosts/v': undefined };
  const { seen } = await runCommand(updateVhostMetadata, { ...given, answers });
  expect(seen.at(-1)?.body).toEqual({ description: '', default_queue_type: 'quorum', defaultqueuetype: 'quorum' });
  // 3.10.8 accepts both keys but changes nothing.
  const early = await runCommand(updateVhostMetadata, { ...given, answers, rabbitmq: '3.10.8' });
  expect(early.error).toBeInstanceOf(NotOverHttp);
});

it('add_user refuses duplicates, add_vhost ignores them, PUT takes both', async () => {
  const twice = await runCommand(addUser, { args: { username: 'alice', password: 'p' }, answers: users });
  expect([twice.error?.exitCode, requests(twice.seen)]).toEqual([70, ['GET users/alice']]);
  const answers = { 'GET whoami': { name: 'ops' }, 'GET vhosts/v': { name: 'v' } };
  const again = await runCommand(addVhost, { args: { vhost: 'v' }, answers });
  expect([again.error, requests(again.seen).some((one) => one.startsWith('PUT'))]).toEqual([undefined, false]);
});

describe('DELETE of something absent is 404', () => {
  const given = { args: { username: 'alice' }, flags: { vhost: 'v' } };

  it('clear_permissions succeeds without a change', async () => {
    expect((await runCommand(clearPermissions, given)).error).toBeUndefined();
    const answers = { 'GET users/alice': user, 'GET vhosts/v': { name: 'v' } };
    expect((await runCommand(clearPermissions, { ...given, answers, rabbitmq: '3.10.8' })).error).toBeUndefined();
  });

  it('RabbitMQ 3 has exit codes for a missing user and a missing virtual host', async () => {
    const old = { ...given, rabbitmq: '3.10.8' };
    expect((await runCommand(clearPermissions, old)).error?.exitCode).toBe(67);
    const answers = { 'GET users/alice': user };
    expect((await runCommand(clearPermissions, { ...old, answers })).error?.exitCode).toBe(69);
  });
});

it('a 404 from an old version does not mean a missing virtual host', async () => {
  const { error, seen } = await runCommand(enableProtection, { args: { vhost: 'v' }, rabbitmq: '4.0.5' });
  expect([error?.exitCode, seen]).toEqual([64, []]);
});

describe('authorisation failures are 401 in two spellings', () => {
  const login = (answer: unknown, username = 'alice') =>
    runCommand(authenticateUser, { args: { username, password: 'p' }, answers: { 'GET whoami': answer } });
  const refused = (message: string) => new LoginRefused(message, { credentialsGiven: true });

  it('a user without a tag still counts as authenticated', async () => {
    const tagless = new TagNeeded('Not management user', { tag: 'management', username: 'alice' });
    expect((await login(tagless)).result).toMatchObject({ value: 'Success' });
    expect((await login(refused('mq1 refuses the login'))).error).toMatchObject({ exitCode: 65 });
  });

  it('a refusal that is not about the password does not count as success', async () => {
    expect((await login(new NotPermitted('basic authentication is off'))).error).toBeInstanceOf(NotOverHttp);
  });

  it('uses the node tool for a loopback-only user, or a user name with a colon', async () => {
    const fromFar = new LoopbackOnly('refused', { credentialsGiven: true });
    expect((await login(fromFar)).error).toBeInstanceOf(NotOverHttp);
    expect((await login(undefined, 'a:b')).error).toBeInstanceOf(NotOverHttp);
  });
});

it('users with the tag protected cannot be changed over HTTP', async () => {
  const refusal = new DataError('Protected users cannot be modified via the HTTP API');
  const answers = { ...users, 'PUT users/alice': refusal };
  const { error } = await runCommand(changePassword, { args: { username: 'alice', newpassword: 'p' }, answers });
  expect(error).toBeInstanceOf(NotOverHttp);
  const deleted = await runCommand(deleteUser, {
    args: { username: 'alice' },
    answers: { 'DELETE users/alice': refusal },
  });
  expect(deleted.error).toBeInstanceOf(NotOverHttp);
});

it('set_user_limits sends the limits that may be refused before it changes anything', async () => {
  const definition = jsonText('{"max-channels":1,"max":2}', 'definition');
  const answers = { 'GET users/alice': user, 'PUT user-limits/alice/max': new DataError('Unrecognised terms') };
  const { error, seen } = await runCommand(setUserLimits, { args: { username: 'alice', definition }, answers });
  expect([error?.exitCode, requests(seen).at(-1)]).toEqual([69, 'PUT user-limits/alice/max']);
});
