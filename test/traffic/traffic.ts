import { randomUUID } from 'node:crypto';
import { until } from '../lab/until.ts';
import { Consumer } from './consumer.ts';
import { Publisher, type Queue } from './publisher.ts';
import type { Brokers } from './sessions.ts';

export interface TrafficOptions extends Brokers {
  readonly queues: readonly Queue[];
}

export interface QueueReport {
  readonly queue: string;
  readonly confirmed: number;
  /** The number of distinct messages. */
  readonly consumed: number;
  /** Lost messages: confirmed but never consumed. */
  readonly missing: readonly number[];
  /** Consumed more than once. */
  readonly duplicates: number;
  /** The longest time between two confirms, in ms. */
  readonly longestGap: number;
  /** How often the publisher and the consumer reconnected. */
  readonly reconnects: number;
}

/** A publisher with confirms and a consumer for each queue. Both keep running through broker failures. */
export interface Traffic {
  /** Resolves once every queue has had another message confirmed and consumed. Throws after a minute. */
  flowing(): Promise<unknown>;
  /** Stops publishing, consumes the remaining messages and returns a report for each queue. */
  stop(): Promise<readonly QueueReport[]>;
}

/** Resolves once every queue has had a message confirmed and consumed. Each queue gets about 20 messages a second. */
export async function startTraffic(options: TrafficOptions): Promise<Traffic> {
  const lanes = options.queues.map((queue) => new Lane(options, queue));
  const flowing = () => Promise.all(lanes.map((lane) => lane.flowing()));
  try {
    await flowing();
  } catch (error) {
    await Promise.all(lanes.map((lane) => lane.stop()));
    throw error;
  }
  return { flowing, stop: () => Promise.all(lanes.map((lane) => lane.stop())) };
}

class Lane {
  readonly #queue: string;
  readonly #publisher: Publisher;
  readonly #consumer: Consumer;

  constructor(brokers: Brokers, queue: Queue) {
    const run = randomUUID();
    this.#queue = queue.name;
    this.#publisher = new Publisher(brokers, queue, run);
    this.#consumer = new Consumer(brokers, queue, run);
  }

  async flowing(): Promise<void> {
    const [confirmed, consumed] = [this.#publisher.confirmed.size, this.#consumer.consumed.size];
    const flows = () => this.#publisher.confirmed.size > confirmed && this.#consumer.consumed.size > consumed;
    try {
      await until(`messages to flow through ${this.#queue}`, flows, { seconds: 60, every: 20 });
    } catch (error) {
      throw new Error(`${this.#publisher.sessions.lastFailure}; ${this.#consumer.sessions.lastFailure}`, {
        cause: error,
      });
    }
  }

  async stop(): Promise<QueueReport> {
    await this.#publisher.stop();
    const { confirmed, longestGap } = this.#publisher;
    await this.#consumer.stop(confirmed);
    const { consumed } = this.#consumer;
    return {
      queue: this.#queue,
      confirmed: confirmed.size,
      consumed: consumed.size,
      missing: [...confirmed].filter((number) => !consumed.has(number)),
      duplicates: [...consumed.values()].reduce((sum, times) => sum + times - 1, 0),
      longestGap,
      reconnects: this.#publisher.sessions.opened + this.#consumer.sessions.opened - 2,
    };
  }
}
