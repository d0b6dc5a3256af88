import { expect, onTestFinished } from 'vitest';
import { type MoveScene, range, there } from './scene.ts';

export const beside = `${there} --allow-queued-messages --allow-target-clients --allow-target-changes`;

/**
 * Lets green serve another application, with the queue `invoices` and one that blue has too. Returns a function that
 * connects as that application, and takes its messages from the head of both.
 */
export async function serveBilling({ vhost, green }: MoveScene, shared: string, args: object = {}) {
  const user = `${vhost}-billing`;
  await green.ask('PUT', 'vhosts/V', {});
  await green.ask('PUT', `users/${user}`, { password: 'secret', tags: '' });
  await green.ask('PUT', `permissions/V/${user}`, { configure: '.*', write: '.*', read: '.*' });
  onTestFinished(async () => void (await green.ask('DELETE', `users/${user}`)));
  const bodies = range(20).map((number) => `billing ${number}`);
  const before = await green.connect(user);
  for (const queue of ['invoices', shared]) {
    await before.channel.assertQueue(queue, { arguments: args });
    for (const body of bodies) before.channel.sendToQueue(queue, Buffer.from(body), { persistent: true });
  }
  await before.channel.waitForConfirms();
  return async () => {
    const { connection, channel } = await green.connect(user);
    for (const queue of ['invoices', shared]) {
      const taken: string[] = [];
      for (const _ of bodies) {
        const message = await channel.get(queue, { noAck: true });
        if (message) taken.push(String(message.content));
      }
      expect(taken, queue).toEqual(bodies);
    }
    await connection.close();
  };
}
