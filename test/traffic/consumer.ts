import { setTimeout as wait } from 'node:timers/promises';
import type { ChannelModel } from 'amqplib';
import type { Queue } from './publisher.ts';
import { type Brokers, Sessions } from './sessions.ts';

/** In ms. Longer than a queue stays without a leader. */
const idleTimeout = 20_000;

/** Consumes and acknowledges every message of one run. */
export class Consumer {
  /** How often each number was received. */
  readonly consumed = new Map<number, number>();
  readonly sessions: Sessions;
  readonly #queue: Queue;
  readonly #run: string;
  #consuming = true;
  #latest = 0;
  readonly #ended: Promise<void>;

  constructor(brokers: Brokers, queue: Queue, run: string) {
    this.sessions = new Sessions(brokers);
    this.#queue = queue;
    this.#run = run;
    const wanted = () => this.#consuming;
    this.#ended = this.sessions.keep(wanted, (connection) => this.#consume(connection));
  }

  /** Resolves when all expected numbers have arrived, or when no message has arrived for `idleTimeout`. */
  async stop(expected: ReadonlySet<number>): Promise<void> {
    this.#latest = Date.now();
    while (this.#missing(expected) && Date.now() - this.#latest < idleTimeout) await wait(50);
    this.#consuming = false;
    await this.#ended;
  }

  async #consume(connection: ChannelModel): Promise<void> {
    const channel = await connection.createChannel();
    let failure: Error | undefined;
    channel.on('error', (error: Error) => {
      failure ??= error;
    });
    channel.on('close', () => {
      failure ??= new Error('the channel was closed');
    });
    await channel.assertQueue(this.#queue.name, { durable: true, arguments: this.#queue.arguments });
    await channel.prefetch(50);
    await channel.consume(this.#queue.name, (message) => {
      if (message === null) {
        failure ??= new Error('the consumer was cancelled');
        return;
      }
      this.#latest = Date.now();
      const number = Number(message.content.toString());
      // Discards messages from an earlier run.
      if (message.properties.correlationId === this.#run) {
        this.consumed.set(number, (this.consumed.get(number) ?? 0) + 1);
      }
      if (!failure) channel.ack(message);
    });
    while (this.#consuming) {
      if (failure) throw failure;
      await wait(50);
    }
  }

  #missing(expected: ReadonlySet<number>): boolean {
    for (const number of expected) if (!this.consumed.has(number)) return true;
    return false;
  }
}
