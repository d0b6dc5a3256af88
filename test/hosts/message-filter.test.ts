import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { type ChannelModel, type ConfirmChannel, type ConsumeMessage, connect } from 'amqplib';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { hasFeature } from '../../src/versions/capabilities.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { rabbitVersionAt } from '../lab/management.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { asAdministrator } from './as-administrator.ts';
import { range } from './move-scene.ts';
import { Operator } from './operator.ts';
import { runningMembers, toolSays } from './states.ts';

const vhost = 'filter';
const isAcme = (id: number) => id % 3 === 0;
const others = (count: number) => range(count).filter((id) => !isAcme(id));
const idOf = (body: string | Buffer): number => JSON.parse(String(body)).order.id;
const idsOfLines = (lines: string) => lines.split('\n').flatMap((line) => (line ? idOf(JSON.parse(line).payload) : []));

withLab('trixie', '--filter selects messages and leaves the others as they were', (lab) => {
  let operator: Operator;
  let connection: ChannelModel;
  let channel: ConfirmChannel;
  let version: string;
  /** rabbitctl asks the first host. The queues have their leader on the second, which never fails. */
  const host = (index: number) => lab().hosts[index] as LabHost;
  const words = (line: string) => [...line.split(' '), '-p', vhost];
  const ends = async (code: number, line: string) => {
    const ran = await operator.run(...words(line));
    expect(ran.code, `${line}\n${ran.stdout}${ran.stderr}`).toBe(code);
    return ran;
  };
  const fetched = async (line: string, code = 0) =>
    JSON.parse((await ends(code, `get_messages ${line} -o json`)).stdout).map(({ payload }: { payload: string }) =>
      idOf(payload),
    );
  const count = async (queue: string) => (await channel.checkQueue(queue)).messageCount;

  async function declare(queue: string, type: string, messages = 0, args = {}) {
    await channel.assertQueue(queue, { arguments: { 'x-queue-type': type, ...args } });
    await channel.bindQueue(queue, 'amq.direct', queue);
    for (const id of range(messages)) {
      const options = { persistent: true, headers: { tenant: isAcme(id) ? 'acme' : 'other' } };
      channel.publish('amq.direct', queue, Buffer.from(JSON.stringify({ order: { id } })), options);
    }
    await channel.waitForConfirms();
  }

  /** Empties the queue. A message that was published again would have come through another exchange. */
  async function take(queue: string, least: number, exchange = 'amq.direct') {
    await until(`${least} messages in ${queue}`, async () => (await count(queue)) >= least);
    const [wanted, messages]: [number, ConsumeMessage[]] = [await count(queue), []];
    const own = await connection.createChannel();
    await own.consume(queue, (message) => message && messages.push(message), { noAck: true });
    await until(`the messages of ${queue}`, () => messages.length >= wanted, { every: 20 });
    await own.close();
    expect(messages.filter(({ fields }) => fields.exchange !== exchange)).toEqual([]);
    return messages.map(({ content }) => idOf(content));
  }

  async function open() {
    const { username, password } = lab();
    connection = await connect({ hostname: host(1).address, username, password, vhost });
    channel = await connection.createConfirmChannel();
  }

  beforeAll(async () => {
    if ((await runningMembers(host(0))).length < 3) await lab().formCluster();
    operator = new Operator(lab(), { hosts: lab().hosts });
    await asAdministrator(lab(), host(1))('PUT', `vhosts/${vhost}`, {});
    await open();
    version = await rabbitVersionAt(host(1).address);
  });
  afterAll(async () => {
    await connection.close();
    operator.leave();
    await lab().reset();
  });

  test.each([
    ['classic', 'classic', {}],
    ['quorum', 'quorum', {}],
    ['limited', 'quorum', { 'x-delivery-limit': 30 }],
    ['single', 'classic', { 'x-single-active-consumer': true }],
  ])('searches keep the order of the queue %s', async (queue, type, args) => {
    await declare(queue, type, 2500, args);
    expect(await fetched(`${queue} --filter body.order.id>2400 --filter headers.tenant=acme --count 2`)).toEqual([
      2403, 2406,
    ]);
    expect(await fetched(`${queue} --filter body.order.id=40`)).toEqual([40]);
    const dry = await ends(0, `get_messages ${queue} --filter headers.tenant=acme --dry-run`);
    expect(dry).toMatchObject({ stderr: expect.stringMatching(/Searched 2500 messages .* found 834/) });
    expect(await fetched(`${queue} --filter body.order.id=0 --ack-mode ack_requeue_false`)).toEqual([0]);
    const file = `${operator.home}/${queue}.ndjson`;
    const dump = `dump-messages ${queue} --filter headers.tenant=acme --remove --file ${file}`;
    expect((await ends(0, `${dump} --dry-run`)).stderr).toContain('would move 833 messages');
    await ends(0, dump);
    expect(idsOfLines(readFileSync(file, 'utf8'))).toEqual(range(2500).filter(isAcme).slice(1));
    expect(await take(queue, 1666)).toEqual(others(2500));
  });

  test('a stream is searched by a dump, and --limit counts the matches', async () => {
    await declare('stream', 'stream', 300);
    const { stdout } = await ends(0, 'dump-messages stream --filter body.order.id>=250 --limit 3');
    expect(idsOfLines(stdout)).toEqual([250, 251, 252]);
    expect((await ends(65, 'get_messages stream --filter priority=1')).stderr).toContain('dump-messages');
  });

  test('one dead letter returns to its origin, and a rejected match is dead-lettered', async () => {
    await declare('dead', 'quorum');
    await declare('work', 'classic', 9, { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' });
    await fetched('work --filter body.order.id<6 --count 9 --ack-mode reject_requeue_false');
    await until('the dead letters', async () => (await count('dead')) === 6);
    const move = 'move-messages dead --to-origin --filter reason=rejected --filter queue=work --filter body.order.id=4';
    const plan = JSON.parse((await ends(0, `${move} --dry-run -o json`)).stdout);
    expect(plan.move).toMatchObject({ messages: 1, searched: 6, targets: [{ queue: 'work', messages: 1 }] });
    await ends(0, `${move} --yes`);
    await ends(2, `${move} --yes --detailed-exit-codes`);
    expect(await take('dead', 5, '')).toEqual([0, 1, 2, 3, 5]);
    expect(await fetched('work --filter body~order --count 9')).toEqual([6, 7, 8, 4]);
  });

  test('a move never takes the other messages past their delivery limit', async () => {
    await declare('tight', 'quorum', 4, { 'x-delivery-limit': 3 });
    await declare('wide', 'classic');
    const move = (id: number) => `move-messages tight --to wide --filter body.order.id=${id} --yes`;
    await ends(0, move(3));
    if (hasFeature(version, 'requeue_counts_as_delivery'))
      expect((await ends(69, `${move(0)} --api-only`)).stdout).toMatch(/Only\s+the\s+node\s+tool/);
    else {
      await ends(0, `move-messages plan tight --to wide --filter body.order.id=0 --api-only`);
      for (const _ of range(3)) {
        await until('the messages', async () => (await count('tight')) === 3);
        const own = await connection.createChannel();
        for (const _ of range(3)) await own.get('tight');
        await own.close();
      }
      await until('the messages', async () => (await count('tight')) === 3);
      await ends(69, `${move(0)} --api-only`);
    }
    expect((await ends(69, move(0))).stdout).toMatch(/dead-letter\s+3\s+messages/);
    if (hasFeature(version, 'requeue_counts_as_delivery')) {
      await ends(0, 'get_messages tight --filter body.order.id=9');
      for (const command of ['get_messages tight', 'dump-messages tight', 'move-messages tight --to wide'])
        await ends(69, `${command} --filter body.order.id=0 --dry-run --allow-message-loss`);
      const unconfirmed = await ends(69, 'move-messages tight --to wide --filter body.order.id=0 --allow-message-loss');
      expect(unconfirmed.stdout).toMatch(/and\s+--yes/);
    }
    expect((await take('tight', 3)).toSorted()).toEqual([0, 1, 2]);
  });

  test('a move is blocked while another client holds a message, unless it reaches its limit', async () => {
    await declare('busy', 'classic', 3);
    await declare('calm', 'classic');
    const own = await connection.createChannel();
    await own.get('busy');
    await ends(69, 'move-messages busy --to calm --filter body.order.id=0 --yes');
    await ends(0, 'move-messages busy --to calm --filter body.order.id=1 --limit 1 --yes');
    await own.close();
    expect(await take('busy', 2)).toEqual([0, 2]);
  });

  test('a move pauses if a new consumer takes matches from it', async () => {
    await declare('raided', 'classic', 30_000);
    await declare('spoils', 'classic');
    const child = operator.start(...words('move-messages raided --to spoils --filter headers.tenant=acme --yes'));
    onTestFinished(() => void child.kill('SIGKILL'));
    const ended = Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)]);
    await until('the first batch', async () => child.exitCode !== null || (await count('spoils')) > 0, { every: 5 });
    child.kill('SIGSTOP');
    const own = await connection.createChannel();
    await own.prefetch(30);
    await own.consume('raided', () => {});
    await own.checkQueue('raided');
    child.kill('SIGCONT');
    const [[code], ...output] = await ended;
    expect([code, output.join('')]).toEqual([75, expect.stringMatching(/another\s+client\s+took/)]);
    await own.close();
    await ends(0, 'move-messages resume');
    expect([await count('spoils'), await count('raided')]).toEqual([10_000, 20_000]);
  });

  test('a search that the memory of the broker stops is a partial answer', async () => {
    await declare('large', 'classic', 20_000);
    const limitTo = async (megabytes: number) => {
      await toolSays(host(1), 'set_vm_memory_high_watermark', 'absolute', `${megabytes}MB`);
      await until('the limit in the statistics', async () => {
        const node = await asAdministrator(lab(), host(0))('GET', `nodes/${host(1).node}`);
        return (node as { mem_limit: number }).mem_limit === megabytes * 1e6;
      });
    };
    onTestFinished(() => limitTo(4000));
    await limitTo(50);
    expect(await fetched('large --filter body~:(7|19999)\\} --count 2', 69)).toEqual([7]);
    await ends(69, 'dump-messages large --filter body.order.id=19999');
    expect(await take('large', 20_000)).toEqual(range(20_000));
  });

  test.each([
    ['kill', 'classic'],
    ['kill', 'quorum'],
    ['node failure', 'classic'],
    ['node failure', 'quorum'],
  ])('a %s during a move from a %s queue loses nothing', async (fault, type) => {
    const [source, target, total] = [`${fault[0]}-${type}`, `${fault[0]}-${type}-target`, 9000];
    await declare(source, type, total);
    await declare(target, 'quorum');
    const child = operator.start(...words(`move-messages ${source} --to ${target} --filter headers.tenant=acme --yes`));
    onTestFinished(() => void child.kill('SIGKILL'));
    const ended = Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)]);
    await until('the first batch', async () => child.exitCode !== null || (await count(target)) > 0, { every: 5 });
    child.kill(fault === 'kill' ? 'SIGKILL' : 'SIGSTOP');
    if (fault !== 'kill') {
      await host(0).killBroker();
      onTestFinished(() => host(0).startBroker());
      child.kill('SIGCONT');
    }
    const [[code], ...output] = await ended;
    expect(code, output.join('')).toBe(fault === 'kill' ? null : 75);
    const resumed = await operator.run(...words('move-messages resume'));
    // A quorum queue can keep the messages for the failed node. The move must not take them for gone.
    if (fault !== 'kill' && type === 'quorum' && resumed.code === 75) {
      expect(resumed.stdout + resumed.stderr).toContain('restart-node LEADER');
      console.log('The queue has kept the messages for the failed node.');
      await host(0).startBroker();
      await connection.close();
      await until('the restart of the leader', async () => {
        const restart = await operator.run('restart-node', host(1).node, '--yes');
        return restart.code === 0 || Promise.reject(new Error(restart.stdout + restart.stderr));
      });
      await open();
      await until('the messages', async () => (await count(source)) >= (total * 2) / 3);
      await ends(0, 'move-messages resume');
    } else expect(resumed.code, resumed.stdout + resumed.stderr).toBe(0);
    const moved = await take(target, total / 3, `${target}.rabbitctl`);
    expect([...new Set(moved)].toSorted((one, other) => one - other)).toEqual(range(total).filter(isAcme));
    const left = await take(source, (total * 2) / 3);
    expect(type === 'classic' ? left : left.toSorted((one, other) => one - other)).toEqual(others(total));
  });
});
