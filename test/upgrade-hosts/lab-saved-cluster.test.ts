import { type ConfirmChannel, connect } from 'amqplib';
import { expect, test } from 'vitest';
import { runningMembers } from '../hosts/states.ts';
import type { Lab } from '../lab/lab.ts';
import { saveCluster } from '../lab/saved-cluster.ts';
import { withLab } from '../lab/with-lab.ts';

withLab('trixie', 'a saved cluster', (lab) => {
  test('restores members, files and messages, even on powered-off or partitioned hosts', async () => {
    const { hosts } = lab();
    const [first, second, third] = hosts;
    if (!first || !second || !third) throw new Error('three hosts are needed');
    await lab().reset();
    await lab().formCluster();
    await second.run(['sh', '-c', 'echo before > /etc/canary']);
    await publishOne(lab(), 'kept');
    const saved = await saveCluster(lab());
    await first.ctl('purge_queue', 'kept');
    await second.run(['sh', '-c', 'rm /etc/canary; echo after > /etc/other']);
    await third.ctl('stop_app');
    await third.ctl('reset');
    await third.partitionFrom([first]);
    await first.powerOff();
    await saved.layBack();
    const all = hosts.map(({ node }) => node);
    for (const host of hosts) expect(await runningMembers(host)).toEqual(all);
    expect(await takeOne(lab(), 'kept')).toBe('message');
    expect((await second.run(['cat', '/etc/canary', '/etc/other'])).stdout).toBe('before\n');
  });
});

/** Declares a quorum queue and publishes one message to it. */
function publishOne(lab: Lab, queue: string): Promise<void> {
  return withChannel(lab, async (channel) => {
    await channel.assertQueue(queue, { durable: true, arguments: { 'x-queue-type': 'quorum' } });
    channel.sendToQueue(queue, Buffer.from('message'), { persistent: true });
    await channel.waitForConfirms();
  });
}

function takeOne(lab: Lab, queue: string): Promise<string | undefined> {
  return withChannel(lab, async (channel) => {
    const message = await channel.get(queue, { noAck: true });
    return message ? message.content.toString() : undefined;
  });
}

async function withChannel<T>(lab: Lab, work: (channel: ConfirmChannel) => Promise<T>): Promise<T> {
  const connection = await connect(`amqp://${lab.username}:${lab.password}@${lab.hosts[0]?.address}`);
  try {
    return await work(await connection.createConfirmChannel());
  } finally {
    await connection.close();
  }
}
