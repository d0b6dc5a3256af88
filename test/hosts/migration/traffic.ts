import { setTimeout as sleep } from 'node:timers/promises';
import type { ConfirmChannel } from 'amqplib';
import { until } from '../../lab/until.ts';
import type { Scene } from './scene.ts';

const routes = [
  { exchange: '', key: 'live', headers: {} },
  { exchange: 'amq.topic', key: 'live.order', headers: {} },
  { exchange: 'amq.headers', key: '', headers: { kind: 'live', level: 3 } },
] as const;

/** A publisher with confirms and a single consumer on the queue `live`. Both reconnect all the time. */
export class Traffic {
  /** The virtual host of each client's next connection. */
  readonly places: { publisher: string; consumer: string };
  readonly confirmed: number[] = [];
  readonly consumed: number[] = [];
  readonly #running = { publisher: true, consumer: true };
  #clients: readonly Promise<void>[] = [];
  #next = 0;

  readonly scene: Scene;

  constructor(scene: Scene) {
    this.scene = scene;
    this.places = { publisher: scene.vhost, consumer: scene.vhost };
  }

  async start(): Promise<this> {
    await this.scene.client(async (channel) => {
      await channel.assertQueue('live');
      await channel.bindQueue('live', 'amq.topic', 'live.*');
      await channel.bindQueue('live', 'amq.headers', '', { 'x-match': 'all', ...routes[2].headers });
    });
    this.#clients = [
      this.#reconnect('publisher', (channel) => this.#publish(channel)),
      this.#reconnect('consumer', (channel) => this.#consume(channel)),
    ];
    await this.flows();
    return this;
  }

  /** Waits until a message that is published from now on has been consumed. */
  async flows(): Promise<void> {
    const first = this.#next + 2 * routes.length;
    await until('new messages to be consumed', () => this.consumed.some((number) => number > first));
  }

  /** Throws unless every confirmed message is consumed. `overtaken` considers only the first delivery of each. */
  async finish(): Promise<{ duplicates: number; overtaken: readonly number[] }> {
    await this.flows();
    this.#running.publisher = false;
    await this.#clients[0];
    await until('every confirmed message', () => {
      const seen = new Set(this.consumed);
      const lost = this.confirmed.filter((number) => !seen.has(number));
      if (lost.length > 0) throw new Error(`${lost.length} are missing, such as ${lost[0]}`);
      return true;
    });
    await this.stop();
    const [seen, confirmed] = [new Set(this.consumed), new Set(this.confirmed)];
    const firsts = [...seen].filter((number) => confirmed.has(number));
    const overtaken = firsts.filter((number, at) => number < (firsts[at - 1] ?? 0));
    return { duplicates: this.consumed.length - seen.size, overtaken };
  }

  async stop(): Promise<void> {
    Object.assign(this.#running, { publisher: false, consumer: false });
    await Promise.all(this.#clients);
  }

  async #reconnect(role: 'publisher' | 'consumer', work: (channel: ConfirmChannel) => Promise<void>): Promise<void> {
    while (this.#running[role]) {
      // Refusals and closed connections are expected; `finish` judges the outcome.
      const connection = await this.scene.connect(this.places[role]).catch(() => undefined);
      if (connection !== undefined) {
        const closed = new Promise((resolve) => connection.once('close', resolve));
        const session = async () => {
          const channel = (await connection.createConfirmChannel()).on('error', () => {});
          await channel.checkQueue('live');
          await work(channel);
          await channel.close();
        };
        await Promise.race([
          closed,
          session()
            .finally(() => connection.close())
            .catch(() => {}),
        ]);
      }
      await sleep(150);
    }
  }

  async #publish(channel: ConfirmChannel): Promise<void> {
    for (const { exchange, key, headers } of Array.from({ length: 20 }, () => routes).flat()) {
      const number = this.#next++;
      channel.publish(exchange, key, Buffer.from(String(number)), { persistent: true, headers });
      await channel.waitForConfirms();
      this.confirmed.push(number);
      await sleep(10);
    }
  }

  /** Ends by closing its channel: after a cancel, a quorum queue of 3.10 puts a message in flight behind the others. */
  async #consume(channel: ConfirmChannel): Promise<void> {
    let isConsuming = true;
    await channel.prefetch(10);
    await channel.consume('live', (message) => {
      if (message === null || !isConsuming) return;
      this.consumed.push(Number(message.content));
      channel.ack(message);
    });
    await sleep(700);
    isConsuming = false;
  }
}
