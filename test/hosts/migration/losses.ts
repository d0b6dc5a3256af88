import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { localUri } from '../../../src/runs/migration/move.ts';
import { temporaryName } from '../../../src/runs/migration/plan/record.ts';
import { isAtLeast } from '../../../src/versions/capabilities.ts';
import type { Lab } from '../../lab/lab.ts';
import { until } from '../../lab/until.ts';
import { runsTier } from '../../runner/tiers.ts';
import { type AfterWrite, bodies, numbers, Scene } from './scene.ts';

/** Describes the sweeps in which a queue would drop messages, or has lost some. The plugins must be enabled. */
export function describeLosses(lab: () => Lab): void {
  describe.runIf(runsTier('all'))('losses', () => {
    let scene: Scene;
    beforeEach(async () => {
      scene = await new Scene(lab()).open();
    });
    afterEach(() => scene.close());

    const holding = temporaryName('orders', 'holding');
    const on = (subcommand: string, ...more: string[]) => [subcommand, '-p', scene.vhost, ...more];
    const ends = async (code: number, argv: readonly string[], afterWrite: AfterWrite = () => false) => {
      const ran = await scene.migrate(argv, { afterWrite });
      expect(ran.code, ran.output).toBe(code);
      return ran.output;
    };
    const limit = (definition: object) =>
      scene.in('PUT', 'policies/V/short', { pattern: '^orders$', priority: 9, definition });
    const contents = async (vhost?: string) => bodies(await scene.drain('orders', vhost));
    const takeOne = (queue: string) =>
      scene.in('POST', `queues/V/${queue}/get`, { count: 1, ackmode: 'ack_requeue_false', encoding: 'auto' });

    test('a repeated abort keeps messages out of a refilled queue', async () => {
      await scene.fill('orders', 20);
      await ends(137, on('run'), (write) => write.includes('"state":"replace"'));
      await limit({ 'max-length': 5 });
      expect((await scene.migrate(['abort'])).output).toContain('messages stay in holding queues');
      await limit({ 'max-length': 25 });
      await scene.fill('orders', 10);
      expect((await scene.migrate(['abort'])).output).toContain('messages stay in holding queues');
      expect(await ends(0, ['status'])).toContain(`orders: 10 in the classic queue, 20 in ${holding}`);
      expect(await contents()).toEqual(numbers(10));
      await ends(76, ['abort']);
      expect(await contents()).toEqual(numbers(20));
    });

    test.each(['resume', 'abort'])('a refusing target does not use up a delivery limit, then %s', async (next) => {
      await scene.fill('orders', 0);
      await ends(0, on('run', '--into', scene.into));
      const definition = { 'max-length': 100, ...(!isAtLeast(scene.version, '4.0.0') && { 'delivery-limit': 2 }) };
      await scene.in('PUT', 'operator-policies/V/few', { pattern: '.', 'apply-to': 'queues', definition }, scene.into);
      await scene.client(async (channel) => {
        for (const body of numbers(20)) channel.sendToQueue('orders', Buffer.from(body), { persistent: true });
      }, scene.into);
      const output = await ends(75, on('abort', '--state-timeout', 'move-out=15'), async (write) => {
        if (/^POST .*\/q\/orders /.test(write)) await limit({ 'max-length': 0, overflow: 'reject-publish' });
        return false;
      });
      expect(output).toContain(`messages do not leave ${holding}`);
      expect(await ends(0, ['status'])).toMatch(new RegExp(`orders: .*20 in ${holding}`));
      await scene.in('DELETE', 'policies/V/short');
      await ends(next === 'resume' ? 0 : 76, [next]);
      expect(new Set(await contents(next === 'resume' ? scene.vhost : scene.into))).toEqual(new Set(numbers(20)));
      expect(await scene.types(scene.into)).toEqual({ orders: 'quorum' });
    });

    test('a shortfall pauses the run before replace and after move-in', async () => {
      await scene.fill('orders', 5);
      await ends(137, on('run'), (write) => write.includes('"state":"replace"'));
      await takeOne(holding);
      expect(await ends(75, ['resume'])).toContain('orders (5 before the move, 4 after it)');
      expect((await scene.types()).orders).toBe('classic');
      const message = { routing_key: 'orders', properties: {}, payload: '0', payload_encoding: 'string' };
      await scene.in('POST', 'exchanges/V/amq.default/publish', message);
      await ends(137, ['resume'], (write) => write.includes('"state":"move-in"'));
      await takeOne(holding);
      expect(await ends(75, ['resume'])).toContain(
        'fewer messages arrived in the new queues than were in the holding queues',
      );
      expect(Object.keys(await scene.types())).toContain(holding);
      await scene.connect();
      expect(await ends(0, ['resume', '--accept'])).toContain('2 messages expired or went missing');
    });

    test('finish pauses on a shortfall, and explains the skipped comparison once a client connects', async () => {
      await scene.fill('orders', 5);
      await scene.fill('orders', 3, { properties: { expiration: 1 } });
      await ends(0, on('run', '--into', scene.into));
      expect(await ends(75, on('finish'))).toContain('orders (8 before the move, 5 after it)');
      await scene.connect(scene.into);
      expect(await ends(0, ['resume'])).toMatch(/Counts were not compared.*had confirmed it/s);
    });

    test('--accept lets only the named queue drop its excess', async () => {
      for (const name of ['jobs', 'orders']) await scene.fill(name, 20);
      await ends(0, on('run', '--into', scene.into, '--skip-federation'));
      const limitBoth = (pattern: string) =>
        scene.in('PUT', 'policies/V/short', { pattern, priority: 9, definition: { 'max-length': 5 } }, scene.into);
      await ends(137, on('finish'), (write) => write.includes('"state":"move-out"'));
      await limitBoth('^(jobs|orders)$');
      const first = /queue (\w+) would hold 20 messages.*resume --accept/s.exec(await ends(75, ['resume']))?.[1];
      const second = first === 'jobs' ? 'orders' : 'jobs';
      expect(await ends(75, ['resume', '--accept'])).toContain(`queue ${second} would hold 20 messages`);
      await limitBoth(`^${first}$`);
      expect(await ends(75, ['resume'])).toContain(`counted: ${first} (20 before the move, 5 after it)\n`);
      await ends(0, ['resume', '--accept']);
      expect(bodies(await scene.drain(second, scene.into))).toEqual(numbers(20));
      expect(await scene.drain(first ?? '', scene.into)).toHaveLength(5);
    });

    // A quorum queue takes more than its limit before it refuses, so the run can pause in the move or in the clean-up.
    test.each([
      ['run', 300],
      ['run', 3000],
      ['finish', 300],
    ])('a target that overflows in %s with %i messages drops none', async (subcommand, count) => {
      const vhost = subcommand === 'run' ? scene.vhost : scene.into;
      const limitBytes = (bytes: number) =>
        scene.in(
          'PUT',
          'policies/V/short',
          { pattern: '^orders$', priority: 9, definition: { 'max-length-bytes': bytes } },
          vhost,
        );
      await scene.fill('orders', count, { size: 100 });
      let isFilled = false;
      if (subcommand === 'run') await ends(137, on('run'), (write) => write.includes('"state":"move-in"'));
      else {
        await ends(0, on('run', '--into', scene.into, '--skip-federation'));
        await scene.connect(vhost);
      }
      await limitBytes(subcommand === 'run' ? 29_950 : 31_000);
      const argv = [
        ...(subcommand === 'run' ? ['resume'] : on('finish')),
        '--state-timeout',
        'move-in=20,move-out=20,clean-up=20',
      ];
      const paused = await ends(75, argv, async (write) => {
        if (subcommand === 'finish' && !isFilled && /^POST .*\/q\/orders /.test(write)) {
          isFilled = true;
          await scene.client(async (channel) => channel.sendToQueue('orders', Buffer.from('0'.padEnd(1050))), vhost);
        }
        return false;
      });
      expect(paused).toMatch(/could still drop.* bytes, and its limit|messages do not leave/);
      await limitBytes(10_000_000);
      expect(await ends(0, ['resume'])).toMatch(new RegExp(`Done.* (with|which had) ${count} messages`));
      expect(new Set((await contents(vhost)).map((body) => body.trim()))).toEqual(new Set(numbers(count)));
      expect(JSON.stringify(await scene.in('GET', 'policies/V', undefined, vhost))).not.toContain('reject-publish');
    });

    test('a full dead letter queue pauses let-in until its limit is raised', async () => {
      await scene.fill('orders', 5);
      await scene.fill('jobs', 0, { args: { 'x-dead-letter-exchange': 'amq.fanout' } });
      await scene.client((channel) => channel.bindQueue('orders', 'amq.fanout', ''));
      await limit({ 'max-length': 5 });
      await ends(137, on('run'), (write) => write.includes('"state":"let-in"'));
      // A quorum queue refuses only once it is above its limit.
      for (const [queue, payload] of [
        ['orders', '5'],
        [temporaryName('jobs', 'expired'), '6'],
      ]) {
        const message = { routing_key: queue, properties: {}, payload, payload_encoding: 'string' };
        await scene.in('POST', 'exchanges/V/amq.default/publish', message);
      }
      const paused = await ends(75, ['resume', '--state-timeout', 'let-in=15']);
      expect(paused).toContain('messages do not leave');
      const path = `policies/V/${/these new policies: .*(short-quorum)/.exec(paused)?.[1] ?? 'short'}`;
      const policy = await scene.in<{ definition: object }>('GET', path);
      await scene.in('PUT', path, { ...policy, definition: { ...policy.definition, 'max-length': 100 } });
      await ends(0, ['resume', '--state-timeout', 'let-in=120']);
      expect(new Set(await contents())).toEqual(new Set(numbers(7)));
    });

    test('a full ring buffer accepts publishers as soon as they return', async () => {
      await scene.fill('orders', 5, { args: { 'x-max-length': 5, 'x-max-length-bytes': 100_000 } });
      await ends(137, on('run'), (write) => /^PUT .*\/permissions\//.test(write) && write.includes(scene.app));
      for (const body of ['5', '6', '7'])
        await scene.client(async (channel) => channel.sendToQueue('orders', Buffer.from(body)));
      await ends(0, ['resume']);
      expect(await contents()).toEqual(numbers(8).slice(3));
    });

    test('properties that exceed a byte limit cost no message', async () => {
      const properties = { headers: { trace: 't'.repeat(2000) } };
      await scene.fill('orders', 100, { args: { 'x-max-length-bytes': 150_000 }, properties });
      const countsProperties = isAtLeast(scene.version, '4.3.0');
      const output = await ends(countsProperties ? 75 : 0, on('run', '--state-timeout', 'move-in=20,clean-up=20'));
      expect(output.includes('count properties and headers')).toBe(countsProperties);
      if (countsProperties) expect((await scene.migrate(['abort'])).output).toMatch(/clients may use/i);
      const missing = new Set(numbers(100));
      await scene.client(async (channel) => {
        await channel.consume('orders', (message) => missing.delete(String(message?.content)), { noAck: true });
        if (countsProperties) await ends(76, ['abort']);
        await until('all messages', () => missing.size === 0);
      });
    });

    test('the plan warns about a shovel that reads from an exchange', async () => {
      await scene.fill('orders', 0);
      const uri = localUri(scene.vhost);
      await scene.in('PUT', 'parameters/shovel/V/tap', {
        value: { 'src-uri': uri, 'src-exchange': 'amq.fanout', 'dest-uri': uri, 'dest-queue': 'orders' },
      });
      expect((await scene.migrate(on('plan'))).output).toMatch(/shovels with src-exchange lose.*tap/s);
    });
  });
}
