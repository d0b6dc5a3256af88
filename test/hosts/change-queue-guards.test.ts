import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import type { Queue } from '../../src/api/queues.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { type AfterWrite, bodies, enablePlugins, numbers, Scene } from './migration/scene.ts';
import { Operator } from './operator.ts';

for (const [suite, prefix] of Object.entries({ '3.13': 'guardold', forky: 'guardnew' }))
  withOwnLab({ suite, hosts: 1, prefix }, 'the guards of change-queue', (lab) => {
    let scene: Scene;
    beforeAll(async () => {
      await enablePlugins(lab());
    });
    beforeEach(async () => {
      scene = await new Scene(lab()).open();
      scene.command = 'change-queue';
    });
    afterEach(() => scene.close());

    const ends = async (code: number, line: string, afterWrite?: AfterWrite) => {
      const ran = await scene.migrate([...line.split(' '), '-p', scene.vhost], { afterWrite });
      expect(ran.code, ran.output).toBe(code);
      return ran.output;
    };
    const startOf = (state: string) => (write: string) => write.includes(`"state":"${state}"`);
    const expiryOf = (queue: string) => until(`${queue} to expire`, async () => !(queue in (await scene.types())));
    const bind = (queue: string) => scene.client((channel) => channel.bindQueue(queue, 'amq.direct', 'key'));
    const publish = () => scene.client(async (channel) => channel.publish('amq.direct', 'key', Buffer.from('routed')));
    /** The consumer acknowledges nothing. */
    const consume = async (queue: string) => {
      await (await (await scene.connect()).createChannel()).consume(queue, () => {});
      await until('the statistics', async () => (await scene.in<unknown[]>('GET', 'consumers/V')).length > 0);
    };

    test('an abort before the first count brings back an expired queue with its binding', async () => {
      await scene.fill('jobs', 0, { args: { 'x-expires': 10_000 } });
      await bind('jobs');
      await consume('jobs');
      await ends(137, 'jobs --set x-max-length=100', startOf('move-out'));
      await expiryOf('jobs');
      await ends(76, 'abort');
      await publish();
      expect(bodies(await scene.drain('jobs'))).toEqual(['routed']);
      await scene.fill('jobs', 0, { args: { 'x-expires': 10_000 } });
    });

    test('a new quorum queue that expires during a pause gets its messages and its binding', async () => {
      await scene.fill('jobs', 20, { args: { 'x-expires': 30_000 } });
      await bind('jobs');
      await ends(137, 'jobs --queue-type quorum', startOf('let-in'));
      await expiryOf('jobs');
      await ends(0, 'resume');
      await publish();
      expect(bodies(await scene.drain('jobs'))).toEqual([...numbers(20), 'routed']);
      expect(await scene.types()).toEqual({ jobs: 'quorum' });
    });

    test('a quorum queue has a full lease after a pause', async () => {
      await scene.fill('jobs', 20, { args: { 'x-expires': 55_000 } });
      await ends(137, 'jobs --queue-type quorum', startOf('let-in'));
      // Without a renewal, `jobs` expires before `younger`.
      for (const [name, lease] of Object.entries({ younger: 60_000, pause: 25_000 }))
        await scene.in('PUT', `queues/V/${name}`, { durable: true, arguments: { 'x-expires': lease } });
      await expiryOf('pause');
      await ends(0, 'resume');
      await expiryOf('younger');
      expect(bodies(await scene.drain('jobs'))).toEqual(numbers(20));
    });

    test('a backlog that arrives after the plan does not meet a short TTL', async () => {
      await scene.fill('jobs', 0);
      await ends(137, 'jobs --set x-message-ttl=1', startOf('prepare'));
      await scene.fill('jobs', 20);
      expect(await ends(75, 'resume')).toContain('now has 20 messages, which would expire after 1 ms');
      await ends(76, 'abort');
      expect(bodies(await scene.drain('jobs'))).toEqual(numbers(20));
    });

    test('a consumer of a queue with the delivery limit 0 blocks', async () => {
      await scene.fill('jobs', 20, { args: { 'x-queue-type': 'quorum', 'x-delivery-limit': 0 } });
      await consume('jobs');
      expect(await ends(69, 'jobs --set x-max-length=100')).toContain('the delivery limit is below 3');
      const read = () => scene.in<Queue>('GET', 'queues/V/jobs');
      await until('the consumer to have its messages', async () => (await read()).messages_unacknowledged === 20);
    });

    test.for(['classic', 'quorum'])(
      'messages that expire in a %s queue do not pause the run',
      async (type, { onTestFinished }) => {
        const operator = new Operator(lab(), { hosts: [scene.host] });
        onTestFinished(() => operator.leave());
        const args = { 'x-queue-type': type };
        await scene.fill('jobs', 5, { args });
        await scene.fill('jobs', 3, { args, properties: { expiration: 1 } });
        const ran = await operator.run('change-queue', 'jobs', '-p', scene.vhost, '--set', 'x-max-length=100', '--yes');
        expect([ran.code, ran.stdout + ran.stderr]).toEqual([0, expect.stringContaining('3 messages expired')]);
        expect(bodies(await scene.drain('jobs'))).toEqual(numbers(5));
      },
    );

    test.each(['classic', 'quorum'])('a %s queue changes while retries keep arriving', async (type) => {
      await scene.fill('jobs', 0, { args: { 'x-queue-type': type } });
      await bind('jobs');
      const before = await scene.surroundings();
      await scene.fill('retry', 0, {
        args: { 'x-dead-letter-exchange': 'amq.direct', 'x-dead-letter-routing-key': 'key' },
      });
      await scene.client(async (channel) => {
        for (const body of numbers(3000))
          channel.sendToQueue('retry', Buffer.from(body), { expiration: Number(body) * 200 });
      });
      await ends(0, 'jobs --set x-max-length=9000');
      const waiting = bodies(await scene.drain('retry'));
      expect(new Set([...waiting, ...bodies(await scene.drain('jobs'))])).toEqual(new Set(numbers(3000)));
      expect(await scene.surroundings()).toEqual(expect.arrayContaining([...before]));
    });

    test('a pending dead letter blocks', async () => {
      const args = {
        'x-queue-type': 'quorum',
        'x-dead-letter-exchange': 'misspelt',
        'x-dead-letter-strategy': 'at-least-once',
        'x-overflow': 'reject-publish',
      };
      await scene.fill('jobs', 1, { args, properties: { expiration: 1 } });
      await until('the statistics', async () => (await scene.in<Queue>('GET', 'queues/V/jobs')).messages_dlx === 1);
      expect(await ends(69, 'jobs --set x-dead-letter-exchange=amq.fanout')).toContain('dead letters wait');
    });

    test('the plan names the other queues that lose messages without their consumers', async () => {
      await scene.fill('jobs', 0);
      await scene.fill('once', 0, { args: { 'x-queue-type': 'quorum', 'x-delivery-limit': 0 } });
      await scene.fill('brief', 0, { args: { 'x-message-ttl': 15_000 } });
      for (const queue of ['once', 'brief']) await consume(queue);
      await until('both consumers', async () => (await scene.in<unknown[]>('GET', 'consumers/V')).length === 2);
      const plan = await ends(0, 'plan jobs --set x-max-length=100');
      expect(plan).toMatch(/delivery limit 0[^:]*:\s+once\n[\s\S]*short message TTL[^:]*:\s+brief\n/);
    });

    test('a change beside 2,000 queues survives a restart', async () => {
      await scene.in('DELETE', 'policies/V/all');
      const queues = numbers(2000).map((name) => ({ name, durable: true, auto_delete: false, arguments: {} }));
      await scene.in('POST', 'definitions/V', { queues });
      await scene.fill('jobs', 20);
      await bind('jobs');
      await ends(0, 'jobs --queue-type quorum --set x-max-length=100');
      await scene.host.stopBroker();
      await scene.host.startBroker();
      await scene.fill('jobs', 0, { args: { 'x-queue-type': 'quorum', 'x-max-length': 100 } });
      await publish();
      expect(bodies(await scene.drain('jobs'))).toEqual([...numbers(20), 'routed']);
      expect(Object.keys(await scene.types())).toHaveLength(2001);
    });
  });
