import { setTimeout as wait } from 'node:timers/promises';
import { type ChannelModel, connect } from 'amqplib';

export interface Brokers {
  /** The addresses of all nodes, which are tried in turn. The port is 5672 unless an address has one. */
  readonly addresses: readonly string[];
  readonly username: string;
  readonly password: string;
  /** `/` by default. */
  readonly vhost?: string;
}

/** Connects to the nodes in turn, and reconnects when a node fails. */
export class Sessions {
  readonly #brokers: Brokers;
  #next: number;
  #opened = 0;
  #lastFailure = '';

  constructor(brokers: Brokers) {
    this.#brokers = brokers;
    this.#next = Math.floor(Math.random() * brokers.addresses.length);
  }

  /** How many connections were opened. */
  get opened(): number {
    return this.#opened;
  }

  /** Why the latest connection ended; empty when none has. */
  get lastFailure(): string {
    return this.#lastFailure;
  }

  /** Calls `work` with a new connection while `wanted()` is true. Failures are expected; the last one is recorded. */
  async keep(wanted: () => boolean, work: (connection: ChannelModel) => Promise<void>): Promise<void> {
    while (wanted()) {
      try {
        await this.once(work);
      } catch (error) {
        this.#lastFailure = error instanceof Error ? error.message : String(error);
        await wait(100);
      }
    }
  }

  /** Calls `work` with a new connection and closes it. Rejects as soon as the connection breaks. */
  async once(work: (connection: ChannelModel) => Promise<void>): Promise<void> {
    const { addresses, username, password, vhost = '/' } = this.#brokers;
    const address = addresses[this.#next++ % addresses.length];
    const url = `amqp://${username}:${password}@${address}/${encodeURIComponent(vhost)}?heartbeat=5`;
    const connection = await connect(url, { timeout: 3000 });
    this.#opened++;
    const broken = new Promise<never>((_, reject) => {
      connection.on('error', reject);
      connection.on('close', () => reject(new Error(`${address} closed the connection`)));
    });
    try {
      await Promise.race([work(connection), broken]);
    } finally {
      // A node that is stopping may never answer the close.
      await Promise.race([connection.close().catch(() => {}), wait(2000, undefined, { ref: false })]);
    }
  }
}
