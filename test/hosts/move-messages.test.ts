import { connect as connectSocket } from 'node:net';
import type { Options } from 'amqplib';
import { afterEach, describe, expect, test } from 'vitest';
import { AmqpSession } from '../../src/amqp/session.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { withPeer } from './cluster-of-two.ts';
import { bodyOf, moveScene, range, vhost } from './move-scene.ts';

const typed = (type: string, value: unknown) => ({ '!': type, value });
const headers = {
  ...{ int8: typed('int8', -8), uint8: typed('uint8', 200), int16: typed('int16', -16), uint16: typed('uint16', 16) },
  ...{ int32: typed('int32', -32), uint32: typed('uint32', 32), int64: typed('int64', 2n ** 63n - 1n) },
  ...{ float: typed('float', 1.5), double: typed('double', 2), decimal: typed('decimal', { places: 2, digits: 1230 }) },
  ...{ time: typed('timestamp', 1_700_000_000), bytes: Buffer.from([255, 0]), text: 'Köln', yes: true, nothing: null },
  ...{ list: [typed('int16', 1), 'two'], table: { inner: typed('float', 0.25) } },
};
/** A quorum queue of 4.3 gives other messages the priority 4, so this one keeps its place. */
const properties: Options.Publish = {
  ...{ contentType: 'application/x-raw', contentEncoding: 'none', priority: 4, correlationId: 'c', replyTo: 'r' },
  ...{ timestamp: 1_700_000_001, type: 't', appId: 'app', headers },
};
const deadLettersTo = (queue: string) => ({ 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': queue });
/** 3.13 parses a published x-death, and drops an entry that lacks a field. */
const death = { reason: 'rejected', count: typed('int64', 1), time: typed('timestamp', 1), exchange: '' };
const diedIn = (queue: string) => ({ headers: { 'x-death': [{ ...death, queue, 'routing-keys': ['k'] }] } });

for (const suite of runsTier('all') ? ['3.13', 'trixie', '4.2', 'forky'] : ['trixie'])
  withLab(suite, 'move-messages', (lab) => {
    // The sweeps crash the only node.
    if (!runsTier('all')) withPeer(lab);
    const scene = moveScene(lab);
    const { bench, declare, fill, run, count, awaitCount, ids } = scene;
    afterEach(async () => {
      const left = await scene.leftovers();
      if (left.includes('rabbitctl_lock') || left.includes('rabbitctl_paused_moves')) await run('abort --yes', 76);
      expect(left).toEqual([]);
    });

    /** amqplib forgets the types of headers, so this reads the head of a queue with the session of rabbitctl. */
    const peekTyped = async (queue: string) => {
      const socket = connectSocket(5672, bench.host.address);
      const session = await AmqpSession.open(socket, 'lab', lab(), { vhost, name: 'test', warn: () => {} });
      const message = await session.get(queue);
      await session.close();
      const own = (table: object = {}) => Object.entries(table).filter(([name]) => !name.startsWith('x-'));
      const { headers: values, ...rest } = message?.properties ?? {};
      const [table, types] = [values, message?.headerTypes].map((one) => Object.fromEntries(own(one)));
      return { ...rest, table, types, routingKey: message?.routingKey, body: message?.body };
    };
    const rejectAll = async (queue: string) => {
      const channel = await scene.newChannel();
      await channel.consume(queue, (message) => message && channel.reject(message, false));
      return () => channel.close();
    };

    test('moves a part and then the rest between classic and quorum queues, unchanged and in order', async () => {
      await Promise.all([declare('a', 'classic'), declare('b', 'quorum'), declare('c', 'classic')]);
      await fill('a', range(1500), { ...properties, userId: lab().username });
      const original = await peekTyped('a');
      expect(original.types).toMatchObject({ int8: 'int8', int64: 'int64', table: { inner: 'float' } });
      expect(await run('a --to bb --yes', 69)).toContain('has no queue bb');
      await run('a --to b', 64);
      expect(await run('a --to b --limit 1200 --yes')).toContain('1200 messages moved from a to b');
      expect([await count('a'), await count('b')]).toEqual([300, 1200]);
      const { stdout } = await bench.operator.run(...`move-messages a --to b -p ${vhost} -o json --yes`.split(' '));
      expect(JSON.parse(stdout)).toMatchObject({ outcome: 'done', moved: { messages: 300, exact: true } });
      expect(await run('b --to c --limit 1500 --yes')).toContain('c: 0 before, 1500 now');
      expect(await peekTyped('c')).toEqual(original);
      await awaitCount('c', 1500);
      const arrived = await scene.take('c');
      expect(arrived.map(({ content }) => content)).toEqual(range(1500).map(bodyOf));
      expect([await count('a'), await count('b')]).toEqual([0, 0]);
      await scene.retry(arrived.slice(0, 1));
      expect(await ids('c')).toEqual([0]);
    });

    test('returns dead letters to their latest origins, and leaves the others in order', async () => {
      await Promise.all([
        ...[declare('dead', 'classic'), declare('copy', 'classic'), declare('paid', 'quorum', deadLettersTo('dead'))],
        ...[declare('mail', 'classic', deadLettersTo('dead')), declare('delay', 'classic', deadLettersTo('paid'))],
      ]);
      await fill('dead', [100]);
      await fill('paid', [0], properties);
      const original = await peekTyped('paid');
      const stops = [await rejectAll('paid')];
      await awaitCount('dead', 2);
      await fill('delay', [1], { expiration: '0' });
      await awaitCount('dead', 3);
      await fill('mail', [2, 3], { expiration: '0' });
      await awaitCount('dead', 5);
      stops.push(await rejectAll('mail'));
      await fill('mail', [4], { CC: 'copy' });
      await awaitCount('dead', 6);
      await fill('dead', [101], diedIn('gone'));
      for (const stop of stops) await stop();
      const copies = await count('copy');

      const plan = await bench.operator.run(...`move-messages plan dead --to-origin -p ${vhost} -o json`.split(' '));
      expect(JSON.parse(plan.stdout).move).toMatchObject({
        targets: [
          { queue: 'mail', reason: 'expired', messages: 2 },
          { queue: 'mail', reason: 'rejected', messages: 1 },
          { queue: 'paid', reason: 'rejected', messages: 2 },
        ],
        staying: [{ messages: 1 }, { cause: 'queue gone does not exist', messages: 1 }],
      });
      expect(await run('dead --to-origin --limit 3 --yes')).toContain('3 messages moved from dead to 2 queues');
      expect(await run('dead --to-origin --yes')).toContain('2 messages moved');
      await run('dead --to-origin --yes --detailed-exit-codes', 2);
      expect(await peekTyped('paid')).toEqual(original);
      await awaitCount('paid', 2);
      await scene.retry(await scene.take('mail'));
      expect([await ids('paid'), await ids('mail'), await ids('dead')]).toEqual([
        [0, 1],
        [2, 3, 4],
        [100, 101],
      ]);
      expect(await count('copy')).toBe(copies);
    });

    test('a loaded message can be retried', async () => {
      await declare('loaded', 'classic');
      const lines = ['loaded', 'other'].map((key) => `'{"version":1,"routing_key":"${key}","payload":""}'`).join(' ');
      const loaded = await bench.operator.shell(`printf '%s\\n' ${lines} | "$@" load-messages -p ${vhost} --to loaded`);
      expect(loaded).toMatchObject({ code: 0, stderr: '' });
      await scene.retry(await scene.take('loaded'));
      expect((await scene.take('loaded')).map(({ fields }) => fields.exchange)).toEqual(['', 'loaded.rabbitctl']);
    });

    test.runIf(runsTier('all'))('never reads a quorum queue in a way that uses up its delivery limit', async () => {
      const version = await bench.host.awaitBroker();
      const countsNacks = /^4\.[012]\./.test(version);
      const limit = countsNacks || version.startsWith('3.') ? {} : { 'x-delivery-limit': 3 };
      await Promise.all([declare('parked', 'quorum', limit), declare('home', 'classic')]);
      await fill('parked', [0, 1]);
      await fill('parked', range(2100, 2), diedIn('home'));
      if (countsNacks) {
        const advice = /Raise the limit: rabbitctl (.*)/.exec(await run('plan parked --to-origin', 69))?.[1];
        expect(await bench.operator.shell(`"$@" ${advice}`)).toMatchObject({ code: 0 });
      }
      for (const _ of range(4)) await run('plan parked --to-origin --limit 1');
      expect(await run('parked --to-origin --yes')).toContain('2100 messages moved');
      expect(await ids('parked')).toEqual([0, 1]);
      expect(await ids('home')).toEqual(range(2100, 2));
    });

    describe.runIf(runsTier('all')).each(['--to', '--to-origin'])('%s', (way) => {
      let scenes = 0;
      /** Fills a new source, and returns the command line that moves it to a new target. */
      const prepare = async (messages: number, types: string, targetArguments: (source: string) => object) => {
        const [source, target] = [`source${way}-${++scenes}`, `target${way}-${scenes}`];
        const [sourceType = '', targetType = ''] = types.split(' ');
        await declare(source, way === '--to' ? sourceType : 'classic');
        await declare(target, targetType, { ...targetArguments(source) });
        await fill(source, range(messages), diedIn(target));
        return { source, target, line: `${source} ${way === '--to' ? `--to ${target}` : way} --yes` };
      };
      const distinct = (found: readonly number[], below: number) => new Set(found.filter((id) => id < below)).size;

      test('stops at the initial count while a consumer rejects the messages again', async () => {
        const { source, target, line } = await prepare(1200, 'classic classic', deadLettersTo);
        const stop = await rejectAll(target);
        expect(await run(line)).toMatch(/1200 messages moved/);
        await awaitCount(source, 1200);
        await stop();
        const deaths = (await scene.take(source)).map(({ properties }) => properties.headers?.['x-death']?.[0]?.queue);
        expect(deaths).toEqual(range(1200).map(() => target));
      });

      test.each([
        ['drop-head', 'classic'],
        ['reject-publish', 'classic'],
        ['reject-publish', 'quorum'],
      ])('refuses a small target with %s, and pauses at a %s one that fills', async (overflow, type) => {
        const limited = () => ({ 'x-max-length': 3500, 'x-overflow': overflow });
        const { source, target, line } = await prepare(3501, `${type} ${type}`, limited);
        expect(await run(line, 69)).toContain('has room for 3500 of 3501 messages');
        const timeout = type === 'quorum' ? 15 : 4;
        const { proceed } = await scene.suspendWhileMoving(
          `${line} --limit 3500 --state-timeout move=${timeout}`,
          target,
        );
        // A quorum queue gets so many that it refuses a batch before it has published its count.
        await fill(target, range(type === 'quorum' ? 2000 : 1200, 10_000));
        expect(await proceed()).toEqual({ code: 75, output: expect.stringMatching(/is full|did not take/) });
        const early = await ids(target);
        await run('resume --state-timeout move=60');
        const left = await ids(source);
        // On 3.13, a quorum queue puts refused messages at its end, so one of them may be left.
        if (suite !== '3.13' || type !== 'quorum') expect(left).toEqual([3500]);
        expect([left.length, distinct([...early, ...(await ids(target)), ...left], 3501)]).toEqual([1, 3501]);
      });

      test('loses nothing in kill -9 and a disk alarm', async () => {
        const { source, target, line } = await prepare(7000, 'quorum classic', () => ({}));
        await (await scene.suspendWhileMoving(`${line} --limit 7000`, target)).kill();
        expect(await run('status')).toContain('of 7000 messages moved from');
        await until(
          'the end of the batch',
          async () => !(await scene.leftovers()).some((name) => way === '--to' && /\.1$/.test(name)),
        );

        const beforeAlarm = await scene.suspendWhileMoving('resume --state-timeout move=6', target);
        await bench.host.ctl('set_disk_free_limit', '100000GB');
        const paused = await beforeAlarm.proceed();
        await bench.host.ctl('set_disk_free_limit', '50MB');
        expect(paused).toEqual({ code: 75, output: expect.stringMatching(/has an alarm \(disk/) });

        await run('resume --state-timeout move=60');
        expect(distinct([...(await ids(source)), ...(await ids(target))], 7000)).toBe(7000);
      });
    });
  });
