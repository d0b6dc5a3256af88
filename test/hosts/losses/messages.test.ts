import { connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { hasFeature } from '../../../src/versions/capabilities.ts';
import { rabbitVersionAt } from '../../lab/management.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { Operator } from '../operator.ts';
import { pluginBench, takeAll } from '../plugin-bench.ts';

withLab('trixie', 'looking, publishing and shovels keep the messages that are there', (lab) => {
  const bench = pluginBench(lab, () => ['rabbitmq_shovel'], ['kept']);
  let countsNacks = false;
  let withoutHttp: Operator;
  const run = (line: string, input = '', operator = bench.operator) =>
    operator.runAs({ input }, ...line.split(' '), '-p', 'kept');
  const ends = async (code: number, line: string, input?: string, operator?: Operator) => {
    const ran = await run(line, input, operator);
    expect(ran.code, `${line}: ${ran.stderr}`).toBe(code);
    return ran.stdout + ran.stderr;
  };
  const left = async (queue: string) => (await takeAll(bench, `kept/${queue}`)).toSorted();
  const bodies = (count: number) => Array.from({ length: count }, (_, index) => `body ${index}`);

  /** The messages come through amq.direct, with the routing key `to.NAME`. */
  async function declare(name: string, type: string, messages: number, args = {}) {
    const { username, password } = lab();
    const connection = await connect({ hostname: bench.host.address, username, password, vhost: 'kept' });
    const channel = await connection.createConfirmChannel();
    await channel.assertQueue(name, { arguments: { 'x-queue-type': type, ...args } });
    await channel.bindQueue(name, 'amq.direct', `to.${name}`);
    for (const body of bodies(messages))
      channel.publish('amq.direct', `to.${name}`, Buffer.from(body), { persistent: true, headers: { own: 1 } });
    await channel.waitForConfirms();
    await connection.close();
  }

  beforeAll(async () => {
    countsNacks = hasFeature(await rabbitVersionAt(bench.host.address), 'requeue_counts_as_delivery');
    withoutHttp = new Operator(lab(), { hosts: [bench.host], api: { url: 'http://{host}:1' } });
  });
  afterAll(() => withoutHttp.leave());

  test.each([
    'get_messages Q --count 2',
    'get_messages Q --count 2 --ack-mode reject_requeue_true',
    'dump-messages Q --limit 2',
    'get_messages Q --filter body~1',
    'dump-messages Q --filter body~1',
  ])('%s stops at the last delivery', async (look) => {
    const queue = look.replace(/\W/g, '');
    const line = `${look.replace('Q', queue)} --yes`;
    await declare(queue, 'quorum', 3, { 'x-delivery-limit': 2 });
    for (const _ of [1, 2]) expect(await ends(0, line)).toContain('body 1');
    if (countsNacks || look.includes('reject')) {
      expect(await ends(69, line)).toContain(
        `${look.includes('filter') ? 3 : 2} messages that have reached the delivery limit of 2`,
      );
      await ends(69, `${line} --dry-run`);
    } else await ends(0, line);
    expect(await left(queue)).toEqual(bodies(3));
  });

  test('without the node tool, get_messages puts a copy back and dump-messages refuses', async () => {
    await declare('blind', 'quorum', 2, { 'x-delivery-limit': 1 });
    const look = () => ends(0, 'get_messages blind --count 2 --truncate 2 --api-only -o json');
    await look();
    expect((await look()).includes('published a copy')).toBe(countsNacks);
    expect(await look()).toMatch(/"to\.blind".*"own": ?1/s);
    await ends(countsNacks ? 69 : 0, 'dump-messages blind --api-only --yes');
    expect(await left('blind')).toEqual(bodies(2));
  });

  test.each(['classic', 'quorum'])('nothing is pushed out of a full %s queue', async (type) => {
    await declare(type, type, 2, { 'x-max-length': 4 });
    const publish = `publish_message --exchange amq.direct --routing-key to.${type} --payload new`;
    await ends(0, publish);
    const lines = `{"version":1,"routing_key":"to.${type}","payload":"new"}\n`.repeat(3);
    expect(await ends(69, 'load-messages --exchange amq.direct', lines)).toContain('1 message was loaded');
    expect(await ends(69, publish)).toContain('max-length of 4');
    expect(await left(type)).toEqual([...bodies(2), 'new', 'new']);
  });

  test('a shovel that would lose its backlog is refused, also without HTTP', async () => {
    await declare('from', 'quorum', 9, { 'x-delivery-limit': 5 });
    await declare('short', 'classic', 1, { 'x-max-length': 4 });
    await declare('strict', 'classic', 0, { 'x-max-length': 4, 'x-overflow': 'reject-publish' });
    await declare('wide', 'classic', 0);
    const shovel = 'declare_shovel s --yes --source-queue from --destination-';
    const via = `${shovel}exchange amq.direct --destination-routing-key`;
    expect(await ends(69, `${via} typo`)).toMatch(/9 messages would be dropped.*move-messages/s);
    expect(await ends(69, `${via} to.short`)).toContain('about 6 of its oldest');
    expect(await ends(69, `${shovel}exchange missing`)).toContain('does not exist');
    if (countsNacks) expect(await ends(69, `${shovel}queue strict`)).toContain('about 5 of 9 messages');
    const set = (code: number, key: string) => {
      const places = { 'src-uri': 'amqp:///kept', 'dest-uri': 'amqp:///kept', 'src-queue': 'from' };
      const value = JSON.stringify({ ...places, 'dest-exchange': 'amq.direct', 'dest-exchange-key': key });
      return ends(code, `set_parameter shovel s ${value}`, '', withoutHttp);
    };
    expect(await set(69, 'typo')).toContain('9 messages would be dropped');
    expect(await set(69, 'to.short')).toContain('about 6 of its oldest');
    await ends(0, `${via} to.wide --delete-after queue-length`);
    const arrived: string[] = [];
    await until('the shovel', async () => arrived.push(...(await left('wide'))) === 9);
    expect(arrived.toSorted()).toEqual(bodies(9));
  });
});
