import { type ChannelModel, type ConfirmChannel, connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { UserDescription } from '../../../src/describe/user.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { type AsAdministrator, asAdministrator } from '../as-administrator.ts';
import { Operator } from '../operator.ts';
import { outputOf } from '../states.ts';

const vhost = 'user-shop';
const password = 'first secret';
/** Configure, write and read. Each may write to the queue `helper` and read from the exchange `helper`, unless a pattern is empty. */
const permissions = {
  'user-plain': ['orders', '^amq\\.default$|^helper$', '^(orders\\..*|a.*|b.*|c.*|helper)$'],
  'user-empty': ['', '^$|^helper$|^.$', ''],
  'user-odd': ['^(?!orders).*', '^..$|default|helper', '^[^.]+$'],
} as const;
const names = ['orders.eu', 'my-orders', 'é'];

withLab('trixie', 'describe-user, and lists for housekeeping', (lab) => {
  let host: LabHost;
  let operator: Operator;
  let api: AsAdministrator;
  const users = new Set<string>();
  const open = new Set<ChannelModel>();
  const typed = async (...words: string[]) => outputOf(words.join(' '), await operator.run(...words));
  const json = async (...words: string[]) => JSON.parse(await typed(...words, '-o', 'json'));
  const described = (...words: string[]): Promise<UserDescription> => json('describe-user', ...words);
  const listed = (line: string, rows: number) =>
    until(line, async () => [await json(...line.split(' '), '-p', vhost)].find(({ length }) => length === rows), {
      every: 1000,
    });

  async function addUser(name: string, [configure, write, read]: readonly string[] = ['.*', '.*', '.*']) {
    users.add(name);
    await api('PUT', `users/${name}`, { password, tags: '' });
    await api('PUT', `permissions/${vhost}/${name}`, { configure, write, read });
  }

  async function login(username: string, connection_name?: string, secret = password) {
    const options = connection_name === undefined ? {} : { clientProperties: { connection_name } };
    const connection = await connect({ hostname: host.address, username, password: secret, vhost }, options);
    open.add(connection);
    return connection.on('error', () => {}).on('close', () => open.delete(connection));
  }

  /** What the broker answers to one operation. */
  async function verdictOn(connection: ChannelModel, work: (channel: ConfirmChannel) => Promise<unknown>) {
    const channel = await connection.createConfirmChannel();
    let refusal = '';
    channel.on('error', (error: Error) => {
      refusal = error.message;
    });
    try {
      await work(channel);
      await channel.close();
      return 'allowed';
    } catch (error) {
      if (!refusal.includes('ACCESS_REFUSED')) throw error;
      return 'refused';
    }
  }

  const publish = (exchange: string, key: string) => (channel: ConfirmChannel) => {
    channel.publish(exchange, key, Buffer.from('x'));
    return channel.waitForConfirms();
  };

  beforeAll(async () => {
    host = lab().hosts[0] as LabHost;
    operator = new Operator(lab(), { hosts: [host] });
    api = asAdministrator(lab(), host);
    await api('PUT', `vhosts/${vhost}`);
    for (const name of [...names, 'helper'].map(encodeURIComponent)) {
      await api('PUT', `queues/${vhost}/${name}`, { durable: true });
      await api('PUT', `exchanges/${vhost}/${name}`, { type: 'direct', durable: true });
    }
  });
  afterAll(async () => {
    await Promise.all([...open].map((connection) => connection.close()));
    await api('DELETE', `vhosts/${vhost}`);
    for (const name of users) await api('DELETE', `users/${name}`);
    operator.leave();
  });

  test.each(Object.entries(permissions))('the verdicts for %s are those of the broker', async (user, patterns) => {
    await addUser(user, patterns);
    const connection = await login(user);
    const real = (work: Parameters<typeof verdictOn>[1]) => verdictOn(connection, work);
    const predicted = async (option: string, name: string) => {
      const { access } = await described(user, '-p', vhost, option, name);
      expect([access?.configure.pattern, access?.write.pattern, access?.read.pattern]).toEqual(patterns);
      return [access?.configure.verdict, access?.write.verdict, access?.read.verdict];
    };
    for (const name of names) {
      const [configure, write, read] = await predicted('--queue', name);
      expect(configure, `declare ${name}`).toBe(await real((channel) => channel.assertQueue(name)));
      expect(read, `fetch from ${name}`).toBe(await real((channel) => channel.get(name)));
      // A binding also needs read on its exchange.
      if (patterns[2] !== '')
        expect(write, `bind ${name}`).toBe(await real((channel) => channel.bindQueue(name, 'helper', 'k')));
    }
    for (const name of [...names, ''])
      expect(await predicted('--exchange', name), `exchange "${name}"`).toEqual([
        await real((channel) => channel.assertExchange(name, 'direct')),
        await real(publish(name, 'nowhere')),
        await real((channel) => channel.bindQueue('helper', name, 'k')),
      ]);
    await connection.close();
  });

  test('topic permissions decide by the routing key, and only on a topic exchange', async () => {
    const user = 'user-topic';
    await addUser(user);
    for (const exchange of ['amq.topic', 'amq.direct'])
      await api('PUT', `topic-permissions/${vhost}/${user}`, { exchange, write: '^{username}\\.', read: '' });
    const connection = await login(user);
    for (const exchange of ['amq.topic', 'amq.direct'])
      for (const key of [`${user}.paid`, 'other.paid', '']) {
        const { access } = await described(user, '-p', vhost, '--exchange', exchange, '--routing-key', key);
        expect([access?.write.verdict, access?.read.verdict], `${exchange} "${key}"`).toEqual([
          await verdictOn(connection, publish(exchange, key)),
          await verdictOn(connection, (channel) => channel.bindQueue('helper', exchange, key)),
        ]);
      }
    expect((await described(user, '-p', vhost, '--exchange', 'amq.topic')).access?.write.verdict).toBe('depends');
    expect((await described(user, '--queue', 'any')).access?.read.verdict).toBe('refused');
    await connection.close();
  });

  test('the verdict is unknown if another backend authorises', async () => {
    await addUser('user-external');
    const use = async (backends: string) =>
      outputOf('eval', await host.ctl('eval', `application:set_env(rabbit, auth_backends, [${backends}]).`));
    const ask = () => operator.run('describe-user', 'user-external', '-p', vhost, '--queue', 'q', '-o', 'json');
    try {
      // This backend knows only the user `none`, so the administrator can still log in.
      await use('rabbit_auth_backend_dummy, rabbit_auth_backend_internal');
      const { code, stdout } = await ask();
      expect([code, JSON.parse(stdout).access.read.verdict]).toEqual([69, null]);
    } finally {
      await use('rabbit_auth_backend_internal');
    }
    expect((await ask()).code).toBe(0);
  });

  test('a password is rotated as the guide says, and no hash is shown', async () => {
    const [old, next] = ['user-checkout', 'user-checkout-2'];
    await addUser(old);
    await typed('set_user_limits', old, '{"max-connections":5}');
    const first = await login(old, 'checkout');
    const named = async () => [await described(old)].find(({ connections }) => connections?.[0]?.connection_name);
    expect(await until('the name of the client', named, { every: 1000 })).toMatchObject({
      tags: [],
      has_password: true,
      limits: { 'max-connections': 5 },
      permissions: [{ vhost, read: '.*' }],
      connections: [{ vhost, node: host.node, connection_name: 'checkout' }],
    });
    const exported = (await api('GET', 'definitions')) as { users: { name: string; password_hash: string }[] };
    const hash = exported.users.find(({ name }) => name === old)?.password_hash;
    expect(hash).toMatch(/.{20}/);
    const { stdout, stderr } = await operator.run('describe-user', old, '-p', vhost, '--queue', 'q', '--debug');
    expect(stdout).toContain('named "checkout"');
    expect(stdout + stderr).not.toContain(hash);

    outputOf('add_user', await operator.runAs({ input: 'second secret\n' }, 'add_user', next));
    users.add(next);
    await typed('set_permissions', '-p', vhost, next, '.*', '.*', '.*');
    outputOf('authenticate_user', await operator.runAs({ input: 'second secret\n' }, 'authenticate_user', next));
    const second = await login(next, 'checkout', 'second secret');
    expect(await verdictOn(first, publish('', 'nowhere'))).toBe('allowed');
    await first.close();
    await until('the last old connection', async () => (await described(old)).connections?.length === 0);
    await typed('delete_user', old);
    users.delete(old);
    expect(await verdictOn(second, publish('', 'nowhere'))).toBe('allowed');
    await second.close();
  });

  test('lists select by columns that they do not print', async () => {
    await addUser('user-lists');
    const [worker, nameless] = [await login('user-lists', 'user-worker'), await login('user-lists')];
    const channel = await worker.createConfirmChannel();
    await nameless.createChannel();
    await channel.assertQueue('sized', { arguments: { 'x-queue-type': 'quorum' } });
    channel.sendToQueue('sized', Buffer.alloc(2000));
    expect(await listed('list_queues name --filter message_bytes>1kB', 1)).toEqual([{ name: 'sized' }]);
    // The list itself must not wake the queues, or the time would never be reached.
    const idle = 'list_queues name messages --filter idle_seconds>12s --filter consumers=0 --filter name=my-orders';
    expect(await listed(idle, 1)).toEqual([{ name: 'my-orders', messages: 0 }]);
    expect(await listed('list_queues name --filter idle_seconds!=-1 --sort name', 4)).not.toContainEqual({
      name: 'sized',
    });
    const onNode = `list_connections user --filter node=${host.node} --filter connection_name=`;
    expect(await listed(onNode, 1)).toEqual([{ user: 'user-lists' }]);
    expect(await listed('list_channels connection_name --sort connection_name', 2)).toEqual([
      { connection_name: 'user-worker' },
      { connection_name: null },
    ]);
    const traffic = setInterval(() => channel.publish('amq.fanout', '', Buffer.from('x')), 100);
    const busy = listed('list_exchanges name publish_out_rate --filter publish_in_rate>1', 1);
    expect(await busy.finally(() => clearInterval(traffic))).toEqual([{ name: 'amq.fanout', publish_out_rate: 0 }]);
    await Promise.all([worker.close(), nameless.close()]);
  });

  test('close_connection takes the name of a client only if it is unique', async () => {
    await addUser('user-closed');
    const clients = await Promise.all(['user-one', 'user-two', 'user-two'].map((name) => login('user-closed', name)));
    await listed('list_connections name --filter user=user-closed', 3);
    const refused = await operator.run('close_connection', 'user-two', 'bye', '--if-exists');
    expect([refused.code, refused.stderr]).toEqual([69, expect.stringContaining('2 connections are named')]);
    await typed('close-connection', 'user-one', 'bye');
    await until('the end of the connection', async () => !open.has(clients[0] as ChannelModel));
    expect(clients.map((client) => open.has(client))).toEqual([false, true, true]);
  });
});
