import type { Socket } from 'node:net';
import { type Channel, type ChannelModel, type ConsumeMessage, connect, type Options } from 'amqplib';

type Handler = (channel: Channel, message: ConsumeMessage) => void;

const body = Buffer.from('x');
const quorum = { 'x-queue-type': 'quorum' };
const single = { 'x-single-active-consumer': true };
const acknowledges: Handler = (channel, message) => channel.ack(message);
const rejects: Handler = (channel, message) => channel.reject(message, false);
const rejectsEvery =
  (nth: number): Handler =>
  (channel, message) =>
    (message.fields.deliveryTag % nth === 0 ? rejects : acknowledges)(channel, message);

/** Starts clients in one virtual host. A connection has the name of its queue. */
export async function openTraffic(login: Options.Connect) {
  const connections: ChannelModel[] = [];
  const timers = new Set<NodeJS.Timeout>();
  const open = async (name: string) => {
    const connection = await connect({ ...login, heartbeat: 0 }, { clientProperties: { connection_name: name } });
    // The advice closes connections.
    connection.on('error', () => {});
    connections.push(connection);
    return connection;
  };
  const publisher = await (await open('publisher')).createConfirmChannel();
  const sockets: Socket[] = [];
  const every = (ms: number, action: () => unknown) => timers.add(setInterval(action, ms));
  const after =
    (ms: number): Handler =>
    (channel, message) =>
      void timers.add(setTimeout(() => channel.ack(message), ms));
  const declare = (queue: string, args: object = {}) => publisher.assertQueue(queue, { arguments: args });
  const feed = (key: string, exchange = '') => every(200, () => publisher.publish(exchange, key, body));

  async function fill(queue: string, count: number, content = body) {
    for (let sent = 0; sent < count; sent++) publisher.sendToQueue(queue, content);
    await publisher.waitForConfirms();
  }
  async function consume(queue: string, handle: Handler, options: Options.Consume = {}) {
    const channel = await (await open(queue)).createChannel();
    await channel.prefetch(1);
    await channel.consume(queue, (message) => message && handle(channel, message), options);
    return channel;
  }
  async function bind(exchange: string, type: string, key: string, queue: string) {
    await publisher.assertExchange(exchange, type);
    await publisher.bindQueue(queue, exchange, key);
  }
  /** Messages enter through a topic with a wildcard, so only their arrival shows whether their key has a route. */
  async function rejectedTopic(queue: string, boundKey: string) {
    await declare(queue, { 'x-dead-letter-exchange': `${queue}-dlx` });
    await declare(`${queue}-parked`);
    await bind(`${queue}-in`, 'topic', 'order.*', queue);
    await bind(`${queue}-dlx`, 'direct', boundKey, `${queue}-parked`);
    await consume(queue, rejects);
    feed('order.new', `${queue}-in`);
  }

  async function healthy() {
    for (const [type, args] of Object.entries({ classic: {}, quorum })) {
      await declare(`auto-${type}`, args);
      await consume(`auto-${type}`, () => {}, { noAck: true });
      await declare(`picky-${type}`, { ...args, 'x-message-ttl': 600_000 });
      await consume(`picky-${type}`, rejectsEvery(100));
      await declare(`single-${type}`, { ...args, ...single });
      await fill(`single-${type}`, 50);
      for (const _ of [1, 2]) await consume(`single-${type}`, after(20_000));
      await declare(`bursts-${type}`, args);
      await consume(`bursts-${type}`, after(20));
      every(25_000, () => fill(`bursts-${type}`, 500));
      await declare(`retried-${type}`, { ...args, 'x-dead-letter-exchange': `retry-${type}` });
      const back = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': `retried-${type}` };
      await declare(`wait-${type}`, { ...args, ...back, 'x-message-ttl': 15_000 });
      await bind(`retry-${type}`, 'direct', `retried-${type}`, `wait-${type}`);
      await consume(`retried-${type}`, (channel, message) =>
        (message.properties.headers?.['x-death'] ? acknowledges : rejects)(channel, message),
      );
      await declare(`late-${type}`, args);
      await fill(`late-${type}`, 500);
      for (const kind of ['auto', 'picky', 'retried']) feed(`${kind}-${type}`);
    }
    await declare('slow');
    await consume('slow', after(400));
    feed('slow');
    await rejectedTopic('kept', 'order.new');
    await consume('kept-parked', acknowledges);
    await declare('stream', { 'x-queue-type': 'stream' });
    await fill('stream', 2000);
    // This client reads 100 kB a second, so its queue delivers in batches that are minutes apart.
    await declare('trickle');
    const { connection } = await consume('trickle', () => {}, { noAck: true });
    const socket = (connection as unknown as { stream: Socket }).stream.removeAllListeners('readable').pause();
    every(100, () => socket.read(10_000));
    sockets.push(socket);
    await fill('trickle', 900, Buffer.alloc(50_000));
  }

  async function faulty() {
    await declare('mail', { 'x-dead-letter-exchange': 'failed' });
    await declare('parked');
    await bind('in', 'direct', 'send', 'mail');
    await bind('failed', 'direct', 'park', 'parked');
    await consume('mail', rejects);
    feed('send', 'in');
    await rejectedTopic('orders', 'order.old');

    const keeping = { 'x-message-ttl': 500, 'x-overflow': 'reject-publish', 'x-dead-letter-strategy': 'at-least-once' };
    for (const [name, next] of [
      ['long', 'short'],
      ['short', 'long'],
    ] as const) {
      await declare(name, { ...quorum, ...keeping, 'x-dead-letter-exchange': next });
      await bind(name, 'fanout', '', name);
    }
    await fill('long', 20);

    // On 4.0.5, the handover fails if the active consumer returns its last message after a better one has subscribed.
    await declare('handover', { ...quorum, ...single, 'x-delivery-limit': -1 });
    await fill('handover', 82);
    const { promise: first, resolve } = Promise.withResolvers<ConsumeMessage>();
    const old = await consume('handover', (channel, message) =>
      message.fields.deliveryTag === 1 ? resolve(message) : channel.ack(message),
    );
    const message = await first;
    await consume('handover', acknowledges, { priority: 10 });
    old.nack(message);

    // One limit for the whole channel, as Celery sets it: the job from one queue keeps the other queue waiting.
    const shared = await (await open('shared')).createChannel();
    await shared.prefetch(1, true);
    for (const queue of ['shared-busy', 'shared-waiting']) {
      await declare(queue);
      await fill(queue, 50);
      await shared.consume(queue, () => {});
    }
  }

  return {
    healthy,
    faulty,
    /** Subscribes to a backlog that has had no consumer, and takes it slowly or at once. */
    joinLate: async () => {
      await consume('late-classic', () => {}, { noAck: true });
      await consume('late-quorum', after(100));
    },
    close: async () => {
      for (const timer of timers) clearTimeout(timer);
      for (const socket of sockets) socket.destroy(new Error('the test has ended'));
      await Promise.allSettled(connections.map((connection) => connection.close()));
    },
  };
}
