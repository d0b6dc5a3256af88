import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { localUri } from '../../../src/runs/migration/move.ts';
import { isAtLeast } from '../../../src/versions/capabilities.ts';
import type { Lab } from '../../lab/lab.ts';
import { until } from '../../lab/until.ts';
import { runsTier } from '../../runner/tiers.ts';
import { type AfterWrite, bodies, numbers, Scene } from './scene.ts';

const sweep = test.runIf(runsTier('all'));

/** Describes the tests in which a message keeps its route, or the plan names the change. They need 3.10 or later. */
export function describeRoutes(lab: () => Lab): void {
  let scene: Scene;
  beforeEach(async () => {
    scene = await new Scene(lab()).open();
  });
  afterEach(() => scene.close());

  const on = (subcommand: string, ...more: string[]) => [subcommand, '-p', scene.vhost, ...more];
  const ends = async (code: number, argv: readonly string[], afterWrite: AfterWrite = () => false) => {
    const ran = await scene.migrate(argv, { afterWrite });
    expect(ran.code, ran.output).toBe(code);
    return ran.output;
  };
  const count = (queue: string) => scene.client(async (channel) => (await channel.checkQueue(queue)).messageCount);

  test('--into refuses to lose dead letters, names subscribers, and keeps the key with --skip-federation', async () => {
    await scene.fill('dead', 0);
    await scene.fill('jobs', 0, { args: { 'x-dead-letter-exchange': 'amq.direct' } });
    await scene.client(async (channel) => {
      await channel.bindQueue('dead', 'amq.direct', 'job.new');
      await channel.bindQueue('jobs', 'amq.topic', 'job.#');
      await channel.assertQueue('ticker', { autoDelete: true });
      await channel.bindQueue('ticker', 'amq.fanout', '');
      channel.publish('amq.topic', 'job.new', Buffer.from('0'));
    });
    expect(await ends(69, on('run', '--into', scene.into))).toMatch(/dead letters of: jobs\s+Use --skip-federation/);
    expect(await ends(0, on('run', '--into', scene.into, '--skip-federation'))).toMatch(
      /ticker \(on amq.fanout\).*Done.*only when you finish.*together with their publishers/s,
    );
    expect(await scene.in('GET', 'parameters/federation-upstream/V', undefined, scene.into)).toEqual([]);
    expect(await ends(0, on('finish'))).toContain('moved 1 message ');
    await scene.client(async (channel) => {
      channel.reject(await until('the message', () => channel.get('jobs')), false);
      expect((await until('the dead letter', () => channel.get('dead'))).fields.routingKey).toBe('job.new');
    }, scene.into);
  });

  sweep('a binding with a void value blocks, also after the plan, and routes after the advised change', async () => {
    await scene.fill('orders', 0);
    const exists = { tenant: null };
    const paused = await ends(75, on('run'), async (write) => {
      if (write.includes('"state":"prepare"'))
        await scene.client((channel) => channel.bindQueue('orders', 'amq.headers', '', exists));
      return false;
    });
    await ends(76, ['abort']);
    for (const output of [paused, await ends(69, on('run')), await ends(69, on('run', '--into', scene.into))])
      expect(output).toMatch(/void value.*amq.headers → orders/);
    await scene.client(async (channel) => {
      await channel.assertExchange('tenants', 'fanout');
      await channel.bindQueue('orders', 'tenants', '');
      await channel.bindExchange('tenants', 'amq.headers', '', exists);
      await channel.unbindQueue('orders', 'amq.headers', '', exists);
    });
    await ends(0, on('run'));
    await scene.client(async (channel) =>
      channel.publish('amq.headers', '', Buffer.from('0'), { headers: { tenant: 'a' } }),
    );
    expect(bodies(await scene.drain('orders'))).toEqual(['0']);
  });

  sweep('the plan is right about priorities and about new queues', async () => {
    for (const priority of [0, 1, 8, 9]) await scene.fill('orders', 1, { properties: { priority } });
    const output = await ends(0, on('run'));
    const order = await scene.client(async (channel) => {
      const priorities = [];
      while (priorities.length < 4)
        priorities.push((await until('a message', () => channel.get('orders'))).properties.priority);
      return priorities.join('');
    });
    expect(output.includes('property priority change their order')).toBe(order !== '0189');
    const connection = await scene.connect();
    for (const [name, args] of [
      ['lazy', { 'x-queue-mode': 'lazy' }],
      ['urgent', { 'x-max-priority': 5 }],
      ['', {}],
    ] as const) {
      const channel = (await connection.createChannel()).on('error', () => {});
      const code = await channel.assertQueue(name, { arguments: args }).then(
        () => 200,
        (error) => error.code,
      );
      expect.soft(code, name).toBe(output.includes('or no name (Logstash) is refused') ? 406 : 200);
    }
    expect(output.includes('or no name (Logstash) is refused')).toBe(isAtLeast(scene.version, '3.11.17'));
  });

  sweep('a busy federated exchange neither stops a run nor loses a message', async () => {
    const queues = numbers(6).map((number) => `orders-${number}`);
    await scene.in('PUT', 'vhosts/V', {}, scene.into);
    await scene.in('PUT', `permissions/V/${scene.app}`, { configure: '.*', write: '.*', read: '.*' }, scene.into);
    for (const queue of queues) {
      await scene.fill(queue, 0);
      await scene.client((channel) => channel.bindQueue(queue, 'amq.fanout', ''));
    }
    await scene.in('PUT', 'parameters/federation-upstream/V/up', { value: { uri: localUri(scene.into) } });
    await scene.in('PUT', 'policies/V/up', {
      pattern: '^amq.fanout$',
      'apply-to': 'exchanges',
      definition: { 'federation-upstream': 'up' },
    });
    const upstream = await (await scene.connect(scene.into)).createConfirmChannel();
    const publish = (body: string) => upstream.publish('amq.fanout', '', Buffer.from(body), { persistent: true });
    await until('the link', async () => publish('hello') && (await count('orders-0')) > 0);
    let [sent, isRunning] = [0, true];
    const ended = scene.migrate(on('run', '--state-timeout', 'move-out=90')).finally(() => {
      isRunning = false;
    });
    while (isRunning) {
      publish(String(sent++));
      await Promise.all([upstream.waitForConfirms(), sleep(20)]);
    }
    const { code, output } = await ended;
    expect(code, output).toBe(0);
    for (const queue of queues) {
      const missing = new Set(numbers(sent));
      await scene.client(async (channel) => {
        await channel.consume(queue, (message) => missing.delete(String(message?.content)), { noAck: true });
        await until(`all ${sent} messages in ${queue}`, () => {
          expect([...missing]).toEqual([]);
          return true;
        });
      });
    }
  });

  sweep('messages that a retry loop passes on during the run are not reported as missing', async () => {
    await scene.fill('work', 0);
    await scene.client((channel) => channel.bindQueue('work', 'amq.fanout', ''));
    await scene.fill('retry', 50, { args: { 'x-dead-letter-exchange': 'amq.fanout' } });
    // The TTL applies to messages that arrive from now on.
    await scene.in('PUT', 'policies/V/retry', { pattern: '^retry$', priority: 1, definition: { 'message-ttl': 1 } });
    const output = await ends(0, on('run'));
    expect(output).toMatch(/Done.* with 50 messages/);
    expect(output).not.toMatch(/went missing|has gained/);
    expect(await count('work')).toBe(50);
  });

  sweep('a shovel that stops moving is started again', async () => {
    await scene.fill('orders', 20);
    let isBroken = false;
    // The connection limit keeps the first shovel out.
    const output = await ends(0, on('run'), async (write) => {
      if (/^POST .*\.out\/q\//.test(write) && !isBroken) {
        isBroken = true;
        await scene.in('PUT', 'vhost-limits/V/max-connections', { value: 0 });
      }
      if (/^DELETE .*parameters\/shovel.*\.out/.test(write))
        await scene.in('PUT', 'vhost-limits/V/max-connections', { value: -1 });
      return false;
    });
    expect(output).toContain('its shovel is started again');
    expect(bodies(await scene.drain('orders'))).toEqual(numbers(20));
  });
}
