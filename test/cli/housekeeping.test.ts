import { describe, expect, it } from 'vitest';
import { json } from '../api/servers.ts';
import { type Answer, broker } from './broker.ts';
import { run } from './world.ts';

async function ask(answers: Readonly<Record<string, Answer>>, line: string) {
  const nodes = [{ name: 'rabbit@mq1', running: true, mem_used: 1 }];
  const node = await broker({ 'GET vhosts': [{ name: '/' }], 'GET nodes': nodes, ...answers });
  return { ...(await run(['--url', node.url, ...line.split(' ')])), seen: node.seen };
}

describe('columns that are not printed', () => {
  const queue = (name: string, more: object) => ({ vhost: '/', name, type: 'classic', state: 'running', ...more });
  const queues = [
    queue('busy', { consumers: 1, messages: 5, policy: 'p' }),
    queue('new', {}),
    queue('old', { consumers: 0, messages: 0, idle_since: '2020-01-01T02:00:00.000+02:00' }),
    queue('quorum', { type: 'quorum', consumers: 0, messages: 9, message_bytes: 2000 }),
  ];
  const list = (line: string) => ask({ 'GET queues/%2F': queues, 'GET queues': queues }, `list_queues ${line}`);

  it.each([
    ['--sort -messages', 'quorum busy old new'],
    ['--filter messages!=5', 'old quorum'],
    ['--filter messages~.*', 'busy old quorum'],
    ['--filter policy=', 'new old quorum'],
    ['--filter policy!=p', 'new old quorum'],
    ['--filter message_bytes>1kB', 'quorum'],
    ['--filter idle_seconds>30d', 'old'],
    ['--filter idle_seconds<1h', 'busy'],
    ['--filter idle_seconds!=0', 'old'],
    ['--filter idle_since=2020-01-01T00:00:00.000Z', 'old'],
  ])('%s', async (options, names) => {
    expect(await list(`-s name ${options}`)).toMatchObject({ code: 0, stdout: `${names.replaceAll(' ', '\n')}\n` });
  });

  it.each([
    ['-o json', { name: 'busy' }],
    ['--formatter json', { name: 'busy' }],
    ['--all-vhosts -o json', { vhost: '/', name: 'busy' }],
  ])('are left out with %s', async (options, row) => {
    expect(JSON.parse((await list(`name --filter consumers>0 --sort messages ${options}`)).stdout)).toEqual([row]);
  });

  it('are suggested', async () => {
    const stderr = expect.stringContaining('Did you mean consumers?');
    expect(await list('name --filter consumer=0')).toMatchObject({ code: 64, stdout: '', stderr });
  });

  it('an idle time is read without asking the queues', async () => {
    const { seen } = await list('name messages --filter idle_seconds>1d');
    expect(seen.filter(({ query }) => query.enable_queue_totals)).toEqual([]);
  });
});

describe('close_connection with the name of a client', () => {
  const connection = (port: number, connection_name: string) => ({
    name: `10.0.0.1:${port} -> 10.0.0.2:5672`,
    client_properties: { connection_name },
  });
  const [first, second] = [connection(1, 'worker'), connection(2, 'other')];
  const closing = `connections/${encodeURIComponent(first.name)}`;

  async function close(open: readonly object[], samples: (readonly object[])[], more = {}) {
    const list: Answer = (response, { query }) =>
      json(response, query.disable_stats ? open : (samples.shift() ?? open));
    const answers = { 'GET connections': list, 'GET queues': [], [`DELETE ${closing}`]: 204, ...more };
    const { code, seen } = await ask(answers, 'close_connection worker bye --if-exists');
    return [code, ...seen.flatMap(({ method, path }) => (method === 'DELETE' ? path : []))];
  }

  it('waits until the statistics have a new connection', async () => {
    expect(await close([first, second], [[second]])).toEqual([0, closing]);
  });

  it('waits on 4.3, where no list has a new connection', async () => {
    const overview = { node: 'rabbit@mq1', rabbitmq_version: '4.3.6', erlang_version: '27.3' };
    expect(await close([], [[], [first]], { 'GET overview': overview })).toEqual([0, closing]);
  });

  it('closes nothing if a new connection has the same name', async () => {
    expect(await close([first, connection(2, 'worker')], [[first]])).toEqual([69]);
  });

  it('fails without statistics, despite --if-exists', async () => {
    const overview = { node: 'rabbit@mq1', rabbitmq_version: '4.0.5', disable_stats: true };
    expect(await close([{ name: first.name }], [], { 'GET overview': overview })).toEqual([69]);
  });
});
