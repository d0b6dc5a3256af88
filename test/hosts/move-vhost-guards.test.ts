import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import type { Broker } from './move-vhost/broker.ts';
import { killVhostMove } from './move-vhost/kills.ts';
import { back, type MoveScene, moveScene, range, there } from './move-vhost/scene.ts';
import { toolSays } from './states.ts';

const abort = '-C blue move-vhost abort --yes';
const resume = '-C blue move-vhost resume';
const long = { timeout: 1_200_000 };

function hookIn({ operator }: MoveScene, script: string): string {
  const file = join(operator.home, 'hook');
  writeFileSync(file, `#!/bin/sh\n${script}\n`);
  chmodSync(file, 0o700);
  return file;
}

withLab('3.13', 'move-vhost from', (older) =>
  withLab('forky', 'to', (newer) => {
    const first = (lab: typeof older) => lab().hosts[0] as LabHost;
    const open = (options = {}) => moveScene([older(), first(older)], [newer(), first(newer)], options);
    beforeAll(async () => {
      for (const lab of [older, newer]) {
        await lab().reset();
        await first(lab).run(['rabbitmq-plugins', 'enable', 'rabbitmq_consistent_hash_exchange', 'rabbitmq_shovel']);
      }
    });

    test('a run that is killed at any write is resumed', long, async () => {
      expect(await killVhostMove(await open(), 2)).toBeGreaterThan(15);
    });

    test.for([4, 12, 20, 36, 48, 56, 62, 66])('a run that is killed at write %i is aborted', long, async (at) => {
      expect(await killVhostMove(await open(), 7, at)).toBeGreaterThan(0);
    });

    test('a half-created virtual host is started, or pauses the run if it lacks exchanges', async () => {
      const { vhost, blue, green, type } = await open();
      const evaluate = async (code: string) =>
        expect(await first(newer).run(['rabbitmqctl', 'eval', `V = <<"${vhost}">>, ${code}.`])).toMatchObject({
          code: 0,
        });
      await blue.fill('orders', 5);
      await green.ask('PUT', 'vhosts/V', {});
      await evaluate(
        'ok = rabbit_exchange:delete({resource, V, exchange, <<"amq.rabbitmq.trace">>}, false, <<"test">>)',
      );
      const paused = await type(there, 75);
      const saving = /save them: rabbitctl (.*) FILE/.exec(paused)?.[1];
      expect(await type(`${saving} -`)).toContain(`"${vhost}"`);
      await type(String(/creation was interrupted[\s\S]*?you resume: rabbitctl (.*)/.exec(paused)?.[1]));
      await evaluate('ok = rabbit_vhost:add(V, <<"test">>), rabbit_vhost_sup_sup:stop_and_delete_vhost(V)');
      expect(Object.values((await green.ask('GET', 'vhosts/V')).cluster_state as object)).toEqual(['stopped']);
      await type(`${resume} --yes`);
      expect(await green.numbers('orders')).toEqual(range(5));
    });

    test('mirrors block, and come back with the policy that was changed since', async () => {
      const { blue, green, type } = await open();
      const definition = { 'ha-mode': 'all', 'max-length': 900, 'alternate-exchange': 'amq.fanout' };
      await blue.ask('PUT', 'policies/V/ha', { pattern: '.', definition });
      await blue.fill('orders', 900);
      expect(await type(there, 69)).toMatch(/would have no replica on green: orders\n.*migrate-queues plan/);
      await type(`${there} --allow-lost-replicas`);
      const copied = await green.ask('GET', 'policies/V/ha');
      expect(copied).toMatchObject({ 'apply-to': 'classic_queues', definition: { 'max-length': 900 } });
      await green.ask('PUT', 'policies/V/ha', {
        ...copied,
        definition: { ...(copied.definition as object), 'max-length': 950 },
      });
      await type(back);
      expect(await blue.ask('GET', 'policies/V')).toMatchObject([
        { name: 'ha', 'apply-to': 'all', definition: { 'ha-mode': 'all', 'max-length': 950 } },
      ]);
      expect(await blue.numbers('orders')).toEqual(range(900));
    });

    test('keeps a user of the same name, copies limits and topic permissions, and no shovel', async () => {
      const { vhost, blue, green, type } = await open();
      await blue.fill('orders', 1);
      await blue.ask('PUT', 'user-limits/V/max-channels', { value: 40 });
      await blue.ask('PUT', 'topic-permissions/V/V', { exchange: 'amq.topic', write: '^a', read: '^b' });
      const uri = `amqp:///${vhost}`;
      const value = { 'src-uri': uri, 'src-queue': 'in', 'dest-uri': uri, 'dest-queue': 'out' };
      await blue.ask('PUT', 'parameters/shovel/V/link', { value });
      await green.ask('PUT', 'users/V', { password: 'another', tags: '' });
      expect(await type(there, 69)).toMatch(/shovels and upstreams are not copied: link.*another password hash/s);
      await type(`${there} --allow-other-users`);
      expect(await green.serves()).toBe(false);
      await (await green.connect(vhost, 'another')).connection.close();
      expect(await green.ask('GET', 'user-limits/V')).toMatchObject([{ value: { 'max-channels': 40 } }]);
      expect(await green.ask('GET', 'topic-permissions/V/V')).toMatchObject([{ write: '^a', read: '^b' }]);
      expect(await green.ask('GET', 'parameters/shovel')).toEqual([]);
    });

    test('keys of a hash ring stay with their queues, and a void header blocks until it is bound', async () => {
      const { blue, green, type } = await open({ withSsh: true });
      const shards = ['d', 'a', 'c', 'b'];
      const bindVoid = (side: Broker) =>
        side.use((channel) => channel.bindQueue('a', 'amq.headers', '', { any: null }));
      await blue.use(async (channel) => {
        await channel.assertExchange('ring', 'x-consistent-hash');
        for (const [at, shard] of shards.entries()) {
          await channel.assertQueue(shard);
          await channel.bindQueue(shard, 'ring', String(at + 1));
        }
      });
      await bindVoid(blue);
      const spread = async (side: Broker) => {
        await side.use((channel) => range(100).map((key) => channel.publish('ring', `k${key}`, Buffer.from(`${key}`))));
        return Promise.all(shards.map((shard) => side.numbers(shard)));
      };
      const before = await spread(blue);
      expect(await type(`${there} --api-only`, 69)).toMatch(/void value.*would send keys to other queues/s);
      await type(`${there} --definitions-only`);
      await bindVoid(green);
      await type(there);
      expect(await spread(green)).toEqual(before);
    });

    test('a message that green refuses stays on blue, and abort returns the others', async () => {
      const { blue, green, type, expectClean } = await open();
      await blue.fill('orders', 50);
      await blue.use((channel) => channel.sendToQueue('orders', Buffer.alloc(17 * 2 ** 20, '7')));
      expect(await type(there, 75)).toMatch(/cannot connect.*keeps its other messages on blue.*larger than/s);
      await type(resume, 75);
      expect([await blue.serves(), await green.serves()]).toEqual([false, false]);
      for (const side of ['blue', 'green'])
        expect(await type(`-C ${side} health`, 2)).toMatch(/-C blue move-vhost abort/);
      expect(await type('-C green move-vhost abort --yes', 69)).toContain(
        'Type the command for the source cluster instead',
      );
      expect(await type(abort, 76)).toMatch(/got 50 messages back.*may now follow newer ones: orders/s);
      expect((await blue.numbers('orders')).slice(1)).toEqual(range(50));
      expect(await green.serves()).toBe(false);
      await expectClean();
    });

    test('--max-outage aborts a move that an alarm holds up, and one whose hook hangs', async () => {
      const scene = await open();
      const { blue, green, type, killAtWrite } = scene;
      await blue.fill('orders', 3000, { 'x-queue-type': 'quorum' });
      const words = await type(`${there} --max-outage 20 --hook-switch ${hookIn(scene, 'exec sleep 600')}`, 76);
      expect(words).toMatch(/downtime has reached 20 s; blue serves .* got 3000 messages back.*Your hook has run/s);
      expect((await killAtWrite(`${there} --max-outage 5`, 4)).code).toBe(null);
      await toolSays(green.host, 'set_disk_free_limit', '100000GB');
      const held = await killAtWrite(resume, 0).finally(() => toolSays(green.host, 'set_disk_free_limit', '50MB'));
      expect(held).toMatchObject({ code: 76, output: expect.stringContaining('downtime has reached 5.0 s') });
      // A batch has several consumers, and a quorum queue takes their messages back in any order of these.
      expect((await blue.numbers('orders')).toSorted((one, other) => one - other).join()).toBe(range(3000).join());
      await until(
        'the alarm to end',
        async () => !(await green.ask<{ disk_free_alarm: boolean }[]>('GET', 'nodes'))[0]?.disk_free_alarm,
      );
      await scene.expectClean();
    });

    test('a failed hook pauses with both sides closed, and runs again', async () => {
      const scene = await open();
      const { vhost, blue, green, type, operator } = scene;
      const seen = join(operator.home, 'seen');
      await blue.fill('orders', 5);
      expect(await type(`${there} --hook-switch ./nothing-here`, 69)).toContain('cannot start the program');
      const hook = hookIn(scene, `echo "$VHOST $FROM $TO" >> ${seen}; test $(wc -l < ${seen}) = 2`);
      expect(await type(`${there} --hook-switch ${hook}`, 75)).toContain('failed with code 1');
      expect([await blue.serves(), await green.serves()]).toEqual([false, false]);
      await type(resume);
      expect(readFileSync(seen, 'utf8')).toBe(`${vhost} blue green\n`.repeat(2));
      expect(await green.numbers('orders')).toEqual(range(5));
    });

    test('leases outlast a slow hook, delays arrive, and an auto-delete queue keeps its messages', async () => {
      const scene = await open();
      const { blue, green, type } = scene;
      await blue.fill('work', 0);
      await blue.use(async (channel) => {
        await channel.assertQueue('waiting', { autoDelete: true });
        channel.sendToQueue('waiting', Buffer.from('5'));
      });
      await blue.fill('leased', 7, { 'x-expires': 6000 });
      const { channel } = await blue.connect();
      await channel.prefetch(1);
      await channel.consume('leased', () => {});
      await channel.assertQueue('own', { autoDelete: true });
      await channel.consume('own', () => {});
      const delay = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'work' };
      await blue.fill('delay', 20, { ...delay, 'x-message-ttl': 15_000, 'x-expires': 25_000 });
      await type(`${there} --hook-switch ${hookIn(scene, 'sleep 20')}`);
      expect((await green.numbers('leased')).toSorted()).toEqual(range(7));
      expect([await green.numbers('waiting'), await green.numbers('work')]).toEqual([[5], range(20)]);
      await expect(green.ask('GET', 'queues/V/own')).rejects.toThrow('404');
    });

    test('a second run fetches only what has reached blue since, while green serves', async () => {
      const { vhost, blue, green, type } = await open();
      await blue.fill('work', 1);
      await blue.use((channel) => channel.assertQueue('late', { durable: true }));
      await type(there);
      expect(await type(there)).toContain('Nothing to do');
      expect(await type(`${there} --definitions-only`, 69)).toContain('may be outdated');
      await blue.ask('DELETE', 'vhost-limits/V/max-connections');
      await blue.fill('late', 3);
      await blue.ask('PUT', 'vhost-limits/V/max-connections', { value: 0 });
      const { channel } = await green.connect();
      expect(await type(there)).toContain(`green serves ${vhost}, and got 3 messages`);
      expect(await channel.checkQueue('late')).toMatchObject({ messageCount: 3 });
      expect(await blue.serves()).toBe(false);
    });

    test('blocks what green refuses or has in another form, and clients of a rehearsal', async () => {
      const { blue, green, type } = await open();
      await blue.fill('orders', 2, { 'x-max-length': 5 });
      await blue.fill('odd', 2, { 'x-queue-version': 1 });
      expect(await type(`${there} --definitions-only`, 69)).toContain('green refuses queue odd');
      await type(`${there} --definitions-only --allow-refused-clients`);
      await green.ask('DELETE', 'queues/V/orders');
      await green.fill('orders', 0);
      await green.ask('PUT', 'operator-policies/V/cap', { pattern: '.', definition: { 'message-ttl': 1000 } });
      await green.connect();
      await until('the connection to be listed', async () => (await type(there, 69)).includes('target-clients:'), {
        every: 1000,
      });
      expect(await type(there, 69)).toMatch(
        /another type or other arguments: orders.*another message-ttl than on blue/s,
      );
      expect(await blue.serves()).toBe(true);
    });

    test('abort opens blue while green is down, and fetches the messages when it returns', async () => {
      const scene = await open();
      const { blue, green, type } = scene;
      await blue.fill('orders', 100);
      await type(`${there} --hook-switch false`, 75);
      await toolSays(green.host, 'stop_app');
      try {
        expect(await type('-C blue move-vhost status')).toContain('green does not answer');
        expect(await type(abort, 69)).toContain('green may still have some of its messages');
        expect(await blue.serves()).toBe(true);
      } finally {
        await toolSays(green.host, 'start_app');
        await sleep(1000);
      }
      await type(abort, 76);
      expect(await blue.numbers('orders')).toEqual(range(100));
      await scene.expectClean();
    });

    test('refuses one cluster under two names, also if the address changes during a pause', async () => {
      const { blue, green, type, operator } = await open();
      await blue.fill('orders', 10);
      expect(await type('-C blue move-vhost -p V --to blue --yes', 64)).toContain('are the same cluster');
      await type(`${there} --hook-switch false`, 75);
      const config = readFileSync(operator.configFile, 'utf8');
      const [blueEntry = ''] = config.split('[clusters.green]');
      writeFileSync(operator.configFile, blueEntry + blueEntry.replace('clusters.blue', 'clusters.green'));
      expect(await type(resume, 75)).toContain('does not lead to the target');
      writeFileSync(operator.configFile, config);
      await type(abort, 76);
      expect([await blue.numbers('orders'), await green.serves()]).toEqual([range(10), false]);
    });
  }),
);
