import { describe, expect, it } from 'vitest';
import { jsonText } from '../../src/cli/flags/input.ts';
import clearPassword from '../../src/commands/clear_password.ts';
import clearTopicPermissions from '../../src/commands/clear_topic_permissions.ts';
import clearUserLimits from '../../src/commands/clear_user_limits.ts';
import clearVhostLimits from '../../src/commands/clear_vhost_limits.ts';
import disableProtection from '../../src/commands/disable_vhost_deletion_protection.ts';
import listTopicPermissions from '../../src/commands/list_topic_permissions.ts';
import listUserLimits from '../../src/commands/list_user_limits.ts';
import listUserPermissions from '../../src/commands/list_user_permissions.ts';
import listUserTopicPermissions from '../../src/commands/list_user_topic_permissions.ts';
import listVhostLimits from '../../src/commands/list_vhost_limits.ts';
import restartVhost from '../../src/commands/restart_vhost.ts';
import setPermissionsGlobally from '../../src/commands/set_permissions_globally.ts';
import setTopicPermissions from '../../src/commands/set_topic_permissions.ts';
import setVhostLimits from '../../src/commands/set_vhost_limits.ts';
import traceOff from '../../src/commands/trace_off.ts';
import { DataError } from '../../src/errors.ts';
import { requests, rowsOf, runCommand } from './fakes.ts';

const alice = { 'GET users/alice': { name: 'alice', tags: ['a'] } };
const rights = { username: 'alice', configure: '', write: '', read: '' };

it('clear_password: exits with 69 for an unknown user', async () => {
  const done = await runCommand(clearPassword, { args: { username: 'alice' } });
  expect(done.error).toMatchObject({ message: 'User "alice" does not exist', exitCode: 69 });
});

it('set_permissions_globally: sets them in every virtual host, and in none for a missing user', async () => {
  const vhosts = { 'GET vhosts': [{ name: 'a' }, { name: 'b' }] };
  const puts = { 'PUT permissions/a/alice': undefined, 'PUT permissions/b/alice': undefined };
  const { seen } = await runCommand(setPermissionsGlobally, {
    args: rights,
    answers: { ...alice, ...vhosts, ...puts },
  });
  expect(requests(seen).slice(-2)).toEqual(Object.keys(puts));
  expect((await runCommand(setPermissionsGlobally, { args: rights, answers: vhosts })).error?.exitCode).toBe(67);
});

it('set_topic_permissions: exits with 67 for an unknown user, and with 69 for other refusals', async () => {
  const given = { args: { username: 'alice', exchange: 'x', write: '(', read: '' } };
  const refused = { 'PUT topic-permissions/%2F/alice': new DataError('invalid_regexp') };
  expect((await runCommand(setTopicPermissions, { ...given, answers: refused })).error?.exitCode).toBe(67);
  expect((await runCommand(setTopicPermissions, { ...given, answers: { ...alice, ...refused } })).error?.exitCode).toBe(
    69,
  );
});

it('clear_topic_permissions: clears one exchange or all', async () => {
  const one = await runCommand(clearTopicPermissions, { args: { username: 'alice', exchange: 'x/y' } });
  expect(requests(one.seen)).toEqual(['DELETE topic-permissions/%2F/alice/x%2Fy']);
  const all = await runCommand(clearTopicPermissions, { args: { username: 'alice' } });
  expect(requests(all.seen)).toEqual(['DELETE topic-permissions/%2F/alice']);
});

it('lists of permissions tolerate fields that the server omits', async () => {
  const args = { username: 'alice' };
  const answers = {
    'GET users/alice/permissions': [{ vhost: '/' }],
    'GET users/alice/topic-permissions': [{ exchange: 'x' }],
    'GET vhosts/%2F/topic-permissions': [{ user: 'alice' }],
  };
  const rows = async (one: Parameters<typeof runCommand>[0]) =>
    rowsOf((await runCommand(one, { args, answers })).result);
  expect(await rows(listUserPermissions)).toEqual([['/', '', '', '']]);
  expect(await rows(listUserTopicPermissions)).toEqual([['', 'x', '', '']]);
  expect(await rows(listTopicPermissions)).toEqual([['alice', '', '', '']]);
});

describe('limits', () => {
  it('clear_user_limits deletes only the limits that are set', async () => {
    const set = { ...alice, 'GET user-limits/alice': [{ value: { 'max-channels': 1 } }] };
    const answers = { ...set, 'DELETE user-limits/alice/max-channels': undefined };
    const clear = async (limit: string) =>
      requests(
        (await runCommand(clearUserLimits, { args: { username: 'alice', 'limit_type|all': limit }, answers })).seen,
      ).slice(2);
    expect(await clear('all')).toEqual(['DELETE user-limits/alice/max-channels']);
    expect(await clear('max-connections')).toEqual([]);
  });

  it('list_user_limits: no limits give an empty object', async () => {
    const answers = { ...alice, 'GET user-limits/alice': [] };
    const { result } = await runCommand(listUserLimits, { flags: { user: 'alice' }, answers });
    expect(result).toMatchObject({ value: '{}' });
  });

  it('list_vhost_limits: no limits give an empty list', async () => {
    const answers = { 'GET vhosts/%2F': { name: '/' }, 'GET vhost-limits/%2F': [{ vhost: '/', value: {} }] };
    expect(rowsOf((await runCommand(listVhostLimits, { answers })).result)).toEqual([]);
  });

  it('set_vhost_limits and clear_vhost_limits: 65 without the virtual host, 69 without limits', async () => {
    const definition = jsonText('{}', 'definition');
    expect((await runCommand(setVhostLimits, { args: { definition } })).error?.exitCode).toBe(65);
    expect((await runCommand(clearVhostLimits)).error?.exitCode).toBe(69);
  });
});

it('restart_vhost: starts a stopped virtual host, and says so', async () => {
  const start = { 'POST vhosts/%2F/start/rabbit%40mq1': undefined };
  const answersWith = (state: string) => ({ ...start, 'GET vhosts/%2F': { cluster_state: { 'rabbit@mq1': state } } });
  const stopped = await runCommand(restartVhost, { answers: answersWith('stopped') });
  expect([requests(stopped.seen).length, stopped.result]).toEqual([
    2,
    expect.objectContaining({ value: "Successfully restarted vhost '/' on node 'rabbit@mq1'" }),
  ]);
  expect(requests((await runCommand(restartVhost, { answers: answersWith('running') })).seen)).toEqual([
    'GET vhosts/%2F',
  ]);
});

it('trace_off: succeeds for a missing virtual host, like the node tool', async () => {
  const { result } = await runCommand(traceOff, { flags: { vhost: 'v' }, outputFormat: 'json' });
  expect(result).toMatchObject({ value: { node: 'rabbit@mq1', result: 'ok', value: 'Trace disabled for vhost v' } });
});

it('disable_vhost_deletion_protection: exits with 65 for a missing virtual host', async () => {
  const { error } = await runCommand(disableProtection, { args: { vhost: 'v' }, rabbitmq: '4.3.6' });
  expect(error?.exitCode).toBe(65);
});
