import { setTimeout as sleep } from 'node:timers/promises';
import type { ConfirmChannel } from 'amqplib';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { Sessions } from '../../traffic/sessions.ts';

/** The application of a case. It numbers its messages, and knows which of them the cluster owes it. */
export class Clients {
  readonly owed = new Set<number>();
  /** While this is set, the fault alone may lose what the cluster confirms. */
  areExposed = false;
  #next = 0;
  #isRunning = true;
  readonly #background: Promise<void>[] = [];

  public vhost: string;
  readonly login: { readonly username: string; readonly password: string };

  constructor(vhost: string, login: { readonly username: string; readonly password: string }) {
    this.vhost = vhost;
    this.login = login;
  }

  /** Works on a new connection. Throws if that fails, or takes longer than `seconds`. */
  async through<T>(host: LabHost, work: (channel: ConfirmChannel) => Promise<T>, seconds = 60): Promise<T> {
    let result: T | undefined;
    const timeOut = async () => {
      await sleep(seconds * 1000, undefined, { ref: false });
      throw new Error(`${host.node} did not answer within ${seconds} s`);
    };
    await this.#sessions(host).once(async (connection) => {
      // The call that closes a channel fails with the same error.
      const done = connection.createConfirmChannel().then((channel) => work(channel.on('error', () => {})));
      result = await Promise.race([done, timeOut()]);
    });
    return result as T;
  }

  /** Publishes to amq.direct. Throws unless a queue confirms every message. */
  async publish(channel: ConfirmChannel, key: string, count: number, options: object = {}): Promise<void> {
    // The broker also confirms a message that no queue took.
    const returned = new Set<number>();
    channel.removeAllListeners('return').on('return', ({ content }) => returned.add(Number(content)));
    const properties = { persistent: true, mandatory: true, ...options };
    const wasExposed = this.areExposed;
    for (let sent = 0; sent < count; sent++) {
      const number = this.#next++;
      channel.publish('amq.direct', key, Buffer.from(String(number)), properties, (error) => {
        if (!error && !returned.has(number) && !wasExposed && !this.areExposed) this.owed.add(number);
      });
    }
    await channel.waitForConfirms();
    if (returned.size > 0) throw new Error(`no queue took ${returned.size} messages for ${key}`);
  }

  /** Publishes five messages a second through any node, until `stop`. */
  keepPublishing(hosts: readonly LabHost[], key: string): void {
    const publish = async (channel: ConfirmChannel) => {
      for (let sent = 0; sent < 15 && this.#isRunning; sent++)
        await this.publish(channel, key, 1).then(() => sleep(200));
    };
    const visitHosts = async () => {
      // Refusals are expected here. The case judges the service at the moments when it is due.
      for (let turn = 0; this.#isRunning; turn++)
        await this.through(hosts[turn % hosts.length] as LabHost, publish, 8).catch(() => sleep(1000));
    };
    this.#background.push(visitHosts());
  }

  /** Keeps idle connections to another virtual host, until `stop`. Autoheal prefers the side with more clients. */
  crowd(host: LabHost): void {
    const idle = async () => {
      while (this.#isRunning) await sleep(200);
    };
    for (let count = 0; count < 4; count++)
      this.#background.push(this.#sessions(host, '/').keep(() => this.#isRunning, idle));
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#background);
  }

  /** Takes all messages of a queue, and returns their numbers. */
  takeAll(host: LabHost, queue: string): Promise<readonly number[]> {
    return this.through(host, async (channel) => {
      const numbers: number[] = [];
      const { messageCount } = await channel.checkQueue(queue);
      await channel.prefetch(500);
      await channel.consume(queue, (message) => {
        if (message === null) return;
        numbers.push(Number(message.content));
        channel.ack(message);
      });
      await until(`the ${messageCount} messages of ${queue}`, () => numbers.length >= messageCount, { seconds: 50 });
      for (let before = -1; before < numbers.length; await sleep(500)) before = numbers.length;
      return numbers;
    });
  }

  #sessions({ address }: LabHost, vhost = this.vhost): Sessions {
    return new Sessions({ ...this.login, vhost, addresses: [address] });
  }
}
