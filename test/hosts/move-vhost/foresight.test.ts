import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import type { Broker } from './broker.ts';
import { mqttSession } from './mqtt.ts';
import { back, type MoveScene, moveScene, range, there } from './scene.ts';

const plan = '-C blue move-vhost plan -p V --to green';
const rehearse = `${there} --definitions-only`;
const full = { configure: '.*', write: '.*', read: '.*' };

/** Gives green the virtual host, and the application with the password hash that it has on blue. */
async function settleOnGreen({ blue, green }: MoveScene): Promise<void> {
  await green.create();
  await green.ask('PUT', 'users/V', await blue.ask('GET', 'users/V'));
}

const names = async (side: Broker, list: string) =>
  (await side.ask<{ name: string }[]>('GET', list)).map(({ name }) => name).toSorted();

withLab('3.13', 'the plan of move-vhost from', (older) =>
  withLab('forky', 'to', (newer) => {
    const first = (lab: typeof older) => lab().hosts[0] as LabHost;
    const open = () => moveScene([older(), first(older)], [newer(), first(newer)]);
    beforeAll(async () => {
      for (const lab of [older, newer]) {
        await lab().reset();
        await first(lab).run(['rabbitmq-plugins', 'enable', 'rabbitmq_mqtt', 'rabbitmq_shovel']);
        await first(lab).run(['rabbitmqctl', 'enable_feature_flag', 'mqtt_v5']);
      }
    });

    test.for(['policies', 'operator-policies'])(
      'a rehearsal whose %s cut a queue of green is blocked',
      async (kind) => {
        const scene = await open();
        const { blue, green, type } = scene;
        await settleOnGreen(scene);
        await green.fill('invoices', 500);
        await blue.fill('clicks', 1);
        const policy = { pattern: '.*', 'apply-to': 'queues', definition: { 'max-length': 100 } };
        await blue.ask('PUT', `${kind}/V/limits`, policy);
        expect(await type(rehearse, 69)).toMatch(
          /would change max-length .*: invoices.*would delete messages on green: .*delete 400 of 500.*Narrow the patterns/s,
        );
        await type(`${rehearse} --allow-target-changes`, 69);
        await type(`${rehearse} --allow-message-loss`, 69);
        // The wide policy has the first name, and must not be in force for a moment.
        await blue.ask('PUT', `${kind}/V/spare`, { pattern: '^inv', priority: 1, definition: { 'max-length': 900 } });
        await type(`${rehearse} --allow-target-changes`);
        expect(await green.numbers('invoices')).toEqual(range(500));
      },
    );

    test("bindings, limits and permissions that reach green's application are blocked", async () => {
      const scene = await open();
      const { blue, green, type } = scene;
      await settleOnGreen(scene);
      const bind = async (side: Broker, queue: string, key: string) => {
        await side.fill(queue, 0);
        await side.use((channel) => channel.bindQueue(queue, 'amq.topic', key));
      };
      await bind(green, 'invoices', 'billing.#');
      await bind(blue, 'orders', 'shop.#');
      await type(plan);
      await bind(blue, 'audit', '#');
      await blue.ask('PUT', 'vhost-limits/V/max-queues', { value: 3 });
      await blue.ask('PUT', 'topic-permissions/V/V', { exchange: 'amq.topic', write: '^shop', read: '.*' });
      await blue.ask('PUT', 'policies/V/rest', { pattern: '^amq', definition: { 'alternate-exchange': 'amq.fanout' } });
      const words = await type(rehearse, 69);
      expect(words).toMatch(/alternate exchange .*amq\.topic/);
      expect(words).toMatch(/share or divert .*: amq\.topic → audit\n/);
      expect(words).toMatch(/change these settings: limit max-queues .*, topic permission of/);
      expect(await names(green, 'queues/V')).toEqual(['invoices']);
    });

    test('a full reject-publish queue blocks while consumers hold its excess', async () => {
      const { blue, green, type, expectClean } = await open();
      const args = { 'x-max-length': 100, 'x-overflow': 'reject-publish' };
      await blue.fill('jobs', 10, args);
      await blue.fill('replicated', 101, { ...args, 'x-queue-type': 'quorum' });
      const { channel } = await blue.connect();
      await channel.prefetch(10);
      await channel.consume('jobs', () => {});
      await blue.fill('jobs', 100, args);
      expect(await type(`${there} --allow-message-loss`, 69)).toMatch(/exceed their length limit.*: jobs\n/);
      await channel.close();
      await blue.use(async (other) => {
        for (const _ of range(10)) await other.get('jobs', { noAck: true });
      });
      await type(there);
      expect([await green.numbers('jobs'), await green.numbers('replicated')]).toEqual([range(100), range(101)]);
      await expectClean();
    });

    test('a queue that overflows after the plan pauses the run before a message moves', async () => {
      const { blue, killAtWrite } = await open();
      const args = { 'x-max-length': 10, 'x-overflow': 'reject-publish' };
      await blue.fill('jobs', 5, args);
      await (await blue.connect()).channel.consume('jobs', () => {});
      await killAtWrite(there, 6);
      await blue.fill('jobs', 10, args);
      const paused = await killAtWrite('-C blue move-vhost resume --yes', 0);
      expect(paused).toMatchObject({ code: 75, output: expect.stringMatching(/exceed their length limit.*: jobs/) });
      expect(await blue.serves()).toBe(true);
      expect(await killAtWrite('-C blue move-vhost abort --yes', 0)).toMatchObject({ code: 76 });
    });

    test("the advice removes a rehearsal's messages, although the administrator has no permission", async () => {
      const { blue, green, type } = await open();
      await blue.fill('orders', 2);
      await blue.fill('events', 0, { 'x-queue-type': 'stream' });
      await blue.ask('DELETE', `permissions/V/${blue.lab.username}`);
      expect(await type(rehearse)).not.toContain('16 MiB');
      await green.fill('orders', 1);
      await green.fill('events', 1, { 'x-queue-type': 'stream' });
      await until('the stream to be counted', async () =>
        (await type(plan, 69)).includes('these streams on green have'),
      );
      const advice = (await type(plan, 69)).replace(/.*?✗ leftovers/s, '').matchAll(/: rabbitctl (.*)/g);
      for (const [, line = ''] of advice) await type(line.replaceAll("'", ''));
      expect(await green.ask('GET', 'vhosts/V/permissions')).toMatchObject([{ user: green.vhost }]);
      await type(there);
      expect(await green.numbers('orders')).toEqual(range(2));
      expect(await names(green, 'queues/V')).toEqual(['events', 'orders']);
    });

    test("green's own queues keep late messages and their leases, and the way back asks for their clients", async () => {
      const scene = await open();
      const { blue, green, type, killAtWrite } = scene;
      await settleOnGreen(scene);
      await blue.fill('orders', 2);
      await green.fill('invoices', 0);
      const hook = join(scene.operator.home, 'slow-hook');
      writeFileSync(hook, '#!/bin/sh\ntouch $0.ran; sleep 12\n', { mode: 0o755 });
      await killAtWrite(`${there} --hook-switch ${hook}`, 6);
      await green.ask('DELETE', 'vhost-limits/V/max-connections');
      await green.fill('invoices', 3);
      await green.fill('leased', 3, { 'x-expires': 8000 });
      const resuming = killAtWrite('-C blue move-vhost resume --yes', 0);
      await until('the hook to begin', async () => existsSync(`${hook}.ran`), { seconds: 60 });
      await until('green to open', () => green.serves(), { seconds: 60 });
      expect([await green.numbers('leased'), await green.numbers('invoices')]).toEqual([range(3), range(3)]);
      expect(await resuming).toMatchObject({ code: 0 });
      expect(await type(back, 69)).toMatch(/leaves green closed for them.*--allow-target-clients/s);
    });

    test('a topic permission blocks until its exchange exists', async () => {
      const { blue, green, type } = await open();
      await blue.ask('PUT', 'topic-permissions/V/V', { exchange: 'events', write: '^a', read: '^a' });
      expect(await type(there, 69)).toMatch(/green refuses topic permission of .* on events/);
      await blue.ask('PUT', 'exchanges/V/events', { type: 'topic' });
      await type(there);
      expect(await green.ask('GET', 'topic-permissions/V/V')).toMatchObject([{ exchange: 'events' }]);
    });

    test('a shovel of another virtual host blocks', async () => {
      const { vhost, blue, type } = await open();
      await blue.fill('sales', 0);
      await blue.ask('PUT', 'vhosts/V-bi', {});
      onTestFinished(async () => void (await blue.ask('DELETE', 'vhosts/V-bi')));
      const ends = { 'src-queue': 'sales', 'dest-uri': `amqp:///${vhost}-bi`, 'dest-queue': 'sales' };
      await blue.ask('PUT', 'parameters/shovel/V-bi/feed', { value: { ...ends, 'src-uri': `amqp:///${vhost}` } });
      expect(await type(there, 69)).toContain(`stop when it closes: feed in ${vhost}-bi on blue`);
      await type(`${there} --allow-stopped-links`);
    });

    test('MQTT 5 sessions work after the move and after the way back', async () => {
      const { blue, green, type } = await open();
      const publish = (side: Broker, key: string) =>
        side.use((channel) => channel.publish('amq.topic', key, Buffer.from('x'), { persistent: true }));
      const subscribe = async (side: Broker, id: string, noLocal = false) => {
        const session = await mqttSession(side, id);
        await session.subscribe(`${id}/#`, { noLocal });
        await session.end();
        await publish(side, `${id}.open`);
      };
      const expectMessage = async (side: Broker, id: string) => {
        const session = await mqttSession(side, id);
        expect(await session.firstMessage()).toContain(`${id}/open`);
        await session.end();
      };
      await subscribe(blue, 'door');
      expect(await type(there, 69)).toMatch(/MQTT 5 sessions .*: mqtt-subscription-doorqos1/);
      await type(`${there} --allow-reset-subscriptions`);
      await expectMessage(green, 'door');
      await subscribe(green, 'gate');
      await subscribe(green, 'hatch', true);
      expect(await type(back, 69)).toMatch(/Identifier: mqtt-subscription-hatchqos1\n/);
      await type(`${back} --allow-reset-subscriptions`);
      for (const id of ['door', 'gate', 'hatch']) await expectMessage(blue, id);
      const session = await mqttSession(blue, 'gate');
      await session.unsubscribe('gate/#');
      await session.end();
      expect(await blue.ask('GET', 'bindings/V/e/amq.topic/q/mqtt-subscription-gateqos1')).toEqual([]);
    });

    test('the way back brings what was changed or removed, and keeps what is only on blue', async () => {
      const { vhost, blue, green, type, expectClean } = await open();
      const policy = (pattern: string, definition: object) => ({ pattern, definition });
      await blue.fill('orders', 3);
      await blue.ask('PUT', 'vhosts/V-other', {});
      await blue.ask('PUT', 'users/V-both', { password: 'secret', tags: '' });
      onTestFinished(async () => {
        await blue.ask('DELETE', 'vhosts/V-other');
        for (const side of [blue, green]) await side.ask('DELETE', 'users/V-both');
      });
      for (const place of ['V', 'V-other']) await blue.ask('PUT', `permissions/${place}/V-both`, full);
      const limits = ['vhost-limits/V/max-connections', 'user-limits/V/max-channels'];
      const raised = ['vhost-limits/V/max-queues', 'user-limits/V/max-connections', 'user-limits/V-both/max-channels'];
      for (const limit of limits) await blue.ask('PUT', limit, { value: 20 });
      for (const limit of raised) await blue.ask('PUT', limit, { value: 2 });
      await blue.ask('PUT', 'topic-permissions/V/V', { exchange: 'amq.topic', write: '^old', read: '.*' });
      await blue.ask('PUT', 'policies/V/rest', policy('^amq.topic', { 'alternate-exchange': 'amq.fanout' }));
      await blue.ask('PUT', 'policies/V/ha', policy('^ha', { 'ha-mode': 'all', 'max-length': 5 }));
      await blue.ask('PUT', 'policies/V/mirrors', policy('^mirrored', { 'ha-mode': 'all' }));
      await blue.ask('PUT', 'operator-policies/V/cap', policy('^orders', { 'max-length': 5 }));
      await type(there);

      const policies = ['policies/V/rest', 'policies/V/ha', 'operator-policies/V/cap'];
      for (const gone of [...limits, ...policies, 'topic-permissions/V/V']) await green.ask('DELETE', gone);
      for (const limit of raised) await green.ask('PUT', limit, { value: 50 });
      for (const queue of ['a', 'b', 'c']) await green.fill(queue, 1);
      await green.fill('orders', 10);
      await blue.ask('PUT', 'policies/V/own', policy('^later', { 'max-length': 7 }));
      const words = await type(back);
      expect(words).toMatch(/stay as blue has them: policy own\n/);
      expect(words).toContain(`stay as blue has them: limit max-channels of user ${vhost}-both`);
      expect(await blue.ask('GET', 'vhost-limits/V')).toEqual([{ vhost, value: { 'max-queues': 50 } }]);
      expect(await blue.ask('GET', 'user-limits/V')).toEqual([{ user: vhost, value: { 'max-connections': 50 } }]);
      expect(await blue.ask('GET', 'user-limits/V-both')).toMatchObject([{ value: { 'max-channels': 2 } }]);
      expect(await blue.ask('GET', 'vhosts/V/topic-permissions')).toEqual([]);
      expect(await names(blue, 'policies/V')).toEqual(['ha', 'mirrors', 'own']);
      expect((await blue.ask('GET', 'policies/V/ha')).definition).toEqual({ 'ha-mode': 'all' });
      expect(await names(blue, 'operator-policies/V')).toEqual([]);
      expect(await blue.numbers('orders')).toEqual([...range(3), ...range(10)]);
      await expectClean();
    });
  }),
);
