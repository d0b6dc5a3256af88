import { type Channel, type ChannelModel, connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { asAdministrator } from '../as-administrator.ts';
import { Operator } from '../operator.ts';
import { outputOf } from '../states.ts';

withLab('forky', 'lists that the statistics would falsify', (lab) => {
  let host: LabHost;
  let operator: Operator;
  let connection: ChannelModel;
  let channel: Channel;
  const typed = async (line: string) => outputOf(line, await operator.run(...line.split(' ')));
  const throughLink = async (line: string) =>
    outputOf(line, await operator.shell(`${operator.home}/rabbitmqctl -n ${host.node} -s ${line}`));

  beforeAll(async () => {
    host = lab().hosts[0] as LabHost;
    operator = new Operator(lab(), { hosts: [host] });
    await typed(`install-links ${operator.home}`);
    const { username, password } = lab();
    connection = await connect({ hostname: host.address, username, password });
    channel = await connection.createChannel();
  });
  afterAll(async () => {
    await connection.close();
    operator.leave();
  });

  test.each(['classic', 'quorum'])('a %s queue has a size, and a new consumer is counted', async (type) => {
    await channel.assertQueue(type, { arguments: { 'x-queue-type': type } });
    channel.sendToQueue(type, Buffer.alloc(1000));
    const sizes = () => typed(`list_queues -s name message_bytes --filter name=${type}`);
    await until('the size', async () => /\t1\d{3}\n/.test(await sizes()));
    const unused = () => typed('list_queues -s name consumers --filter consumers=0');
    expect(await unused()).toContain(type);
    await channel.consume(type, () => {});
    const [filtered, described, counts, consumers] = await Promise.all([
      unused(),
      typed(`describe-queue ${type} -o json`),
      throughLink('list_queues name consumers'),
      throughLink('list_consumers queue_name'),
    ]);
    expect(filtered).not.toContain(type);
    expect(JSON.parse(described).consumer_count).toBe(1);
    expect(counts).toContain(`${type}\t1\n`);
    expect(consumers).toContain(type);
  });

  test.each(['classic', 'quorum'])('a search of a %s queue is partial while a client holds a message', async (type) => {
    const queue = `held-${type}`;
    await channel.assertQueue(queue, { arguments: { 'x-queue-type': type } });
    for (const body of ['match 1', 'match 2']) channel.sendToQueue(queue, Buffer.from(body));
    await until('the first message', async () => (await channel.get(queue)) !== false);
    const unacknowledged = () => typed(`list_queues -s name messages messages_unacknowledged --filter name=${queue}`);
    await until('the counts', async () => (await unacknowledged()).includes('\t2\t1'));
    for (const command of ['get_messages --count 2', 'dump-messages'])
      expect(await operator.run(...`${command} ${queue} --filter body~match`.split(' '))).toMatchObject({
        code: 69,
        stdout: expect.stringContaining('match 2'),
        // A quorum queue counts the channel of a basic.get as a consumer.
        stderr: expect.stringContaining(type === 'quorum' ? 'has 1 consumer' : 'the search lacks 1 message'),
      });
  });

  test.each(['name', 'pid'])('a missing virtual host fails a list of the %s, except through a link', async (column) => {
    expect(await operator.run('list_queues', '-p', 'absent', column)).toMatchObject({ code: 65 });
    expect(await throughLink(`list_queues -p absent ${column}`)).toBe('');
    await asAdministrator(lab(), host)('PUT', 'vhosts/empty', {});
    expect(await typed(`list_queues -s -p empty ${column}`)).toBe('');
  });
});
