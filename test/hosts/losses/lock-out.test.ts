// What else a run deletes when it disconnects the clients of a virtual host.

import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { installMissing } from '../../lab/debian-packages.ts';
import { until } from '../../lab/until.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { type AfterWrite, bodies, enablePlugins, numbers, Scene } from '../migration/scene.ts';

withOwnLab({ suite: '4.2', hosts: 1, prefix: 'ulock' }, 'the downtime of a virtual host', (lab) => {
  let scene: Scene;
  beforeAll(async () => {
    await installMissing(['python3-qpid-proton'], () => {});
    await enablePlugins(lab());
  });
  beforeEach(async () => {
    scene = await new Scene(lab()).open();
    scene.command = 'change-queue';
    await scene.fill('orders', 0);
  });
  afterEach(() => scene.close());

  const change = 'orders --set x-max-length=100000';
  const ends = async (code: number, line: string, afterWrite?: AfterWrite) => {
    const ran = await scene.migrate([...line.split(' '), '-p', scene.vhost], { afterWrite });
    expect(ran.code, ran.output).toBe(code);
    return ran.output;
  };
  async function neighbour(acknowledges: boolean) {
    const channel = (await (await scene.connect()).createConfirmChannel()).on('error', () => {});
    await channel.assertQueue('reports', { autoDelete: true });
    await channel.prefetch(acknowledges ? 20 : 1);
    let isOpen = true;
    channel.on('close', () => {
      isOpen = false;
    });
    await channel.consume('reports', (message) => {
      if (message && acknowledges) setTimeout(() => isOpen && channel.ack(message), 200);
    });
    const send = (count: number) =>
      numbers(count).map((body) => isOpen && channel.sendToQueue('reports', Buffer.from(body)));
    return { send, confirmed: () => channel.waitForConfirms() };
  }

  test('the backlog of an auto-delete queue blocks the plans, and pauses a run that it reaches later', async () => {
    const { send, confirmed } = await neighbour(false);
    const fill = async (write: string) => {
      if (!write.includes('"state":"prepare"')) return false;
      send(50);
      await confirmed();
      return false;
    };
    expect(await ends(75, change, fill)).toMatch(/reports \(\d+ messages\).*resume.*--accept/s);
    await ends(76, 'abort');
    expect(await ends(69, change)).toMatch(/auto-delete queues with their backlog:\s+reports/);
    scene.command = 'migrate-queues';
    expect(await ends(69, 'run')).toContain('--allow-message-loss');
    expect(await scene.types()).toHaveProperty('reports');
    await ends(0, 'run --allow-message-loss');
    expect(await scene.types()).toEqual({ orders: 'quorum' });
  });

  test('messages that a consumer takes as they arrive do not block', async () => {
    const { send } = await neighbour(true);
    const timer = setInterval(() => send(1), 25);
    onTestFinished(() => clearInterval(timer));
    await until('a rate', async () =>
      /"ack_details":\{"rate":[23]\d/.test(JSON.stringify(await scene.in('GET', 'queues/V'))),
    );
    await ends(0, `${change} --allow-silent-clients`);
  });

  test('a client of AMQP 1.0 blocks', async () => {
    const { username, password } = lab();
    await scene.in('PUT', `permissions/V/${username}`, { configure: '.*', write: '.*', read: '.*' });
    const program = join(import.meta.dirname, '../message-files/amqp10-client.py');
    const client = spawn('/usr/bin/python3', [program], { stdio: ['pipe', 'inherit', 'inherit'] });
    onTestFinished(() => void client.stdin.end());
    const { host, vhost } = scene;
    client.stdin.write(`${JSON.stringify({ host: host.address, username, password, vhost, queue: 'orders' })}\n`);
    await until('the client', async () => /AMQP 1-0/.test(JSON.stringify(await scene.ask('GET', 'connections'))));
    const { code, output } = await scene.migrate([...change.split(' '), '-p', vhost], { elsewhere: true });
    expect([code, output]).toEqual([69, expect.stringMatching(/✗ protocols.*--allow-message-loss/s)]);
  });

  test('a federation link with the default settings keeps its upstream queue', async () => {
    await scene.in('PUT', 'vhosts/V', {}, scene.into);
    await scene.in('PUT', `permissions/V/${scene.app}`, { configure: '.*', write: '.*', read: '.*' }, scene.into);
    await scene.client((channel) => channel.bindQueue('orders', 'amq.fanout', ''));
    const uri = `amqp:///${encodeURIComponent(scene.into)}`;
    await scene.in('PUT', 'parameters/federation-upstream/V/up', { value: { uri } });
    const definition = { 'federation-upstream': 'up' };
    await scene.in('PUT', 'policies/V/up', { pattern: '^amq.fanout$', 'apply-to': 'exchanges', definition });
    const upstream = await (await scene.connect(scene.into)).createConfirmChannel();
    const send = (body: string) => upstream.publish('amq.fanout', '', Buffer.from(body), { persistent: true });
    const count = () => scene.client(async (channel) => (await channel.checkQueue('orders')).messageCount);
    await until('the link', async () => send('hello') && (await count()) > 0);
    let [sent, isRunning] = [0, true];
    // The pause outlasts several attempts of the link to connect again.
    const slow = async (write: string) => write.includes('"state":"move-in"') && sleep(12_000, false);
    const ended = ends(0, change, slow).finally(() => {
      isRunning = false;
    });
    while (isRunning) {
      send(String(sent++));
      await Promise.all([upstream.waitForConfirms(), sleep(20)]);
    }
    await ended;
    await until('the messages from upstream', async () => (await count()) > sent);
    expect(bodies(await scene.drain('orders'))).toEqual(expect.arrayContaining([...numbers(sent)]));
  });
});
