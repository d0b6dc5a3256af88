import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { type Channel, connect } from 'amqplib';
import { expect, onTestFinished, test } from 'vitest';
import { isDenied } from '../../src/versions/version-requirements.ts';
import { installMissing } from '../lab/debian-packages.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { rabbitVersionAt } from '../lab/management.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { startApplication } from '../traffic/application.ts';
import { asAdministrator } from './as-administrator.ts';
import { clusterOfTwo } from './cluster-of-two.ts';
import type { Operator } from './operator.ts';

withLab('trixie', 'consumers whose queue ends with its node', (lab) => {
  let [first, second, operator] = [] as unknown as [LabHost, LabHost, Operator];
  clusterOfTwo(lab, (hosts) => ({ first, second, operator } = hosts));
  const target = ({ address }: LabHost) => ({ hostname: address, username: lab().username, password: lab().password });
  const consumed = async () =>
    ((await asAdministrator(lab(), first)('GET', 'consumers')) as { queue: { name: string } }[]).map(
      ({ queue }) => queue.name,
    );
  const awaitConsumer = (name: string) => until(`a consumer of ${name}`, async () => (await consumed()).includes(name));

  /** Like NestJS, it ignores a cancel, and declares its queue on each new connection. */
  const subscribing = (name: string) => async (channel: Channel) => {
    await channel.assertQueue(name, { durable: false });
    await channel.consume(name, () => {});
  };

  /** Creates a queue on the second node, and consumes from it through the first. */
  async function consumeAcross(name: string, reconnects = true): Promise<void> {
    const declaring = await connect(target(second));
    await (await declaring.createChannel()).assertQueue(name, { durable: false });
    await declaring.close();
    if (reconnects) startApplication(target(first), subscribing(name));
    else {
      const connection = (await connect(target(first))).on('error', () => {});
      onTestFinished(() => void Promise.allSettled([connection.close()]));
      await subscribing(name)(await connection.createChannel());
    }
    await awaitConsumer(name);
  }

  test('a restart revives the one that reconnects, and pauses for the other until the advice is typed', async ({
    skip,
  }) => {
    skip(isDenied('transient_nonexcl_queues', lab().version), 'this version has no transient queues');
    await consumeAcross('pricing');
    await consumeAcross('deaf', false);
    const paused = await operator.run('restart-node', second.node, '--yes', '--state-timeout', 'watch-clients=10');
    expect(paused.code, paused.stdout + paused.stderr).toBe(75);
    expect(paused.stdout).toContain('cancels the consumers of its classic queues');
    expect(paused.stderr).toMatch(/user ops at [\d.]+: queue deaf no longer exists, and messages for it are dropped/);
    await awaitConsumer('pricing');
    const accept = /To accept these lost consumers.*?: rabbitctl (.*)/.exec(paused.stderr)?.[1];
    const resumed = await operator.shell(`"$@" ${accept}`);
    expect(resumed.code, resumed.stdout + resumed.stderr).toBe(0);
  });

  const restartSecond = () => operator.run('restart-node', second.node, '--yes', '--state-timeout', 'watch-clients=20');

  async function declareOnSecond(name: string) {
    const connection = (await connect(target(second))).on('error', () => {});
    const channel = await connection.createChannel();
    await channel.assertQueue(name);
    onTestFinished(async () => void (await asAdministrator(lab(), first)('DELETE', `queues/%2F/${name}`)));
    return { connection, channel };
  }

  test.runIf(runsTier('all'))('a restart spares a new connection that owns an exclusive queue', async () => {
    const worker = await declareOnSecond('jobs');
    await worker.channel.consume('jobs', () => {});
    await awaitConsumer('jobs');
    // The worker comes back at the drain, and its stop then cancels it. For the run, this could be any client.
    const returned = new Promise((done) => worker.connection.on('close', done)).then(async () => {
      const connection = (await connect(target(first))).on('error', () => {});
      onTestFinished(() => void Promise.allSettled([connection.close()]));
      const channel = await connection.createConfirmChannel();
      await channel.assertQueue('replies', { exclusive: true, durable: false });
      channel.sendToQueue('replies', Buffer.from('kept'));
      await channel.waitForConfirms();
      await channel.consume('jobs', () => {});
      return channel;
    });
    const paused = await restartSecond();
    expect(paused.code, paused.stdout + paused.stderr).toBe(75);
    expect(paused.stderr).toMatch(/left 1 connection open.*queue jobs has no consumer/s);
    expect(await (await returned).checkQueue('replies')).toMatchObject({ messageCount: 1 });
    await (await returned).consume('jobs', () => {});
    expect(await operator.run('restart-node', 'resume', '--yes')).toMatchObject({ code: 0 });
  });

  test.runIf(runsTier('all'))('a restart notices a cancelled consumer of AMQP 1.0', async () => {
    await installMissing(['python3-qpid-proton'], () => {});
    await (await declareOnSecond('modern')).connection.close();
    const program = join(import.meta.dirname, 'amqp10-consumer.py');
    const client = spawn('/usr/bin/python3', [program], { stdio: ['pipe', 'inherit', 'inherit'] });
    onTestFinished(() => void client.kill());
    client.stdin.end(JSON.stringify({ ...target(first), queue: 'modern' }));
    await awaitConsumer('modern');
    await until('the client to be listed', async () =>
      JSON.stringify(await asAdministrator(lab(), first)('GET', 'connections')).includes('AMQP 1-0'),
    );
    const ended = await restartSecond();
    const text = ended.stdout + ended.stderr;
    if ((await rabbitVersionAt(first.address)).startsWith('4.0.')) {
      expect([ended.code, text], text).toEqual([75, expect.stringMatching(/It cannot close.*modern has no consumer/s)]);
      expect(await operator.run('restart-node', 'resume', '--yes', '--allow-lost-consumers')).toMatchObject({
        code: 0,
      });
    } else {
      expect([ended.code, text], text).toEqual([0, expect.stringContaining('closed 1 connection')]);
      await awaitConsumer('modern');
    }
  });

  test.runIf(runsTier('all'))('a restart expects no consumer that only the statistics still list', async () => {
    const { connection, channel } = await declareOnSecond('left');
    await channel.consume('left', () => {});
    await awaitConsumer('left');
    // The broker's race cannot be provoked, so this puts its result back into the statistics.
    const evaluate = async (expression: string) =>
      expect(await operator.run('eval', '-n', second.node, expression)).toMatchObject({ code: 0 });
    await evaluate('persistent_term:put(left, ets:tab2list(consumer_stats)).');
    await connection.close();
    await until('the consumer to leave', async () => !(await consumed()).includes('left'));
    await evaluate('sys:suspend(rabbit_mgmt_gc), ets:insert(consumer_stats, persistent_term:get(left)).');
    await awaitConsumer('left');
    const { code, stdout, stderr } = await restartSecond();
    expect([code, stdout + stderr], stdout + stderr).toEqual([0, expect.not.stringMatching(/unknown user|come back/)]);
  });

  test.runIf(runsTier('all')).each(['stop-node', 'remove-node'])('%s revives one too', async (command) => {
    await consumeAcross(command);
    const overrides = command === 'remove-node' ? ['--allow-queue-loss'] : [];
    const { code, stdout, stderr } = await operator.run(command, second.node, '--yes', ...overrides);
    expect([code, stderr], stdout + stderr).toEqual([0, expect.stringContaining('closed 1 connection')]);
    await awaitConsumer(command);
    if (command === 'stop-node') expect(await operator.run('start-node', second.node)).toMatchObject({ code: 0 });
  });
});
