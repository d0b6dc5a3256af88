import { describe, expect, it } from 'vitest';
import addVhost from '../../src/commands/add_vhost.ts';
import closeAllConnections from '../../src/commands/close_all_connections.ts';
import deleteExchange from '../../src/commands/delete_exchange.ts';
import setPermissionsGlobally from '../../src/commands/set_permissions_globally.ts';
import { DataError, Interrupted, NotOverHttp, NotPermitted, TimedOut, Unavailable } from '../../src/errors.ts';
import { requests, runCommand } from './fakes.ts';

const interrupted = new Interrupted('interrupted');

describe('partial progress', () => {
  it('is reported when Ctrl-C ends a deletion by pattern', async () => {
    const answers = {
      'GET exchanges/%2F': [{ name: 'a1' }, { name: 'a2' }],
      'DELETE exchanges/%2F/a1': undefined,
      'DELETE exchanges/%2F/a2': interrupted,
    };
    const given = { flags: { pattern: /^a/, 'dry-run': false }, confirm: async () => true };
    const { error } = await runCommand(deleteExchange, { ...given, answers });
    expect(error).toMatchObject({ exitCode: 130, hint: '1 of 2 were deleted before the error.' });
  });

  it('is reported when Ctrl-C comes in the pause between closing connections', async () => {
    const connections = ['a', 'b', 'c'].map((name) => ({ name, vhost: '/', node: 'rabbit@mq1' }));
    const interruption = new AbortController();
    const answers = {
      'GET whoami': { name: 'ops', tags: ['administrator'] },
      'GET connections': connections,
      'DELETE connections/a': undefined,
      'DELETE connections/b': () => interruption.abort(),
    };
    const flags = { global: false, limit: 0, 'per-connection-delay': 1 };
    const given = { args: { explanation: 'x' }, flags, answers, signal: interruption.signal };
    const { error } = await runCommand(closeAllConnections, given);
    expect(error).toMatchObject({ exitCode: 130, hint: '2 of 3 connections were closed.' });
  });

  it('is reported when closing connections eight at a time and one is refused', async () => {
    const connections = ['a', 'b', 'c'].map((name) => ({ name, vhost: '/', node: 'rabbit@mq1' }));
    const answers = {
      'GET whoami': { name: 'ops', tags: ['administrator'] },
      'GET connections': connections,
      'DELETE connections/a': undefined,
      'DELETE connections/b': new TimedOut('no answer within 5 s'),
      'DELETE connections/c': undefined,
    };
    const flags = { global: false, limit: 0, 'per-connection-delay': 0 };
    const { error } = await runCommand(closeAllConnections, { args: { explanation: 'x' }, flags, answers });
    expect(error).toMatchObject({ exitCode: 75, hint: '2 of 3 connections were closed.' });
  });

  it.each([
    new TimedOut('no answer within 5 s'),
    new Unavailable('the connection was cut', { reached: true }),
    interrupted,
  ])('is reported when a virtual host and its permissions may have been created: %s', async (failure) => {
    const answers = { 'GET whoami': { name: 'ops' }, 'PUT vhosts/shop': failure };
    const { error } = await runCommand(addVhost, { args: { vhost: 'shop' }, answers });
    expect(error).toMatchObject({ exitCode: failure.exitCode, message: failure.message });
    expect(error?.hint).toContain('rabbitctl clear_permissions -p shop ops');
    expect(error?.hint).toMatch(/incomplete.*rabbitctl delete_vhost shop/);
  });

  it('is not reported if the request to create it was never sent', async () => {
    const failure = new Unavailable('refused', { reached: false });
    const answers = { 'GET whoami': { name: 'ops' }, 'PUT vhosts/shop': failure };
    expect((await runCommand(addVhost, { args: { vhost: 'shop' }, answers })).error).toBe(failure);
  });
});

describe('set_permissions_globally', () => {
  const args = { username: 'ann', configure: '', write: '', read: '' };
  const world = { 'GET users/ann': {}, 'GET vhosts': ['a', 'b', 'c'].map((name) => ({ name })) };
  const put = (vhost: string) => `PUT permissions/${vhost}/ann`;

  it('reports how many virtual hosts were changed if one refuses', async () => {
    const answers = { ...world, [put('a')]: undefined, [put('b')]: new NotPermitted('no') };
    const { error } = await runCommand(setPermissionsGlobally, { args, answers });
    expect(error).toMatchObject({ exitCode: 77, message: 'no', hint: expect.stringContaining('in 1 of 3 virtual') });
    expect(error?.sameInJson).toBe(true);
  });

  it('leaves out a virtual host that is deleted meanwhile', async () => {
    const answers = { ...world, [put('a')]: undefined, [put('b')]: new DataError('vhost_not_found') };
    const { error, seen } = await runCommand(setPermissionsGlobally, { args, answers: { ...answers, [put('c')]: {} } });
    expect([error, requests(seen)]).toEqual([undefined, expect.arrayContaining([put('c')])]);
  });

  it('changes nothing if a virtual host has an empty name, which HTTP cannot address', async () => {
    const answers = { ...world, 'GET vhosts': [{ name: 'a' }, { name: '' }] };
    const { error, seen } = await runCommand(setPermissionsGlobally, { args, answers });
    expect([error, requests(seen)]).toEqual([expect.any(NotOverHttp), ['GET users/ann', 'GET vhosts']]);
  });
});
