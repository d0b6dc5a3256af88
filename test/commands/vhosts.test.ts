import { afterEach, describe, expect, it, vi } from 'vitest';
import { ApiRefused, ApiUnavailable } from '../../src/api/errors.ts';
import addVhost from '../../src/commands/add_vhost.ts';
import deleteVhost from '../../src/commands/delete_vhost.ts';
import listVhosts from '../../src/commands/list_vhosts.ts';
import { CheckFailed, DataError, NotFound, NotOverHttp, NotPermitted, Unavailable } from '../../src/errors.ts';
import { administrator, instanceOf, requests, rowsOf, runCommand } from './fakes.ts';

describe('add_vhost', () => {
  const whoami = { 'GET whoami': { name: 'ops' } };

  it('creates the virtual host, and revokes the permissions that HTTP gives its creator', async () => {
    const answers = { ...whoami, 'PUT vhosts/shop': undefined, 'DELETE permissions/shop/ops': undefined };
    const { seen } = await runCommand(addVhost, { args: { vhost: 'shop' }, answers });
    expect(requests(seen)).toEqual(['GET vhosts/shop', 'GET whoami', 'PUT vhosts/shop', 'DELETE permissions/shop/ops']);
  });

  it('leaves an existing virtual host and its permissions unchanged', async () => {
    const answers = { ...whoami, 'GET vhosts/shop': { name: 'shop' } };
    const { seen, error } = await runCommand(addVhost, { args: { vhost: 'shop' }, answers });
    expect([requests(seen), error]).toEqual([['GET vhosts/shop', 'GET whoami'], undefined]);
  });

  it('succeeds if there are no permissions to revoke', async () => {
    const answers = { ...whoami, 'PUT vhosts/shop': undefined };
    const { error } = await runCommand(addVhost, { args: { vhost: 'shop' }, answers });
    expect(error).toBeUndefined();
  });

  it.each([
    new Unavailable('the connection was cut', { reached: true }),
    new Unavailable('refused', { reached: false }),
    new NotPermitted('401'),
  ])('names the user who keeps the permissions if %s prevents revoking them', async (failure) => {
    const answers = { ...whoami, 'PUT vhosts/shop': undefined, 'DELETE permissions/shop/ops': failure };
    const { error } = await runCommand(addVhost, { args: { vhost: 'shop' }, answers });
    // Not Unavailable: that would fall back to the node tool, which would find the virtual host and succeed.
    expect(error).toBeInstanceOf(CheckFailed);
    expect(error?.message).toBe('virtual host "shop" was created, but ops still has full permissions there');
    expect(error?.hint).toContain('clear_permissions -p shop ops');
  });

  it('sends only the given fields, with the queue type under the key of every version', async () => {
    const flags = { description: 'the shop', tags: 'a,b', 'default-queue-type': 'quorum' };
    const answers = { ...whoami, 'PUT vhosts/a%2Fb': undefined };
    const { seen } = await runCommand(addVhost, { args: { vhost: 'a/b' }, flags, answers });
    expect(seen[2]).toEqual({
      request: 'PUT vhosts/a%2Fb',
      body: { description: 'the shop', tags: 'a,b', default_queue_type: 'quorum', defaultqueuetype: 'quorum' },
    });
  });

  it('refuses a queue type that does not exist', () => {
    const validate = (type: string) =>
      instanceOf(addVhost, { args: { vhost: 'v' }, flags: { 'default-queue-type': type } }).validate();
    expect(() => validate('quorm')).toThrow(DataError);
    expect(() => validate('quorum')).not.toThrow();
  });
});

it('delete_vhost: exits with 65 for an unknown virtual host', async () => {
  const { error } = await runCommand(deleteVhost, { args: { vhost: 'none' } });
  expect(error).toMatchObject({ message: "Virtual host 'none' does not exist", exitCode: 65 });
  const { seen } = await runCommand(deleteVhost, { args: { vhost: '/' }, answers: { 'DELETE vhosts/%2F': undefined } });
  expect(requests(seen)).toEqual(['DELETE vhosts/%2F']);
});

describe('delete_vhost: the server aborts the request and the deletion after a minute', () => {
  const cut = new ApiUnavailable('cut', 'closed the connection', { reached: true });
  afterEach(() => vi.useRealTimers());
  const deleting = (seconds: number, there: unknown) => {
    vi.useFakeTimers({ toFake: ['Date'] });
    let tries = 0;
    const remove = () => {
      tries += 1;
      if (tries === 3) return undefined;
      vi.setSystemTime(Date.now() + seconds * 1000);
      throw cut;
    };
    const answers = { 'DELETE vhosts/shop': remove, 'GET vhosts/shop': there };
    return runCommand(deleteVhost, { args: { vhost: 'shop' }, answers });
  };

  it('repeats the request until the virtual host is deleted', async () => {
    const { error, seen } = await deleting(60, { name: 'shop' });
    expect([error, requests(seen).length]).toEqual([undefined, 5]);
  });

  it('succeeds if it is already deleted', async () => {
    const { error, seen } = await deleting(60, new NotFound('Not Found'));
    expect([error, requests(seen).length]).toEqual([undefined, 2]);
  });

  it('stops if no node answers or the connection closes at once', async () => {
    expect((await deleting(60, new Unavailable('refused'))).error).toBe(cut);
    expect((await deleting(0, { name: 'shop' })).error).toBe(cut);
  });
});

it('delete_vhost: exits with 65 for a protected virtual host', async () => {
  const answers = { 'DELETE vhosts/shop': new ApiRefused('it is protected', { status: 412, answer: {} }) };
  const { error } = await runCommand(deleteVhost, { args: { vhost: 'shop' }, answers });
  expect(error).toMatchObject({ message: 'it is protected', exitCode: 65 });
  const asJson = await runCommand(deleteVhost, { args: { vhost: 'shop' }, answers, outputFormat: 'json' });
  expect(asJson.error?.exitCode).toBe(69);
});

it('list_vhosts: fills the columns that HTTP omits as the node tool does', async () => {
  const answers = {
    ...administrator,
    'GET vhosts': [{ name: '/' }, { name: 'shop', tracing: true, tags: ['a'], default_queue_type: 'quorum' }],
  };
  const columns = ['name', 'tracing', 'tags', 'default_queue_type'];
  expect(rowsOf((await runCommand(listVhosts, { args: { columns }, answers })).result)).toEqual([
    ['/', false, [], 'undefined'],
    ['shop', true, ['a'], 'quorum'],
  ]);
  expect(() => instanceOf(listVhosts, { args: { columns: ['nmae'] }, flags: {} }).validate()).toThrow(
    'Info key(s) nmae are not supported',
  );
});

it('list_vhosts: refuses columns that the version lacks; only JSON hides the order of the metadata', async () => {
  const answers = {
    ...administrator,
    'GET vhosts': [{ name: '/', protected_from_deletion: true, metadata: { tags: [] } }],
  };
  const columns = ['name', 'protected_from_deletion', 'metadata'];
  const on = (rabbitmq: string) =>
    runCommand(listVhosts, { args: { columns }, answers, rabbitmq, outputFormat: 'json' });
  expect((await on('4.0.5')).error).toMatchObject({
    message: 'Info key(s) protected_from_deletion,metadata are not supported',
    exitCode: 64,
  });
  expect(rowsOf((await on('4.3.6')).result)).toEqual([['/', true, { tags: [] }]]);
  const asText = await runCommand(listVhosts, { args: { columns }, answers, rabbitmq: '4.3.6' });
  expect(asText.error).toBeInstanceOf(NotOverHttp);
});
