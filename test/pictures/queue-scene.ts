import { connect } from 'amqplib';
import { asAdministrator } from '../hosts/as-administrator.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';

/** Gives the queue `orders` in `shop` policies, a dead letter queue and two workers. Returns a function that removes all. */
export async function startQueueScene(lab: Lab, host: LabHost): Promise<() => Promise<void>> {
  const { username, password } = lab;
  const api = asAdministrator(lab, host);
  const policy = (path: string, pattern: string, priority: number, definition: object) =>
    api('PUT', path, { pattern, priority, definition, 'apply-to': 'queues' });
  await api('PUT', 'vhosts/shop', {});
  await api('PUT', `permissions/shop/${username}`, { configure: '.*', write: '.*', read: '.*' });
  await policy('policies/shop/orders', '^orders$', 10, { 'max-length': 500_000, 'dead-letter-exchange': 'dlx' });
  await policy('policies/shop/one-day', '.*', 0, { 'message-ttl': 86_400_000 });
  await policy('operator-policies/shop/ceiling', '.*', 0, { 'max-length': 100_000 });
  const open = (name: string) =>
    connect(
      { hostname: host.address, username, password, vhost: 'shop' },
      { clientProperties: { connection_name: name } },
    );
  const connections = await Promise.all([open('checkout'), open('billing-1'), open('billing-2')]);
  const [publisher, ...workers] = connections;
  const channel = await publisher.createChannel();
  await channel.assertExchange('events', 'topic');
  await channel.assertExchange('dlx', 'fanout');
  await channel.assertQueue('orders', { arguments: { 'x-queue-type': 'quorum', 'x-delivery-limit': 5 } });
  await channel.assertQueue('orders.dead');
  await channel.bindQueue('orders', 'events', 'order.#');
  await channel.bindQueue('orders.dead', 'dlx', '');
  let isOver = false;
  for (const worker of workers) {
    const own = await worker.createChannel();
    await own.prefetch(10);
    await own.consume('orders', (message) => setTimeout(() => isOver || (message && own.ack(message)), 1000));
  }
  const timer = setInterval(() => channel.publish('events', 'order.created', Buffer.alloc(400)), 40);
  return async () => {
    isOver = true;
    clearInterval(timer);
    await Promise.all(connections.map((connection) => connection.close()));
    await api('DELETE', 'vhosts/shop');
  };
}
