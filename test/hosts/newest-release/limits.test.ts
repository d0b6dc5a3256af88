import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { newestSuite } from '../../lab/repacked.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { enablePlugins } from '../migration/scene.ts';
import { Broker } from '../move-vhost/broker.ts';
import { operatorOf } from './operator-of.ts';

/** Long names reach the limits with few queues: that of a global parameter, and that of a policy's pattern. */
const namesOf = (count: number) => Array.from({ length: count }, (_, index) => `q${index}.`.padEnd(240, 'x'));

async function open(name: string, lab: Lab, vhost: string) {
  const broker = new Broker(name, lab, lab.hosts[0] as LabHost, vhost);
  await broker.create();
  onTestFinished(() => broker.remove());
  return { broker, entry: broker.configEntry() };
}

const parametersOf = (broker: Broker) => broker.ask<{ name: string; value: unknown }[]>('GET', 'global-parameters');

/** The kinds of rabbitctl's records that are packed now. */
const packedNames = async (broker: Broker) =>
  (await parametersOf(broker))
    .flatMap(
      ({ name, value }) => (JSON.stringify(value).includes('"packed":') && /^rabbitctl_([a-z]+)/.exec(name)?.[1]) || [],
    )
    .toSorted();

const fillEach = (broker: Broker, names: readonly string[]) =>
  broker.use(async (channel) => {
    for (const name of names) {
      await channel.assertQueue(name);
      await channel.bindQueue(name, 'amq.direct', name);
      channel.publish('amq.direct', name, Buffer.from('7'), { persistent: true });
    }
  });

const countsOf = (broker: Broker, names: readonly string[]) =>
  broker.use(async (channel) => {
    const counts = new Set<number>();
    for (const name of names) counts.add((await channel.checkQueue(name)).messageCount);
    return [...counts];
  });

