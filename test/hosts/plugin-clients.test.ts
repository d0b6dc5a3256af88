import { once } from 'node:events';
import { createConnection } from 'node:net';
import { connect } from 'amqplib';
import { expect, onTestFinished, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { startPluginClients } from '../parity/plugin-clients.ts';
import { pluginBench } from './plugin-bench.ts';

async function openChannel({ username, password }: Lab, hostname: string) {
  const connection = await connect({ hostname, username, password });
  onTestFinished(() => connection.close());
  return connection.createChannel();
}

/** The header of AMQP 1.0 without SASL, and an open frame with the container id "c". */
const amqp10Opening = Buffer.from('414d515000010000' + '0000001102000000' + '005310c00401a10163', 'hex');

withLab('bullseye', 'list_amqp10_connections', (lab) => {
  const bench = pluginBench(lab, () => ['rabbitmq_amqp1_0'], []);

  test('lists AMQP 1.0 connections and closes no connection', async () => {
    const channel = await openChannel(lab(), bench.host.address);
    const socket = createConnection(5672, bench.host.address);
    onTestFinished(() => void socket.destroy());
    socket.write(amqp10Opening);
    await once(socket, 'data');
    const { stdout, stderr } = await bench.operator.run('list_amqp10_connections', '--verbose', '-o', 'json');
    const rows = JSON.parse(stdout || '[]');
    expect(rows, stderr).toMatchObject([{ node: bench.host.node, state: 'running', ssl: false }]);
    expect((await bench.operator.run('list_amqp10_connections')).stdout).toBe(
      `Listing AMQP 1.0 connections ...\npid\n${rows[0].pid}\n`,
    );
    await expect(channel.checkExchange('amq.direct')).resolves.toBeDefined();
  });
});

for (const suite of ['bookworm', 'trixie', 'forky'])
  withLab(suite, 'list_consumers', (lab) => {
    const bench = pluginBench(lab, () => ['rabbitmq_mqtt', 'rabbitmq_stomp', 'rabbitmq_stream'], []);

    test('omits the stream protocol, but not an AMQP consumer with a similar tag', async () => {
      const clients = await startPluginClients(lab());
      onTestFinished(async () => {
        clients.end();
        await bench.ask('DELETE', `queues/%2F/${encodeURIComponent('events é')}`);
      });
      const channel = await openChannel(lab(), bench.host.address);
      await channel.assertQueue('plain', { exclusive: true, durable: false });
      await channel.consume('plain', () => {}, { consumerTag: 'stream.subid-77' });
      await until('HTTP to list both', async () => {
        const all = JSON.stringify(await bench.ask('GET', 'consumers'));
        return ['events é', 'subid-77', '"number":1'].every((part) => all.includes(part));
      });
      const { stdout } = await bench.operator.run('list_consumers', '-s', 'queue_name', '--api-only');
      expect(stdout).toContain('plain');
      expect(stdout).not.toContain('events');
    });
  });
