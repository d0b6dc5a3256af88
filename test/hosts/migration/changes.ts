import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Queue } from '../../../src/api/queues.ts';
import { closePort, openPorts } from '../../lab/firewall.ts';
import type { Lab } from '../../lab/lab.ts';
import { reportToStderr } from '../../lab/report.ts';
import { until } from '../../lab/until.ts';
import { runsTier } from '../../runner/tiers.ts';
import { Operator } from '../operator.ts';
import { bodies, numbers, Scene } from './scene.ts';
import { Traffic } from './traffic.ts';

const sweep = test.runIf(runsTier('all'));

/** Describes the tests of change-queue that kill no run. The shovel plugin must be enabled. */
export function describeChanges(lab: () => Lab): void {
  let scene: Scene;
  let traffic: Traffic;
  let operator: Operator;
  beforeEach(async () => {
    scene = await new Scene(lab()).open();
    scene.command = 'change-queue';
    traffic = new Traffic(scene);
    operator = new Operator(lab(), { hosts: [scene.host] });
  });
  afterEach(async () => {
    operator.leave();
    await traffic.stop();
    await scene.close();
  });

  const ends = async (code: number, ...argv: readonly string[]) => {
    const ran = await scene.migrate([...argv, '-p', scene.vhost]);
    expect(ran.code, ran.output).toBe(code);
    return ran;
  };
  const outage = (what: string, output: string) => reportToStderr(`  ${what}: ${/The downtime was.*/.exec(output)}`);
  const declare = async (queue: string, args: object) => {
    const connection = await scene.connect();
    const channel = (await connection.createChannel()).on('error', () => {});
    return channel.assertQueue(queue, { arguments: args }).finally(() => connection.close());
  };
  const typeAdvice = async (...report: readonly string[]) => {
    const { stdout, stderr } = await operator.run(...report);
    const lines = [...(stdout + stderr).matchAll(/rabbitctl( .*change-queue .*)/g)].map(([, words = '']) => words);
    const line = lines.find((words) => words.includes(scene.vhost));
    expect(line, stdout + stderr).toBeDefined();
    const typed = await operator.shell(`"$@" ${line} --yes`);
    expect(typed.code, typed.stdout + typed.stderr).toBe(0);
    return typed.stdout + typed.stderr;
  };

  test('a refused client works with its whole backlog after the command that declare_queue prints', async () => {
    const properties = { messageId: 'id', priority: 3, headers: { level: 3 } };
    const wanted = { 'x-max-length': 50_000, 'x-dead-letter-exchange': 'amq.direct', 'x-dead-letter-routing-key': '7' };
    await scene.fill('orders', 1000, { args: { 'x-message-ttl': 86_400_000 }, properties });
    await scene.client((channel) => channel.bindQueue('orders', 'amq.topic', 'orders.#'));
    const before = await scene.surroundings();
    await expect(declare('orders', wanted)).rejects.toThrow('inequivalent arg');
    outage(
      '1,000 messages',
      await typeAdvice('declare_queue', 'orders', '-p', scene.vhost, '--arguments', JSON.stringify(wanted)),
    );
    expect(await declare('orders', wanted)).toMatchObject({ messageCount: 1000 });
    const moved = await scene.drain('orders');
    expect([bodies(moved), await scene.surroundings()]).toEqual([numbers(1000), before]);
    expect(moved[0]).toMatchObject({ fields: { routingKey: 'orders' }, properties });
    await ends(2, 'orders', '--set', 'x-max-length=50000', '--detailed-exit-codes');
  });

  test.each([
    ['answers', true],
    ['drops all packets', false],
  ])('changes a quorum queue if the AMQP port %s', async (what, isOpen) => {
    const { host, vhost } = scene;
    await scene.fill('orders', 1000, { args: { 'x-queue-type': 'quorum' } });
    // With SSH, the run would prefer the node tool.
    const change = () =>
      operator.run('change-queue', 'orders', '-p', vhost, '--set', 'x-max-length=50000', '--api-only', '--yes');
    if (!isOpen) await closePort(host.name, 5672);
    const { code, stdout, stderr } = await change().finally(() => isOpen || openPorts(host.name));
    const output = stdout + stderr;
    expect(code, output).toBe(0);
    outage(`AMQP ${what}`, output);
    expect(output).toContain('with 1000 messages');
    expect(output).not.toMatch(/AMQP c|no connection|were refused|gained|fewer/);
    const log = await host.run(['sh', '-c', 'grep -h "rabbitctl (counting).*granted" /var/log/rabbitmq/*.log']);
    // The first login is only a try.
    const logins = log.stdout.split('\n').filter((line) => line.includes(vhost.slice(0, -4))).length;
    expect(isOpen ? logins > 1 : logins === 0, log.stdout).toBe(true);
    expect(bodies(await scene.drain('orders'))).toEqual(numbers(1000));
  });

  sweep('doctor leads to the cure while the refused client keeps trying, under traffic', async () => {
    await scene.fill('orders', 200);
    await traffic.start();
    const wanted = { 'x-max-length': 50_000 };
    await expect(declare('orders', wanted)).rejects.toThrow('inequivalent arg');
    let tries = 0;
    const accepted = until('the declaration', () => declare('orders', wanted).finally(() => tries++), {
      every: 500,
      seconds: 200,
    });
    await until('several refusals in the log', () => tries > 8);
    expect(await typeAdvice('doctor', scene.host.node)).not.toContain('clients were refused');
    expect(await accepted).toMatchObject({ messageCount: 200 });
    expect(await traffic.finish()).toMatchObject({ overtaken: [] });
    expect(bodies(await scene.drain('orders'))).toEqual(numbers(200));
  });

  sweep('classic to quorum and back, under traffic', async () => {
    await scene.fill('orders', 1000, { args: { 'x-queue-mode': 'lazy' } });
    await scene.fill('retry', 5, {
      args: { 'x-queue-type': 'quorum', 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'orders' },
    });
    await traffic.start();
    const before = await scene.surroundings();
    for (const type of ['quorum', 'classic']) {
      const { output } = await ends(0, '--pattern', '^(orders|live)$', '--queue-type', type);
      outage(`to ${type}`, output);
      expect(await scene.types()).toEqual({ orders: type, live: type, retry: 'quorum' });
      expect(await declare('orders', { 'x-queue-type': type })).toMatchObject({ messageCount: 1000 });
      await traffic.flows();
    }
    expect(await traffic.finish()).toMatchObject({ overtaken: [] });
    expect([bodies(await scene.drain('orders')), await scene.surroundings()]).toEqual([numbers(1000), before]);
    expect(bodies(await scene.drain('retry'))).toEqual(numbers(5));
  });

  sweep(
    'repairs a delay queue with the command that health prints, and changes one that refuses every fetch',
    async () => {
      const args = { 'x-queue-type': 'quorum', 'x-message-ttl': 300_000, 'x-expires': 310_000, 'x-delivery-limit': 5 };
      await scene.fill('delay_300000', 30, { args });
      await scene.fill('single', 30, { args: { 'x-queue-type': 'quorum', 'x-single-active-consumer': true } });
      // The first statistics can show the queue empty, and an empty queue may expire.
      await until('the statistics', async () => {
        const { consumers, messages } = await scene.in<Queue>('GET', 'queues/V/delay_300000');
        return consumers === 0 && messages === 30;
      });
      outage('quorum to classic', await typeAdvice('health'));
      expect((await ends(0, 'single', '--queue-type', 'classic')).output).toContain('loses transient messages');
      await declare('delay_300000', { 'x-message-ttl': 300_000, 'x-expires': 310_000 });
      for (const queue of ['delay_300000', 'single']) expect(bodies(await scene.drain(queue))).toEqual(numbers(30));
    },
  );

  sweep('a limit that drops messages needs the override, and refused arguments change nothing', async () => {
    await scene.fill('orders', 10);
    await scene.fill('events', 0, { args: { 'x-queue-type': 'stream' } });
    expect((await ends(69, 'events', '--set', 'x-max-age=1D')).output).toContain('it is a stream');
    const { stdout } = await ends(69, 'plan', 'orders', '--set', 'x-max-length=4', '-o', 'json');
    expect(JSON.parse(stdout)).toMatchObject({
      queues: [{ name: 'orders', old_type: 'classic', messages: 10, arguments: { 'x-max-length': 4 } }],
      verdicts: expect.arrayContaining([expect.objectContaining({ level: 'blocker', override: 'message-loss' })]),
    });
    expect((await ends(75, 'orders', '--set', 'x-overflow=sideways')).output).toContain('No queue was changed');
    expect((await ends(76, 'abort')).output).toContain('no queue was changed');
    await ends(0, 'orders', '--set', 'x-max-length=4', '--allow-message-loss');
    expect(await scene.in<Queue>('GET', 'queues/V/orders')).toMatchObject({ arguments: { 'x-max-length': 4 } });
    expect(bodies(await scene.drain('orders'))).toEqual(numbers(10).slice(6));
  });
}
