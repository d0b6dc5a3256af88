// Each case shows that a stop is refused, and what it really deletes once the loss is accepted.

import { type ConfirmChannel, connect } from 'amqplib';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { quoteWords } from '../../../src/text/quote.ts';
import { programArgv } from '../../helpers/program.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { typeLine } from '../typed-lines.ts';

withLab('trixie', 'what a stop deletes', (lab) => {
  const host = (index: number) => lab().hosts[index] as LabHost;
  const type = async (line: string, code = 0) =>
    (await typeLine(lab(), `rabbitctl ${line}`, code)).replace(/\s+/g, ' ');
  beforeAll(async () => {
    await lab().reset();
    await lab().formCluster();
    return () => lab().reset();
  });

  async function channelOn(index: number): Promise<ConfirmChannel> {
    const { username, password } = lab();
    const link = (await connect({ hostname: host(index).address, username, password })).on('error', () => {});
    // A stop may have closed it.
    onTestFinished(() => link.close().catch(() => {}));
    return (await link.createConfirmChannel()).on('error', () => {});
  }

  async function fill(channel: ConfirmChannel, queue: string, options: object, persistent = true): Promise<void> {
    await channel.assertQueue(queue, options);
    for (let sent = 0; sent < 50; sent++) channel.sendToQueue(queue, Buffer.from('m'), { persistent });
    await channel.waitForConfirms();
  }

  /** Publishes 50 messages a second until the test ends. */
  function keepPublishing(channel: ConfirmChannel, queue: string): void {
    const timer = setInterval(() => channel.sendToQueue(queue, Buffer.from('m')), 20);
    channel.on('close', () => clearInterval(timer));
    onTestFinished(() => clearInterval(timer));
  }

  test('each command names the backlogs, and only those', async () => {
    const [channel, node] = [await channelOn(1), host(1).node];
    await fill(channel, 'durable', {}, false);
    await fill(channel, 'transient', { durable: false });
    await fill(channel, 'auto', { autoDelete: true });
    await fill(channel, 'kept', {});
    await fill(channel, 'own', { exclusive: true, durable: false });
    await channel.prefetch(1);
    await channel.consume('auto', () => {});
    for (const line of [`restart-node ${node}`, `stop-node ${node}`, 'stop-cluster', `-n ${node} stop_app`]) {
      const refusal = await type(`${line} --yes`, 69);
      for (const name of ['durable', 'transient', 'auto'])
        expect(refusal).toMatch(new RegExp(`${name} \\(50 messages|"${name}" in virtual host "/": loses 50`));
      expect(refusal).not.toMatch(/(kept|own)( \(50|" in)/);
    }
    expect(await type(`drain-node ${node} --yes`, 69)).toMatch(/waiting messages: auto \([^)]*\) Let/);
    expect(await type(`-n ${node} drain`, 69)).toMatch(/side effect queue "auto".*? last consumer Let/);

    await type(`-n ${node} stop_app --allow-message-loss`);
    await type(`-n ${node} stop_app`);
    await type(`-n ${node} start_app`);
    expect((await host(1).ctl('list_queues', 'name', 'messages')).stdout).toSatisfy(
      (rows: string) => /durable\t0/.test(rows) && /kept\t50/.test(rows) && !/auto|transient/.test(rows),
    );
  });

  test('messages that pass through do not block, and a late backlog pauses the run', async () => {
    // The queue is on the node, and its clients stay connected to another.
    const [channel, node] = [await channelOn(0), host(1).node];
    await (await channelOn(1)).assertQueue('passing', { durable: false });
    await channel.consume('passing', (message) => setTimeout(() => message && isOpen && channel.ack(message), 300));
    let isOpen = true;
    channel.on('close', () => (isOpen = false));
    keepPublishing(channel, 'passing');
    await until('a plan without blockers', () => type(`restart-node plan ${node}`));
    await type(`-n ${node} stop_app --dry-run`);

    const publish = ['publish_message', '--routing-key=durable', '--payload=late', '--properties={"delivery_mode":1}'];
    const hook = quoteWords(['--hook-before', JSON.stringify(programArgv(publish))]);
    const late = await type(`restart-node ${node} --yes --state-timeout drain=5 ${hook}`, 75);
    expect(late).toMatch(/Paused in drain.*durable \(1 message; they are not persistent\)/);
    await type(
      'restart-node resume --accept --yes --state-timeout drain=600 --allow-lost-consumers --allow-silent-clients',
    );
  });

  test('dead letters that flow need their own override', async () => {
    const [channel, node] = [await channelOn(0), host(1).node];
    const quorum = { 'x-queue-type': 'quorum' };
    for (const name of ['work', 'a', 'b', 'c']) await channel.assertQueue(name, { arguments: quorum });
    await channel.assertQueue('retry', {
      arguments: quorum,
      messageTtl: 1000,
      deadLetterExchange: '',
      deadLetterRoutingKey: 'work',
    });
    await until('a plan without blockers', () => type(`restart-node plan ${node}`));
    keepPublishing(channel, 'retry');
    await until('the blocker', () => type(`restart-node plan ${node} --allow-message-loss`, 69));
    for (const line of ['rolling-restart --yes', `stop-node ${node} --yes`, 'rebalance-leaders --yes'])
      expect(await type(line, 69)).toMatch(/dead-lettering now: retry .*--allow-dead-letter-loss/);
    await type(`restart-node plan ${node} --allow-dead-letter-loss`);
  });
});