withOwnLab({ suite: newestSuite, hosts: 1, prefix: 'nra' }, 'the limits of the newest release', (lab) => {
  // The lab ends with the file, so nothing needs to be undone.
  beforeAll(async () => void (await enablePlugins(lab())));

  test('a policymaker is stopped before any shovel, and told the next step', async () => {
    const { broker, entry } = await open('blue', lab(), 'shovels');
    await broker.fill('dead', 1200);
    await broker.fill('orders', 0);
    await broker.ask('PUT', 'users/V', { password: 'secret', tags: 'policymaker' });
    await broker.ask('PUT', `permissions/V/${lab().username}`, { configure: '.*', write: '.*', read: '.*' });
    const own = operatorOf(entry.replace(/username = .* }/, 'username = "shovels", password = "secret" }'));
    const move = '-C blue move-messages dead --to orders -p shovels --yes';
    expect(await own.type(move, 69)).toContain('lacks the tag administrator');

    const declare = '-C blue declare_shovel own -p shovels --source-queue orders --destination-queue archive';
    const [, options = ''] = /(--source-uri \S+ --source-password-file) FILE/.exec(await own.type(declare, 65)) ?? [];
    const file = join(own.operator.home, 'password');
    writeFileSync(file, 'secret', { mode: 0o600 });
    await own.type(`${declare} ${options} ${file} ${options.replaceAll('source', 'destination')} ${file}`);

    const { type } = operatorOf(entry);
    expect(await type('-C blue get_messages dead -p shovels --count 1100', 65)).toContain('dump-messages');
    await type(move);
    await expect.poll(() => countsOf(broker, ['archive']), { timeout: 30_000 }).toEqual([1200]);
    await broker.ask('DELETE', 'parameters/shovel/V/own');
  });

  test('a message above max_message_size blocks the shovels of a move and a migration', async () => {
    const { broker, entry } = await open('blue', lab(), 'large');
    await broker.ask('PUT', `permissions/V/${lab().username}`, { configure: '.*', write: '.*', read: '.*' });
    await broker.fill('dead', 0);
    await broker.fill('orders', 0);
    await broker.use((channel) => channel.sendToQueue('dead', Buffer.alloc(2 ** 21), { persistent: true }));
    const setLimit = (bytes: number) =>
      broker.host.run(['rabbitmqctl', 'eval', `application:set_env(rabbit, max_message_size, ${bytes}).`]);
    await setLimit(2 ** 20);
    onTestFinished(async () => void (await setLimit(2 ** 24)));
    await expect
      .poll(() => broker.ask('GET', 'queues/V/dead'), { timeout: 30_000 })
      .toMatchObject({ message_bytes: 2 ** 21 });
    const { type } = operatorOf(entry);
    for (const line of ['move-messages plan dead --to orders', 'migrate-queues plan'])
      expect(await type(`-C blue ${line} -p large`, 69)).toContain('These queues hold such messages: dead');
    const move = '-C blue move-messages dead --to orders -p large --yes';
    expect(await type(`${move} --allow-oversized-messages`, 69)).toContain('These queues hold such messages: dead');

    // Small messages whose sum exceeds the limit look like a queue with a large one among them.
    await broker.use(async (channel) => {
      await channel.purgeQueue('dead');
      for (let sent = 0; sent < 3; sent++) channel.sendToQueue('dead', Buffer.alloc(2 ** 19), { persistent: true });
    });
    await expect
      .poll(() => broker.ask('GET', 'queues/V/dead'), { timeout: 30_000 })
      .toMatchObject({ messages: 3, message_bytes: 3 * 2 ** 19 });
    for (const line of [
      `${move} --allow-message-loss`,
      '-C blue migrate-queues run -p large --yes --allow-message-loss',
      '-C blue change-queue dead --queue-type quorum -p large --yes',
    ])
      expect(await type(line, 69)).toContain('--allow-oversized-messages:');
    await type(`${move} --allow-oversized-messages`);
    expect(await countsOf(broker, ['orders'])).toEqual([3]);
  });

  test('another machine finishes a migration whose plan and record are packed', { timeout: 600_000 }, async () => {
    const { broker, entry } = await open('blue', lab(), 'many');
    const names = namesOf(200);
    await fillEach(broker, names);
    const child = operatorOf(entry).operator.start(...'-C blue migrate-queues run -p many --yes'.split(' '));
    const ended = Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)]);
    await expect
      .poll(async () => JSON.stringify(await parametersOf(broker)), { timeout: 300_000, interval: 200 })
      .toContain('"state":"move-out"');
    child.kill('SIGKILL');
    const [[, signal], ...output] = await ended;
    expect(signal, output.join('')).toBe('SIGKILL');
    expect(await packedNames(broker)).toEqual(['migration', 'plan']);
    const { type } = operatorOf(entry);
    expect(await type('-C blue migrate-queues status')).toContain('many');
    await type('-C blue migrate-queues resume --take-over --yes');
    expect(await broker.ask('GET', `queues/V/${names[0]}`)).toMatchObject({ type: 'quorum' });
    await expect.poll(() => countsOf(broker, names), { timeout: 30_000 }).toEqual([1]);
    expect(await broker.leftovers()).toEqual([]);
  });

  withOwnLab({ suite: newestSuite, hosts: 1, prefix: 'nrb' }, 'with a second cluster', (other) => {
    test('move-vhost packs its counts', { timeout: 600_000 }, async () => {
      const [blue, green] = [await open('blue', lab(), 'moving'), await open('green', other(), 'moving')];
      const names = namesOf(460);
      await fillEach(blue.broker, names);
      await green.broker.remove();
      const urls = `--amqp-url amqp://${blue.broker.host.address} --to-amqp-url amqp://${green.broker.host.address}`;
      await Promise.all([
        operatorOf(blue.entry + green.entry).type(`-C blue move-vhost -p moving --to green --yes ${urls}`),
        expect.poll(() => packedNames(blue.broker), { timeout: 300_000, interval: 500 }).toContain('vhost'),
      ]);
      expect(await countsOf(green.broker, names)).toEqual([1]);
    });
  });
});
