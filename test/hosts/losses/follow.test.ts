import { readFileSync } from 'node:fs';
import { type ChannelModel, type ConfirmChannel, connect, type Options } from 'amqplib';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { hasFeature } from '../../../src/versions/capabilities.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { withPeer } from '../cluster-of-two.ts';
import { upTo, watch } from '../message-files/scene.ts';
import { Operator } from '../operator.ts';
import { pluginBench } from '../plugin-bench.ts';
import { withoutEscapes } from '../states.ts';

withLab('trixie', 'dump-messages --follow leaves the applications untouched', (lab) => {
  withPeer(lab);
  const bench = pluginBench(lab, () => ['rabbitmq_consistent_hash_exchange', 'rabbitmq_federation'], []);
  let [vhost, round] = ['', 0];
  let connection: ChannelModel;
  let app: ConfirmChannel;
  let returned: string[];
  const cleanUps: (() => unknown)[] = [];
  const ask = (method: string, path: string, body?: object) => bench.ask(method, path.replace('/V', `/${vhost}`), body);

  beforeEach(async () => {
    vhost = `follow-${++round}`;
    await ask('PUT', 'vhosts/V', { default_queue_type: 'quorum' });
    const { username, password } = lab();
    connection = (await connect({ hostname: bench.host.address, username, password, vhost })).on('error', () => {});
    app = await connection.createConfirmChannel();
    returned = [];
    app.on('return', ({ fields }) => returned.push(fields.routingKey));
  });
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0)) await cleanUp();
    await connection.close().finally(() => ask('DELETE', 'vhosts/V'));
  });

  const words = (line: string) => ['dump-messages', '-p', vhost, '--follow', '--exchange', ...line.split(' ')];
  const exchange = (name: string, type: string, options?: Options.AssertExchange) =>
    app.assertExchange(name, type, options);
  async function queue(name: string, source: string, key = '', args = {}, headers = {}) {
    await app.assertQueue(name, { arguments: { 'x-queue-type': 'classic', ...args } });
    await app.bindQueue(name, source, key, headers);
  }
  /** Throws if the broker refuses a message. */
  async function publish(source: string, keys: readonly string[], body = Buffer.from('{"id":1}'), options = {}) {
    for (const key of keys) app.publish(source, key, body, { mandatory: true, ...options });
    await app.waitForConfirms();
  }
  const count = async (name: string) => (await app.checkQueue(name)).messageCount;
  const ownQueues = async () =>
    ((await ask('GET', 'queues/V?disable_stats=true')) as { name: string }[]).filter(({ name }) =>
      name.includes('rabbitctl-follow'),
    );
  const queueEnds = () => until('the temporary queue to end', async () => (await ownQueues()).length === 0);

  async function follow(line: string, { operator = bench.operator, reads = true } = {}) {
    const child = operator.start(...words(line));
    cleanUps.push(() => child.kill('SIGKILL'));
    let stdout = '';
    const read = () => child.stdout.on('data', (chunk) => (stdout += chunk));
    if (reads) read();
    const ran = watch(child);
    const says = (text: string) =>
      until(`"${text}"`, () => ran.stderr.includes(text) || Promise.reject(new Error(ran.stderr)), {
        seconds: 60,
        every: 50,
      });
    await says('unroutable messages are not seen');
    const keys = () =>
      stdout
        .split('\n')
        .slice(0, -1)
        .map((one) => JSON.parse(one).routing_key as string);
    return { child, read, says, keys, ended: async () => ({ code: await ran.code, stderr: ran.stderr, stdout }) };
  }

  test('an alternate exchange needs consent and keeps its messages, and the lines load again', async () => {
    await exchange('rest', 'fanout');
    await exchange('events', 'topic');
    await queue('orders', 'events', 'order.*');
    await queue('unrouted', 'rest');
    const early = await follow('events');
    await ask('PUT', 'policies/V/rest', { pattern: '^events$', definition: { 'alternate-exchange': 'rest' } });
    expect(await early.ended()).toMatchObject({ code: 69, stderr: expect.stringContaining('now has the alternate') });
    expect(await bench.operator.run(...words('events --yes'))).toMatchObject({
      code: 69,
      stderr: expect.stringMatching(/alternate exchange "rest".*add --allow-message-loss/s),
    });
    const watcher = await follow('events --limit 2 --allow-message-loss');
    await publish('events', ['order.new', 'other', 'order.paid'], Buffer.of(0, 255), { headers: { try: 3 } });
    const { code, stdout, stderr } = await watcher.ended();
    expect([code, watcher.keys()], stderr).toEqual([0, ['order.new', 'order.paid']]);
    expect([await count('orders'), await count('unrouted')]).toEqual([2, 1]);
    await queueEnds();
    const original = await app.get('orders', { noAck: true });
    await app.purgeQueue('orders');
    const load = await bench.operator.runAs({ input: stdout }, 'load-messages', '-p', vhost, '--exchange', 'events');
    expect(load.code, load.stderr).toBe(0);
    const { content, properties } = original || expect.unreachable();
    expect(await app.get('orders')).toMatchObject({ content, properties, fields: { routingKey: 'order.new' } });
  });

  test('--routing-key and --filter select, and publishers get their returns, also from a later exchange', async () => {
    await Promise.all([exchange('events', 'topic'), exchange('team', 'topic')]);
    await app.bindExchange('team', 'events', '#');
    await queue('orders', 'team', 'order.*');
    await queue('users', 'events', 'user.*');
    const file = `${bench.operator.home}/seen.ndjson`;
    const watcher = await follow(`events --routing-key order.# --filter body.id=2 --limit 1 --file ${file}`);
    await publish('events', ['order.old']);
    await publish('events', ['order.eu.lost', 'user.new', 'lost', 'order.new'], Buffer.from('{"id":2}'));
    expect(await watcher.ended()).toMatchObject({ code: 0, stdout: '' });
    expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({ exchange: 'events', routing_key: 'order.new' });
    expect([returned, await count('orders'), await count('users')]).toEqual([['order.eu.lost', 'lost'], 2, 1]);
  });

  test('a binding that cannot be copied makes a partial answer', async () => {
    await queue('typed', 'amq.headers', '', {}, { 'x-match': 'all', size: { '!': 'int64', value: 7 }, rate: 0.5 });
    await queue('void', 'amq.headers', '', {}, { present: null });
    const watcher = await follow('amq.headers --limit 1');
    await publish('amq.headers', ['lost'], undefined, { headers: { size: '7', rate: 0.5 } });
    await publish('amq.headers', ['seen'], undefined, { headers: { size: 7, rate: 0.5 } });
    expect(await watcher.ended()).toMatchObject({ code: 69, stderr: expect.stringContaining('queue "void"') });
    expect([watcher.keys(), returned, await count('typed')]).toEqual([['seen'], ['lost'], 1]);
  });

  test('it refuses where even a copy would change a route', async () => {
    await exchange('ring', 'x-consistent-hash');
    await queue('shard', 'ring', '1');
    await exchange('front', 'fanout');
    await app.bindExchange('amq.direct', 'front', '');
    await app.bindQueue('shard', 'amq.direct', 'key');
    await exchange('replies', 'direct', { alternateExchange: 'amq.fanout' });
    await app.bindQueue((await app.assertQueue('', { exclusive: true })).queue, 'replies', 'me');
    for (const [line, code, text] of [
      ['ring', 69, 'would take messages from the applications'],
      ['front', 69, 'could hide a mandatory return'],
      ['replies', 69, 'can vanish, because the queue is exclusive'],
      ['replies --routing-key other', 69, 'would take messages from the alternate exchange "amq.fanout"'],
      ['absent', 65, 'There is no exchange "absent"'],
    ] as const)
      expect(await bench.operator.run(...words(line))).toEqual({
        code,
        stdout: '',
        stderr: expect.stringContaining(text),
      });
  });

  test('the copies follow the bindings, also with two watchers, and an auto-delete exchange still ends', async () => {
    await exchange('events', 'direct', { autoDelete: true });
    await queue('orders', 'events', 'old');
    const watchers = [await follow('events'), await follow('events')];
    const copies = async () =>
      ((await ask('GET', 'exchanges/V/events/bindings/source')) as { routing_key: string }[])
        .map((one) => one.routing_key)
        .join();
    await app.bindQueue('orders', 'events', 'new');
    await app.unbindQueue('orders', 'events', 'old');
    await until('the copies to change', async () => (await copies()) === 'new,new,new');
    await publish('events', ['old', 'new']);
    for (const watcher of watchers) await until('the message', () => watcher.keys().join() === 'new');
    expect(returned).toEqual(['old']);
    await app.deleteQueue('orders');
    for (const watcher of watchers)
      expect(await watcher.ended()).toMatchObject({
        code: 65,
        stderr: expect.stringContaining('A binding was deleted'),
      });
  });

  test('under any policy its queue refuses nothing, dead-letters nothing, and says that it has skipped', async () => {
    await exchange('dead', 'fanout');
    await queue('dead-letters', 'dead');
    await queue('orders', 'amq.fanout');
    const mirrors = hasFeature(lab().version, 'mirrored_queues') ? { 'ha-mode': 'all' } : {};
    const definition = { overflow: 'reject-publish-dlx', 'dead-letter-exchange': 'dead', 'max-length': 50, ...mirrors };
    await ask('PUT', 'policies/V/all', { pattern: 'rabbitctl', 'apply-to': 'queues', definition });
    const limits = { 'max-length': 5, ...(lab().version >= '3.13' && { overflow: 'reject-publish' }) };
    await ask('PUT', 'operator-policies/V/all', { pattern: 'rabbitctl', 'apply-to': 'queues', definition: limits });
    const watcher = await follow('amq.fanout --limit 20');
    expect(await ownQueues()).toMatchObject([{ type: 'classic', exclusive: true, policy: 'all' }]);
    watcher.child.kill('SIGSTOP');
    await publish('amq.fanout', upTo(500).map(String));
    watcher.child.kill('SIGCONT');
    expect(await watcher.ended()).toMatchObject({ code: 69, stderr: expect.stringContaining('may have skipped') });
    expect(watcher.keys().slice(16)).toEqual(['495', '496', '497', '498']);
    expect([await count('orders'), await count('dead-letters')]).toEqual([500, 0]);
  });

  test('messages that expire in its queue are not dead-lettered, and count as skipped', async () => {
    await exchange('dead', 'fanout');
    await queue('dead-letters', 'dead');
    await queue('orders', 'amq.fanout');
    await ask('PUT', 'policies/V/all', { pattern: 'rabbitctl', definition: { 'dead-letter-exchange': 'dead' } });
    const watcher = await follow('amq.fanout');
    watcher.child.kill('SIGSTOP');
    await publish('amq.fanout', upTo(100).map(String), undefined, { expiration: '0' });
    watcher.child.kill('SIGCONT');
    await watcher.says('may have skipped');
    expect([watcher.keys().length, await count('dead-letters')]).toEqual([16, 0]);
  });

  test('a policy federates the queue of an application, but not its own', async () => {
    await queue('orders', 'amq.fanout');
    await ask('PUT', 'parameters/federation-upstream/V/up', { value: { uri: 'amqp://127.0.0.1:1' } });
    await follow('amq.fanout');
    await ask('PUT', 'policies/V/all', {
      pattern: '',
      'apply-to': 'queues',
      definition: { 'federation-upstream': 'up' },
    });
    const { stdout } = await until('a link', async () => {
      // Each node knows only its own links, and Debian's rabbitmqctl 4.0 does not find federation_status.
      const status = await bench.host.ctl(
        'eval',
        '[proplists:get_value(queue, L) || N <- [node() | nodes()], L <- rpc:call(N, rabbit_federation_status, status, [])].',
      );
      if (!status.stdout.includes('orders')) throw new Error(status.stdout + status.stderr);
      return status;
    });
    expect(stdout).not.toContain('rabbitctl-follow');
  });

  test('a stalled reader leaves no backlog in the broker, and learns how many messages it has missed', async () => {
    await queue('orders', 'amq.fanout', '', { 'x-max-length': 1 });
    const watcher = await follow('amq.fanout', { reads: false });
    for (const _ of upTo(10)) await publish('amq.fanout', upTo(10).map(String), Buffer.alloc(500_000, 'x'));
    await publish('amq.fanout', ['last']);
    await watcher.says('output is too slow');
    const [{ name = '' } = {}] = await ownQueues();
    const backlog = () => bench.host.ctl('list_queues', '-p', vhost, 'name', 'messages');
    await until('an empty queue', async () => (await backlog()).stdout.includes(`${name}\t0`));
    watcher.child.kill('SIGINT');
    await queueEnds();
    watcher.read();
    const { code, stderr } = await watcher.ended();
    expect([code, stderr]).toEqual([130, expect.stringContaining(`Skipped ${101 - watcher.keys().length} messages`)]);
  });

  test.each(['SIGKILL', 'SIGSTOP'] as const)('its queue ends after %s', async (signal) => {
    await queue('orders', 'amq.fanout');
    const { child } = await follow('amq.fanout');
    expect(await ownQueues()).toHaveLength(1);
    child.kill(signal);
    await queueEnds();
  });

  test("a team's own permissions suffice, and a lesser login learns what it lacks", async () => {
    await exchange('shop.events', 'topic');
    await queue('orders', 'shop.events', '#');
    await ask('PUT', 'users/follow-team', { password: 'secret', tags: 'management' });
    const operator = new Operator(lab(), {
      hosts: [bench.host],
      api: { username: 'follow-team', password_command: ['echo', 'secret'] },
    });
    cleanUps.push(
      () => ask('DELETE', 'users/follow-team'),
      () => operator.leave(),
    );
    const refusal = (text: string) => ({ code: 77, stderr: expect.stringContaining(text) });
    expect(await operator.run(...words('shop.events'))).toMatchObject(refusal('set_permissions'));
    await ask('PUT', 'permissions/V/follow-team', { configure: '^$', write: '^$', read: '.*' });
    expect(await operator.run(...words('shop.events'))).toMatchObject(refusal('configure, write and read permission'));
    await ask('PUT', 'permissions/V/follow-team', { configure: '^shop\\.', write: '^shop\\.', read: '^shop\\.' });
    await ask('PUT', 'topic-permissions/V/follow-team', { exchange: 'shop.events', write: '^$', read: '^order\\.' });
    expect(await operator.run(...words('shop.events'))).toMatchObject(refusal('--routing-key'));
    const watcher = await follow('shop.events --routing-key order.* --limit 1', { operator });
    await publish('shop.events', ['user.new', 'order.new']);
    expect([(await watcher.ended()).code, watcher.keys()]).toEqual([0, ['order.new']]);
  });

  test('a terminal gets blocks, in which a body stays text', async () => {
    await queue('orders', 'amq.fanout');
    const child = bench.operator.onTerminal(...words('amq.fanout --limit 1'));
    cleanUps.push(() => child.kill());
    let screen = '';
    child.stdout.on('data', (chunk) => (screen += chunk));
    const { code } = watch(child);
    await until('the start', () => screen.includes('Watching'));
    await publish('amq.fanout', ['paid'], Buffer.from('red\x1b[31m'));
    expect(await code).toBe(0);
    expect(withoutEscapes(screen)).toMatch(
      /Message 1 at [\d:]+\s+exchange +amq.fanout\s+routing_key +paid.*red\\e\[31m/s,
    );
  });

  test('if its node dies, no message is lost, confirms resume, and the queue does not come back', async () => {
    const peer = bench.members[1] ?? expect.unreachable();
    const operator = new Operator(lab(), { hosts: [peer] });
    cleanUps.push(() => operator.leave());
    await queue('orders', 'amq.fanout');
    const watcher = await follow('amq.fanout', { operator });
    let [sent, isOver] = [0, false];
    const publishing = (async () => {
      // The broker refuses what the dead queue has not confirmed, although the other queue has it.
      const allowNack = (error: Error) => expect(error.message).toBe('message nacked');
      for (; !isOver; sent += 10) await publish('amq.fanout', upTo(10).map(String)).catch(allowNack);
    })();
    await until('a message', () => watcher.keys().length > 0);
    await peer.killBroker();
    try {
      expect(await watcher.ended()).toMatchObject({ code: 69, stderr: expect.stringContaining('Copied') });
      const atEnd = sent;
      await Promise.race([publishing, until('further confirms', () => sent > atEnd + 100)]);
    } finally {
      isOver = true;
      await peer.startBroker();
    }
    await publishing;
    await queueEnds();
    await publish('amq.fanout', ['last']);
    expect(await count('orders')).toBe(sent + 1);
  });
});
