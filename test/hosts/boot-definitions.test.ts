// Unchanged clients work after a migration, also after the next start of a node that imports a directory of definitions.
import { type ConfirmChannel, connect } from 'amqplib';
import { expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { typeAdvice, typeLine } from './typed-lines.ts';

const directory = '/etc/rabbitmq/boot files';

withOwnLab({ suite: '4.2', hosts: 1, prefix: 'bod' }, 'definitions that a node imports at boot', (lab) => {
  const host = () => lab().hosts[0] as LabHost;
  const type = (line: string, code = 0) => typeLine(lab(), `rabbitctl ${line}`, code);
  const write = (name: string, content: object) =>
    host().run(['tee', `${directory}/${name}`], { input: JSON.stringify(content) });
  const restart = async (code = 0) =>
    expect(await host().run(['systemctl', 'restart', 'rabbitmq-server'])).toMatchObject({ code });
  const client = async <T>(work: (channel: ConfirmChannel) => Promise<T>) => {
    const connection = await connect({
      hostname: host().address,
      vhost: 'shop',
      username: 'app',
      password: lab().password,
    });
    const result = await work(await connection.createConfirmChannel());
    await connection.close();
    return result;
  };
  const keptOfTwenty = (queue: string, args = {}) =>
    client(async (channel) => {
      await channel.assertQueue(queue, { durable: true, arguments: args });
      for (let sent = 0; sent < 20; sent++) channel.sendToQueue(queue, Buffer.from('x'));
      await channel.waitForConfirms();
      return (await channel.purgeQueue(queue)).messageCount;
    });
  const consumeWithGlobalPrefetch = () =>
    client(async (channel) => {
      await channel.prefetch(4, true);
      await channel.consume('orders', () => {});
    });
  const quorum = { 'x-queue-type': 'quorum' };
  const lazy = { 'x-queue-mode': 'lazy' };

  test('the printed commands keep clients and policies working after a migration and a restart', async () => {
    await host().run(['mkdir', directory]);
    await write('1.json', {
      vhosts: [{ name: 'shop' }],
      users: [{ name: 'app', password: lab().password, tags: [] }],
      permissions: ['app', 'ops'].map((user) => ({ user, vhost: 'shop', configure: '.*', write: '.*', read: '.*' })),
    });
    const policy = (name: string, pattern: string, priority: number, limit: number) => ({
      vhost: 'shop',
      name,
      pattern,
      priority,
      'apply-to': 'queues',
      definition: { 'queue-mode': 'lazy', 'max-length': limit },
    });
    await write('2.json', {
      policies: [policy('all', '.*', 0, 5), policy('unused', 'eu$', 1, 7)],
      queues: [{ vhost: 'shop', name: 'orders', durable: true, arguments: lazy }],
    });
    const input = `definitions.import_backend = local_filesystem\ndefinitions.local.path = ${directory}\n`;
    await host().run(['tee', '-a', '/etc/rabbitmq/rabbitmq.conf'], { input });
    await type('plugins enable --all-nodes rabbitmq_shovel');
    await restart();
    expect([await keptOfTwenty('orders', lazy), await keptOfTwenty('payments', quorum)]).toEqual([5, 20]);
    await consumeWithGlobalPrefetch();

    const plan = await until(
      'the log to show the prefetch',
      async () => {
        const text = await type('migrate-queues plan -p shop --default-queue-type quorum', 69);
        expect(text).toMatch(/warnings?\n +! clients: clients have used global prefetch/);
        return text;
      },
      { seconds: 60 },
    );
    expect(plan).toContain(`each start imports ${directory}/1.json`);
    expect(plan).not.toContain(lab().password);
    await typeAdvice(lab(), plan, /global_qos/);
    await typeAdvice(lab(), plan, /corrected-/);
    expect(await type('rolling-restart plan', 69)).toContain(
      'sets the default queue type to quorum, and it is classic',
    );
    expect(await type('migrate-queues run -p shop --default-queue-type quorum --yes')).not.toContain('global prefetch');
    await restart();

    await consumeWithGlobalPrefetch();
    const kept = [
      keptOfTwenty('orders', lazy),
      keptOfTwenty('payments', quorum),
      keptOfTwenty('new'),
      keptOfTwenty('new.eu'),
    ];
    expect(await Promise.all(kept)).toEqual([5, 20, 5, 7]);
  });

  test('a failed boot names the file', async () => {
    await write('3.json', {
      policies: [{ vhost: 'shop', name: 'ha', pattern: '', priority: 0, definition: { 'ha-mode': 'all' } }],
    });
    await restart(1);
    await host().run(['systemctl', 'stop', 'rabbitmq-server']);
    expect(await type('doctor || true')).toContain(`it imports ${directory}/3.json at boot`);
  });
});
