import { describe, expect, it } from 'vitest';
import deleteShovel from '../../src/commands/delete_shovel.ts';
import federationStatus from '../../src/commands/federation_status.ts';
import restartLink from '../../src/commands/restart_federation_link.ts';
import restartShovel from '../../src/commands/restart_shovel.ts';
import shovelStatus from '../../src/commands/shovel_status.ts';
import { NotOverHttp, NotPermitted } from '../../src/errors.ts';
import { administrator, requests, rowsOf, runCommand as runAsGiven } from './fakes.ts';

const runCommand: typeof runAsGiven = (command, given = {}) =>
  runAsGiven(command, { ...given, answers: { ...administrator, ...given.answers } });

const shovel = { node: 'rabbit@mq1', name: 's', vhost: '/', type: 'dynamic', state: 'running', src_uri: 'amqp://' };
const shovels = { 'GET shovels': [shovel, { ...shovel, node: 'rabbit@mq2', name: 'other' }] };
const link = { node: 'rabbit@mq1', id: 'abc', vhost: '/', status: 'running', timestamp: 'now' };
const links = {
  'GET federation-links': [link, { ...link, id: 'def', status: 'error' }, { ...link, node: 'rabbit@mq2' }],
};

describe('shovels', () => {
  const columns = ['name', 'source', 'state', 'termination_reason', 'type', 'vhost'];

  it('does not pass off a list without the shovels of a closed virtual host, even for an administrator', async () => {
    const answers = {
      ...shovels,
      'GET users/ops/permissions': [{ vhost: '/' }],
      'GET parameters/shovel': [{ vhost: '/' }, { vhost: 'shop' }],
    };
    expect((await runCommand(shovelStatus, { answers, outputFormat: 'json' })).gaps[0]).toMatchObject({
      exitCode: 77,
      message: 'the answer is incomplete: user "ops" has no permissions in virtual host "shop"',
    });
  });

  it('trusts a reported shovel more than the stored permissions, to which another backend may add', async () => {
    const answers = { ...shovels, 'GET users/ops/permissions': [], 'GET parameters/shovel': [{ vhost: '/' }] };
    expect((await runCommand(shovelStatus, { answers, outputFormat: 'json' })).error).toBeUndefined();
  });

  it('lists the shovels of the node (of all nodes from 3.13.2 on) as the node tool does', async () => {
    const ask = async (rabbitmq: string) =>
      (await runCommand(shovelStatus, { answers: shovels, outputFormat: 'json', rabbitmq })).result;
    expect(await ask('3.10.8')).toMatchObject({ columns });
    expect(rowsOf(await ask('3.10.8'))).toEqual([['s', 'amqp://', 'running', '', 'dynamic', '/']]);
    expect(rowsOf(await ask('4.0.5'))).toHaveLength(2);
  });

  it('prints columns in the order of Erlang before 26, and uses the node tool for later versions', async () => {
    expect((await runCommand(shovelStatus, { answers: shovels })).error).toBeInstanceOf(NotOverHttp);
    const { result } = await runCommand(shovelStatus, { answers: shovels, erlang: '25.2.3' });
    expect(result).toMatchObject({ kind: 'rows', columns, streamed: true });
    expect(rowsOf((await runCommand(shovelStatus, { answers: { 'GET shovels': [] } })).result)).toEqual([]);
  });

  it('shows empty addresses for a starting shovel; in a mixed list each row keeps its keys', async () => {
    const starting = { node: 'rabbit@mq1', name: 't', vhost: '/', type: 'dynamic', state: 'starting' };
    const answers = { 'GET shovels': [shovel, starting] };
    const { result } = await runCommand(shovelStatus, { answers, outputFormat: 'json', rabbitmq: '4.0.5' });
    const addresses = { source: '', source_protocol: '', destination: '', destination_protocol: '' };
    expect(result).toEqual({
      kind: 'value',
      value: [
        { name: 's', source: 'amqp://', state: 'running', termination_reason: '', type: 'dynamic', vhost: '/' },
        { name: 't', ...addresses, state: 'starting', termination_reason: '', type: 'dynamic', vhost: '/' },
      ],
    });
    expect((await runCommand(shovelStatus, { answers, erlang: '25.2.3' })).error).toBeInstanceOf(NotOverHttp);
    const old = await runCommand(shovelStatus, {
      answers: { 'GET shovels': [starting] },
      rabbitmq: '3.10.8',
      outputFormat: 'json',
    });
    expect(old.result).toMatchObject({ columns: [...['destination', 'name', 'source'], ...columns.slice(2)] });
  });

  it('numbers of messages stay numbers', async () => {
    const answers = { 'GET shovels': [{ ...shovel, forwarded: 7, remaining: 'unlimited' }] };
    const { result } = await runCommand(shovelStatus, { answers, outputFormat: 'json', rabbitmq: '4.1.4' });
    expect(rowsOf(result)).toEqual([[7, 's', 'unlimited', 'amqp://', 'running', '', 'dynamic', '/']]);
  });

  it('falls back to the node tool for an unknown field or a disabled plugin', async () => {
    const answers = { 'GET shovels': [{ ...shovel, novelty: 7 }] };
    expect((await runCommand(shovelStatus, { answers, outputFormat: 'json' })).error).toBeInstanceOf(NotOverHttp);
    expect((await runCommand(shovelStatus, { outputFormat: 'json' })).error).toBeInstanceOf(NotOverHttp);
  });

  it('restarts a shovel on another node from 3.10 on', async () => {
    const paths = ['s', 'other'].map((name) => `DELETE shovels/vhost/%2F/${name}/restart`);
    const answers = { ...shovels, ...Object.fromEntries(paths.map((path) => [path, undefined])) };
    const restart = (name: string, rabbitmq: string) =>
      runCommand(restartShovel, { args: { name }, answers, rabbitmq });
    expect(requests((await restart('s', '3.8.10')).seen)).toContain(paths[0]);
    expect((await restart('other', '3.8.10')).error).toMatchObject({ exitCode: 69 });
    expect(requests((await restart('other', '3.10.8')).seen)).toContain(paths[1]);
    expect((await restart('nobody', '3.10.8')).error).toMatchObject({ exitCode: 69 });
  });

  it('deletes a stopped shovel and reports it as not found', async () => {
    const answers = { ...shovels, 'DELETE parameters/shovel/%2F/idle': undefined };
    const { error, seen } = await runCommand(deleteShovel, { args: { name: 'idle' }, answers });
    expect(requests(seen)).toContain('DELETE parameters/shovel/%2F/idle');
    expect(error).toMatchObject({ exitCode: 69, hint: expect.stringContaining('has been deleted') });
    const later = await runCommand(deleteShovel, { args: { name: 'idle' }, answers, rabbitmq: '4.3.7' });
    expect(later.error).toBeUndefined();
  });
});

