import { afterEach, beforeEach, expect, test } from 'vitest';
import { localUri } from '../../../src/runs/migration/move.ts';
import { temporaryName } from '../../../src/runs/migration/plan/record.ts';
import { isAtLeast } from '../../../src/versions/capabilities.ts';
import type { Lab } from '../../lab/lab.ts';
import { reportToStderr } from '../../lab/report.ts';
import { until } from '../../lab/until.ts';
import { runsTier } from '../../runner/tiers.ts';
import { backlog, killEverywhere, messagesByStatus } from './kills.ts';
import { type AfterWrite, bodies, numbers, Scene } from './scene.ts';
import { Traffic } from './traffic.ts';

const sweep = test.runIf(runsTier('all'));

/** A quorum queue with this argument refuses every fetch. */
const singleConsumer = { 'x-single-active-consumer': true };

/** Describes the tests of migrate-queues for any version and number of nodes. The plugins must be enabled. */
export function describeMigration(lab: () => Lab): void {
  let scene: Scene;
  let traffic: Traffic;
  beforeEach(async () => {
    scene = await new Scene(lab()).open();
    traffic = new Traffic(scene);
  });
  afterEach(async () => {
    await traffic.stop();
    await scene.close();
  });

  const run = (...more: string[]) => ['run', '-p', scene.vhost, ...more];
  const ends = async (code: number, ...call: Parameters<Scene['migrate']>) => {
    const ran = await scene.migrate(...call);
    expect(ran.code, ran.output).toBe(code);
    return ran.output;
  };
  const killAfter = (write: RegExp, argv = run()) => ends(137, argv, { afterWrite: (seen) => write.test(seen) });
  const removeLock = () => scene.ask('DELETE', 'global-parameters/rabbitctl_lock');
  const contents = async (queue: string, vhost?: string) => bodies(await scene.drain(queue, vhost));

  test('in place under traffic, killed at both ends of every state and resumed from two machines', async () => {
    const [hasTtl, hasPriorities] = [isAtLeast(scene.version, '3.10.0'), !scene.isMirrored];
    const deadLetters = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'empty' };
    const properties = { userId: scene.app, priority: 2, expiration: '86400000', messageId: 'id' };
    await scene.fill('empty', 0);
    await scene.fill('copies', 0, { args: { ...deadLetters, 'x-message-ttl': 86_400_000, 'x-max-priority': 9 } });
    await scene.fill(backlog, 300, {
      args: { 'x-queue-mode': 'lazy', ...singleConsumer },
      properties: { ...properties, CC: ['copies'] },
    });
    await scene.client(async (channel) => {
      channel.sendToQueue('copies', Buffer.from('urgent'), { priority: 9 });
      await channel.assertExchange('brief', 'topic', { autoDelete: true });
      await channel.bindQueue('empty', 'brief', '#');
    });
    await scene.in('PUT', 'vhost-limits/V/max-connections', { value: 50 });
    await scene.in('PUT', `topic-permissions/V/${scene.app}`, { exchange: 'amq.topic', write: '^live', read: '.*' });
    await traffic.start();
    const before = await scene.surroundings();
    const drop = hasPriorities ? [] : ['--drop', hasTtl ? 'max-priority' : 'max-priority,message-ttl'];
    const points = await killEverywhere(scene, run(...drop), 300);
    for (const state of ['prepare', 'lock-out', 'move-out', 'replace', 'move-in', 'let-in', 'clean-up', 'release'])
      expect(points).toContain(`start of ${state}`);
    const { duplicates, overtaken } = await traffic.finish();
    reportToStderr(
      `  ${points.length} kills, ${traffic.confirmed.length} confirmed messages, ${duplicates} duplicates`,
    );
    expect(overtaken).toEqual([]);
    expect(await scene.types()).toEqual({ empty: 'quorum', copies: 'quorum', live: 'quorum', [backlog]: 'quorum' });
    expect(await scene.surroundings()).toEqual(before);
    const moved = await scene.drain(backlog);
    expect(bodies(moved)).toEqual(numbers(300));
    expect(moved[0]).toMatchObject({
      fields: { routingKey: backlog },
      properties: { ...properties, headers: { CC: ['copies'] } },
    });
    await scene.client(async (channel) => {
      await channel.assertQueue('empty', { arguments: { 'x-queue-type': 'quorum' } });
      channel.reject(await until('a message', () => channel.get('copies')), false);
      expect(String((await until('a dead letter', () => channel.get('empty'))).content)).toBe('urgent');
    });
    expect(await contents('copies')).toEqual(numbers(300));
    await scene.client(async (channel) =>
      channel.publish(String(moved[0]?.fields.exchange), backlog, Buffer.from('retry')),
    );
    expect(await contents(backlog)).toEqual(['retry']);
  });

  test.each(['kept', 'removed'])('abort declares a deleted queue again, with the lock %s', async (lock) => {
    await scene.fill('orders', 50, { args: singleConsumer });
    await scene.client((channel) => channel.bindQueue('orders', 'amq.topic', '#'));
    const before = [await scene.surroundings(), await scene.in('GET', 'policies/V')];
    await killAfter(/^DELETE .*\/orders\?/);
    await expect(scene.connect()).rejects.toThrow();
    if (lock === 'removed') await removeLock();
    const status = await ends(0, ['status'], { elsewhere: true });
    expect(status).toContain(`orders: deleted and not yet declared again, 50 in ${temporaryName('orders', 'holding')}`);
    expect(status).toMatch(/To abort.*migrate-queues abort/);
    const advised = lock === 'removed' ? ['abort', '--vhost', scene.vhost] : ['abort', '--take-over'];
    expect(await ends(76, advised, { elsewhere: true })).toContain('no queue was converted');
    expect([await scene.surroundings(), await scene.in('GET', 'policies/V')]).toEqual(before);
    expect([await scene.types(), await contents('orders')]).toEqual([{ orders: 'classic' }, numbers(50)]);
  });

  test('beside: clients move one by one, and finish names the last one and moves the rest', async () => {
    await scene.fill(backlog, 300);
    await traffic.start();
    if (runsTier('all')) await killEverywhere(scene, run('--into', scene.into), 300);
    else await ends(0, run('--into', scene.into));
    expect(await scene.types(scene.into)).toEqual({ live: 'quorum', [backlog]: 'quorum' });
    traffic.places.consumer = scene.into;
    const federated = traffic.confirmed.length + 120;
    if (isAtLeast(scene.version, '3.8.18'))
      await until('federated messages', () => traffic.consumed.length > federated);
    traffic.places.publisher = scene.into;
    await scene.fill('late', 3);
    // Counting this queue's messages costs each resume up to 22 s, so the sweeps cover it in the abort test below.
    if (!runsTier('all')) await scene.fill('single', 0, { args: { 'x-queue-type': 'quorum', ...singleConsumer } });
    await scene.connect();
    const named = await killAfter(/"state":"lock-out"/, ['finish', '-p', scene.vhost]);
    expect(named).toMatch(new RegExp(`still connected to .*\\s+${scene.app} `));
    if (runsTier('all')) await killEverywhere(scene, ['resume'], 300);
    else await ends(0, ['resume']);
    await traffic.finish();
    expect([await contents(backlog, scene.into), await contents('late', scene.into)]).toEqual([
      numbers(300),
      numbers(3),
    ]);
    await expect(scene.connect()).rejects.toThrow();
    expect(JSON.stringify(await scene.in('GET', 'definitions/V', undefined, scene.into))).not.toMatch(
      /rabbitctl-migrate|ha-mode/,
    );
  });

  sweep('beside: abort undoes finish, and then brings the messages back to the old virtual host', async () => {
    await scene.fill('orders', 20, { args: singleConsumer });
    await ends(0, run('--into', scene.into));
    expect(await ends(69, run())).toContain('already being migrated');
    await killAfter(/^DELETE .*parameters\/shovel/, ['finish', '-p', scene.vhost]);
    await ends(76, ['abort']);
    expect(await contents('orders')).toEqual([]);
    expect(await ends(0, ['status'])).toContain('To finish:');
    expect(await ends(0, ['abort', '-p', scene.vhost])).toContain('moved 20 messages');
    expect(await contents('orders')).toEqual(numbers(20));
  });

  sweep.each(['prepare', 'lock-out', 'move-out', 'replace', 'move-in', 'let-in', 'clean-up', 'release'])(
    'abort in %s',
    async (state) => {
      await scene.fill('orders', 20);
      const before = await scene.surroundings();
      await killAfter(new RegExp(`"state":"${state}"`));
      await ends(76, ['abort']);
      expect([await scene.surroundings(), await contents('orders')]).toEqual([before, numbers(20)]);
    },
  );

  sweep('deletes nothing if the counts differ, until the user accepts that', async () => {
    await scene.fill('orders', 5);
    await scene.fill('orders', 3, { properties: { expiration: 1 } });
    expect(await ends(75, run())).toMatch(/orders \(8 before the move, 5 after it\)[\s\S]*clients may use/);
    expect((await scene.types()).orders).toBe('classic');
    await scene.fill('orders', 0);
    expect(await ends(0, ['resume', '--allow-message-loss'])).toContain('3 messages expired');
    expect(await contents('orders')).toEqual(numbers(5));
  });

  sweep('keeps dead letters: from a holding queue, and from another queue while their target is missing', async () => {
    await scene.fill('orders', 0, {
      args: { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'orders-dead' },
    });
    await scene.fill('orders-dead', 0);
    await scene.fill('other', 2, { args: { 'x-dead-letter-exchange': 'amq.fanout' } });
    await scene.client((channel) => channel.bindQueue('orders-dead', 'amq.fanout', ''));
    await killAfter(/"state":"replace"/, run('--pattern', '^orders'));
    const expiring = { routing_key: temporaryName('orders', 'holding'), properties: { expiration: '1' } };
    await scene.in('POST', 'exchanges/V/amq.default/publish', {
      ...expiring,
      payload: 'expired',
      payload_encoding: 'string',
    });
    await killAfter(/^DELETE .*\/orders-dead\?/, ['resume']);
    await scene.in('PUT', 'policies/V/none', { pattern: '^other$', priority: 1, definition: { 'max-length': 0 } });
    await until('the dead letters', async () => (await messagesByStatus(scene, 'orders-dead')) === 2);
    await ends(0, ['resume']);
    expect(await contents('orders-dead')).toEqual(['0', '1', 'expired']);
  });

  sweep(
    'pauses a shovel without a user, under an operator policy, and goes on after its lock was removed',
    async () => {
      await scene.fill('orders', 9);
      await scene.fill('inbox', 0);
      await scene.in('PUT', 'operator-policies/V/short', {
        pattern: '^r',
        'apply-to': 'queues',
        definition: { 'max-length': 1 },
      });
      const uri = localUri(scene.vhost);
      await scene.in('PUT', 'parameters/shovel/V/theirs', {
        value: { 'src-uri': uri, 'src-queue': 'inbox', 'dest-uri': [uri], 'dest-queue': 'orders' },
      });
      const before = await scene.surroundings();
      expect(await killAfter(/"state":"move-in"/)).toMatch(/shovel theirs .* is paused/);
      await removeLock();
      await ends(137, ['resume'], { elsewhere: true, afterWrite: (write) => write.includes('"state":"let-in"') });
      await removeLock();
      expect(await ends(0, ['status'])).toContain('has lost the lock');
      await ends(0, run(), { elsewhere: true });
      expect([await scene.surroundings(), await contents('orders')]).toEqual([before, numbers(9)]);
      await scene.client(async (channel) => {
        channel.sendToQueue('inbox', Buffer.from('again'));
        await until('the shovel to work', () => channel.get('orders'));
      });
    },
  );

  sweep('loses nothing if the new queue vanishes under its shovel', async () => {
    await scene.fill('orders', 20);
    const afterWrite: AfterWrite = async (write) => {
      if (/^POST .*\.rabbitctl\/q\/orders/.test(write)) await scene.in('DELETE', 'queues/V/orders');
      return false;
    };
    await ends(75, run(), { afterWrite });
    await ends(76, ['abort']);
    expect(await contents('orders')).toEqual(numbers(20));
  });

  test.each(runsTier('all') ? ['run', 'resume', 'abort'] : ['run'])(
    '%s keeps the messages of queues with x-expires',
    async (end) => {
      const delay = (ms: number, exchange: string) => ({
        'x-message-ttl': ms,
        'x-expires': ms + 4000,
        'x-dead-letter-exchange': exchange,
        'x-dead-letter-routing-key': 'work',
      });
      await scene.fill('work', 0);
      await scene.client((channel) => channel.bindQueue('work', 'amq.direct', 'work'));
      await scene.fill('rare', 1, { args: delay(600_000, 'amq.direct') });
      await scene.fill('planned', 2, { args: delay(600_000, '') });
      const afterWrite: AfterWrite = async (write) => {
        // These appear after the plan.
        if (write.includes('"state":"lock-out"') && !('reply' in (await scene.types()))) {
          await scene.fill('late', 20, { args: delay(6000, '') });
          await scene.fill('reply', 3, { args: { 'x-expires': 10_000 } });
          await scene.client((channel) => channel.bindQueue('reply', 'amq.direct', 'reply'));
        }
        return end !== 'run' && /^DELETE .*\/work\?/.test(write);
      };
      // These nodes lack the relaxed check, which a virtual host with delay queues needs.
      const output = await ends(end === 'run' ? 0 : 137, run('--allow-refused-clients'), { afterWrite });
      expect(output).toMatch(/holding queues and back too[^:]*:\s+planned\n/);
      if (end !== 'run') {
        await until('the leases to run out', async () => !/late|reply/.test(Object.keys(await scene.types()).join()));
        await ends(end === 'abort' ? 76 : 0, [end]);
      }
      await scene.client(async (channel) => channel.publish('amq.direct', 'reply', Buffer.from('3')));
      expect(await contents('reply')).toEqual(numbers(4));
      expect(await scene.types()).toMatchObject({ rare: 'classic', planned: 'classic', reply: 'classic' });
      await scene.client((channel) =>
        until('the delayed messages', async () => (await channel.checkQueue('work')).messageCount >= 20),
      );
      expect([await contents('work'), await contents('planned')]).toEqual([numbers(20), numbers(2)]);
      // It was never moved, so its delay is exact.
      expect(await scene.drain('rare')).toMatchObject([{ fields: { exchange: '' } }]);
    },
  );

  sweep('converts a consumed queue with x-expires, and sets the default although its lease ends', async ({ skip }) => {
    skip(!isAtLeast(scene.version, '3.12.0'));
    const channel = await (await scene.connect()).createChannel();
    await scene.fill('reply', 5, { args: { 'x-expires': 60_000 } });
    await channel.consume('reply', () => {});
    await until('the consumer to be listed', async () => (await scene.in<unknown[]>('GET', 'consumers/V')).length > 0);
    await killAfter(/"state":"move-in"/, run('--default-queue-type', `${scene.vhost}=quorum`));
    await until('the lease to run out', async () => !('reply' in (await scene.types())), { seconds: 120 });
    // The queue needs its consumer back before the lease ends again.
    let messages: Promise<readonly string[]> | undefined;
    const afterWrite: AfterWrite = (write) => {
      if (write.includes('"state":"clean-up"')) messages ??= contents('reply');
      return false;
    };
    await ends(0, ['resume'], { afterWrite });
    expect(await messages).toEqual(numbers(5));
    await scene.fill('later', 0);
    expect(await scene.types()).toMatchObject({ later: 'quorum' });
  });

  sweep('keeps dead letters that have no target, and never loses the exchange', async ({ skip }) => {
    skip(!isAtLeast(scene.version, '3.12.0'));
    const policy = (name: string, target: string, priority: number, definition: object) =>
      scene.in('PUT', `policies/V/${name}`, { pattern: '^orders', 'apply-to': target, priority, definition });
    await policy('dead', 'classic_queues', 5, { 'dead-letter-exchange': 'amq.fanout' });
    await policy('own', 'quorum_queues', 9, { 'delivery-limit': 50 });
    await scene.fill('orders', 0);
    expect(await ends(69, run())).toMatch(/✗ conversion: .*dead-letter-exchange/s);
    await scene.in('DELETE', 'policies/V/own');
    expect(await ends(0, run('--dead-letter-strategy', 'at-least-once'))).toMatch(/leads\s+to\s+no\s+queue/);
    await scene.fill('orders', 3, { args: { 'x-queue-type': 'quorum' }, properties: { expiration: 1 } });
    const waiting = async () => (await scene.in<{ messages_dlx?: number }>('GET', 'queues/V/orders')).messages_dlx;
    await until('the queue to keep its dead letters', async () => (await waiting()) === 3);
  });

  sweep('moves 100,000 messages in order, with progress', async () => {
    await scene.fill(backlog, 100_000);
    await traffic.start();
    const output = await ends(0, run());
    expect(output).toMatch(/\d+ of 100\d{3} messages moved, about .* left[\s\S]*The downtime was .*predicted/);
    expect(await traffic.finish()).toMatchObject({ overtaken: [] });
    expect(await contents(backlog)).toEqual(numbers(100_000));
  });
}
