import { type Channel, type ChannelModel, connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { NodeRow } from '../../../src/describe/node-list.ts';
import type { QueueDescription } from '../../../src/describe/queue.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { Screen } from '../../pictures/screen.ts';
import { type AsAdministrator, asAdministrator } from '../as-administrator.ts';
import { clusterOfTwo } from '../cluster-of-two.ts';
import type { Operator } from '../operator.ts';
import { outputOf } from '../states.ts';

withLab('trixie', 'describe-queue, list_nodes and get_messages', (lab) => {
  let first: LabHost;
  let second: LabHost;
  let operator: Operator;
  let api: AsAdministrator;
  let connection: ChannelModel;
  let channel: Channel;
  const json = async (...words: readonly string[]) =>
    JSON.parse(outputOf(words.join(' '), await operator.run(...words, '-o', 'json')));
  const described = (name: string): Promise<QueueDescription> => json('describe-queue', name);
  const describedWhen = (name: string, shows: (queue: QueueDescription) => unknown) =>
    until(`${name} with ${shows}`, async () => [await described(name)].find(shows), { every: 1000 });
  const send = (queue: string, count: number) => {
    for (let sent = 0; sent < count; sent++) channel.sendToQueue(queue, Buffer.from(`{"n":${sent}}`));
  };

  clusterOfTwo(lab, (cluster) => {
    ({ first, second, operator } = cluster);
  });
  beforeAll(async () => {
    api = asAdministrator(lab(), first);
    const { username, password } = lab();
    const client = { clientProperties: { connection_name: 'worker' } };
    connection = await connect({ hostname: first.address, username, password }, client);
    channel = await connection.createChannel();
  });
  afterAll(() => connection.close());

  test.each(['classic', 'quorum'])('a %s queue behaves as its settings say', async (type) => {
    const name = `limited-${type}`;
    const policy = (kind: string, title: string, priority: number, definition: object) =>
      api('PUT', `${kind}/%2F/${title}-${type}`, { pattern: `^${name}$`, priority, definition, 'apply-to': 'queues' });
    await policy('policies', 'high', 2, { 'max-length': 4, overflow: 'reject-publish' });
    await policy('policies', 'low', 1, { 'message-ttl': 1 });
    await policy('operator-policies', 'ceiling', 0, { 'max-length': 3 });
    await channel.assertQueue(name, {
      arguments: { 'x-queue-type': type, 'x-max-length': 5, 'x-overflow': 'drop-head' },
    });
    send(name, 10);
    const { settings, policies } = await describedWhen(name, ({ messages }) => Number(messages) >= 3);
    expect(settings).toContainEqual(
      expect.objectContaining({ key: 'max-length', value: 3, origin: 'operator_policy', policy: `ceiling-${type}` }),
    );
    expect(policies?.filter(({ applies }) => !applies).map((one) => one.name)).toEqual([`low-${type}`]);
    // The types differ in whether the argument or the policy decides, and the first message shows which did.
    const head = await channel.get(name, { noAck: true });
    const overflow = settings?.find(({ key }) => key === 'overflow')?.value;
    expect(head && String(head.content)).toBe(overflow === 'drop-head' ? '{"n":7}' : '{"n":0}');
  });

  test('follows dead letters through exchanges, and get_messages tells their story', async () => {
    await channel.assertQueue('short', { messageTtl: 1, deadLetterExchange: 'dlx', deadLetterRoutingKey: 'a.b' });
    const outcome = async () => (await described('short')).dead_letters?.outcome;
    expect(await outcome()).toBe('missing-exchange');
    await channel.assertExchange('dlx', 'direct', { alternateExchange: 'rest' });
    await channel.assertExchange('rest', 'topic');
    await channel.assertQueue('dead');
    await channel.bindQueue('dead', 'rest', 'b.*');
    expect(await outcome()).toBe('no-queue');
    await channel.bindQueue('dead', 'rest', 'a.*');
    expect((await described('short')).dead_letters).toMatchObject({ outcome: 'queue', queues: ['dead'] });
    send('short', 1);
    await until('the dead letter', async () => (await channel.checkQueue('dead')).messageCount === 1);
    const screen = new Screen(operator, ['get_messages', 'dead']);
    expect(await screen.ended).toBe(0);
    expect(screen.text).toMatch(/It expired in queue short at \d{4}-.*\n {6}"n": 0\n/s);
  });

  test('names a consumer that holds messages, and lists no queues for that', async () => {
    await channel.assertQueue('held');
    await channel.prefetch(2);
    await channel.consume('held', () => {});
    send('held', 5);
    const queue = await describedWhen('held', ({ consumers }) => consumers?.[0]?.unacknowledged === 2);
    expect(queue.consumers).toMatchObject([{ connection_name: 'worker', user: lab().username, prefetch_count: 2 }]);
    const { stderr } = await operator.run('describe-queue', 'held', '--debug');
    expect(stderr).toContain('queues/%2F/held');
    expect(stderr).not.toMatch(/api\/(queues|bindings)(\/%2F)?[?\s]|\b(PUT|POST|DELETE)\b/);
  });

  test('a node that is down keeps its row, and its queue has no counts', async () => {
    await api('PUT', 'queues/%2F/away', { durable: true, node: second.node });
    await describedWhen('away', ({ messages }) => messages === 0);
    const before: NodeRow[] = await json('list_nodes');
    expect(before).toMatchObject([
      { name: first.node, state: 'running', connections: 1, leaders: 1, alarms: [], maintenance: false },
      { name: second.node, state: 'running', connections: 0, leaders: 0, memory_used: expect.any(Number) },
    ]);
    await second.run(['rabbitmqctl', 'stop_app']);
    expect((await json('list_nodes'))[1]).toMatchObject({ state: 'down', memory_used: null, connections: null });
    const away = await describedWhen('away', ({ health }) => health?.findings.length);
    expect(away).toMatchObject({ messages: null, consumers: null, health: { findings: [{ check: 'leaders' }] } });
    await second.run(['rabbitmqctl', 'start_app']);
  });
});