it('a policymaker, who may not see shovels, deletes one', async () => {
  const hidden = { 'GET shovels': new NotPermitted('Not monitor user') };
  const answers = { ...hidden, 'DELETE parameters/shovel/%2F/idle': undefined };
  expect((await runCommand(deleteShovel, { args: { name: 'idle' }, answers })).error).toBeUndefined();
  const { error } = await runCommand(deleteShovel, { args: { name: 'nobody' }, answers });
  expect(error).toMatchObject({ exitCode: 69 });
});

describe('federation links', () => {
  it('lists the links of the node; --only-down omits running links', async () => {
    const { result } = await runCommand(federationStatus, {
      answers: links,
      outputFormat: 'json',
      flags: { 'only-down': true },
    });
    expect(result).toMatchObject({ columns: expect.arrayContaining(['error', 'local_connection', 'last_changed']) });
    expect(rowsOf(result)).toEqual([[...['', '', 'def', 'now', '', '', 'error'], ...['', '', '', '', '', '/']]]);
  });

  it('shows the consumer of a queue link', async () => {
    const answers = { 'GET federation-links': [{ ...link, queue: 'q', consumer_tag: 'federation' }, link] };
    const { result } = await runCommand(federationStatus, { answers, outputFormat: 'json' });
    expect(result).toMatchObject({ kind: 'value', value: [{ queue: 'q', consumer_tag: 'federation' }, { queue: '' }] });
  });

  it('prints Erlang text from HTTP before Erlang 26, and always for an empty list', async () => {
    const failing = { ...link, status: 'error', type: 'exchange', error: '{shutdown,<<"e">>}' };
    const answers = { 'GET federation-links': [failing] };
    const { result } = await runCommand(federationStatus, { answers, erlang: '25.2.3' });
    const text = String(result?.kind === 'value' && result.value);
    expect(text.replaceAll(/\s+/g, '')).toBe(
      `[#{error=>{shutdown,<<"e">>},exchange=><<>>,id=><<"abc">>,last_changed=><<"now">>,local_connection=><<>>,queue=><<>>,status=>error,type=>exchange,upstream=><<>>,upstream_exchange=><<>>,upstream_queue=><<>>,uri=><<>>,vhost=><<"/">>}]`,
    );
    expect((await runCommand(federationStatus, { answers })).error).toBeInstanceOf(NotOverHttp);
    const unread = { 'GET federation-links': [{ ...failing, error: 'no <term>' }] };
    expect((await runCommand(federationStatus, { answers: unread, erlang: '25' })).error).toBeInstanceOf(NotOverHttp);
    const none = await runCommand(federationStatus, { answers: { 'GET federation-links': [] } });
    expect(none.result).toEqual({ kind: 'value', value: '[]' });
  });

  it('reports a link on another node as not found, and names that node', async () => {
    const answers = { ...links, 'DELETE federation-links/vhost/%2F/abc/rabbit%40mq1/restart': undefined };
    const { seen } = await runCommand(restartLink, { args: { link_id: 'abc' }, answers });
    expect(requests(seen)).toContain('DELETE federation-links/vhost/%2F/abc/rabbit%40mq1/restart');
    const elsewhere = { 'GET federation-links': [{ ...link, node: 'rabbit@mq2' }] };
    const { error } = await runCommand(restartLink, { args: { link_id: 'abc' }, answers: elsewhere });
    expect(error).toMatchObject({ exitCode: 69, hint: 'It runs on rabbit@mq2.' });
  });
});
