import { type Broker, publishAll } from './messages-kept.ts';
import { Sessions } from './sessions.ts';

/** Does what an application does after each connect: declares its durable queue, and publishes with confirms. */
export async function declareAndPublish(broker: Broker, queue: string, type: string, count = 1): Promise<void> {
  await new Sessions({ ...broker, addresses: [broker.address] }).once(async (connection) => {
    const channel = await connection.createChannel();
    await new Promise((resolve, reject) => {
      channel.on('error', reject);
      channel.assertQueue(queue, { durable: true, arguments: { 'x-queue-type': type } }).then(resolve, reject);
    });
  });
  await publishAll(broker, queue, count);
}
