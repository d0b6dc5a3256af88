import { type ConfirmChannel, connect, type Message, type Options } from 'amqplib';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { asAdministrator } from '../as-administrator.ts';

/** One of two clusters of one node. Its application has the name of the virtual host. */
export class Broker {
  readonly name: string;
  readonly lab: Lab;
  readonly host: LabHost;
  readonly vhost: string;

  constructor(name: string, lab: Lab, host: LabHost, vhost: string) {
    this.name = name;
    this.lab = lab;
    this.host = host;
    this.vhost = vhost;
  }

  /** The entry of this cluster in a config file. */
  configEntry(withSsh = false): string {
    const { name, lab, host } = this;
    return `[clusters.${name}]
nodes = ["${host.node}"]
api = { url = "http://${host.address}:15672", username = "${lab.username}", password_file = "${lab.passwordFile}" }
${withSsh ? `ssh = { host = "${host.address}", user = "ops", sudo = true, config_file = "${lab.sshConfigFile}" }` : 'api_only = true'}
`;
  }

  /** Creates the virtual host and its application. */
  async create(): Promise<void> {
    await this.ask('PUT', 'vhosts/V', {});
    await this.ask('PUT', 'users/V', { password: 'secret', tags: '' });
    await this.ask('PUT', 'permissions/V/V', { configure: '.*', write: '.*', read: '.*' });
  }

  /** Deletes them, and all that a run has stored. */
  async remove(): Promise<void> {
    const stored = ['lock', 'plan', 'vhost_moves'].map((name) => `global-parameters/rabbitctl_${name}`);
    await Promise.allSettled(['vhosts/V', 'users/V', ...stored].map((path) => this.ask('DELETE', path)));
  }

  /** `V` in the path is the virtual host. */
  ask<T = Record<string, unknown>>(method: string, path: string, body?: unknown): Promise<T> {
    return asAdministrator(this.lab, this.host)(method, path.replace(/\bV\b/g, this.vhost), body) as Promise<T>;
  }

  async connect(username = this.vhost, password = 'secret') {
    const connection = await connect({ hostname: this.host.address, vhost: this.vhost, username, password });
    connection.on('error', () => {});
    return { connection, channel: (await connection.createConfirmChannel()).on('error', () => {}) };
  }

  async use<T>(work: (channel: ConfirmChannel) => Promise<T> | T): Promise<T> {
    const { connection, channel } = await this.connect();
    try {
      const made = await work(channel);
      await channel.waitForConfirms();
      return made;
    } finally {
      await connection.close();
    }
  }

  serves(): Promise<boolean> {
    return this.use(() => true).catch(() => false);
  }

  /** Declares a queue, and publishes the numbers below `count` through an exchange. */
  fill(queue: string, count: number, args: object = {}, properties: Options.Publish = {}): Promise<void> {
    return this.use(async (channel) => {
      await channel.assertQueue(queue, { arguments: args });
      await channel.bindQueue(queue, 'amq.direct', `to ${queue}`);
      for (let number = 0; number < count; number++)
        channel.publish('amq.direct', `to ${queue}`, Buffer.from(String(number)), { persistent: true, ...properties });
    });
  }

  take(queue: string): Promise<readonly Message[]> {
    return this.use(async (channel) => {
      const { messageCount } = await channel.checkQueue(queue);
      const taken: Message[] = [];
      await channel.prefetch(1000);
      await new Promise<void>((resolve) => {
        if (messageCount === 0) return resolve();
        void channel.consume(queue, (message) => {
          if (message === null) return;
          channel.ack(message);
          if (taken.push(message) === messageCount) resolve();
        });
      });
      await channel.checkQueue(queue);
      return taken;
    });
  }

  async numbers(queue: string): Promise<readonly number[]> {
    return (await this.take(queue)).map(({ content }) => Number(content));
  }

  /** The users, locks and records of rabbitctl, apart from the record of a closed virtual host. */
  async leftovers(): Promise<readonly string[]> {
    const lists = await Promise.all(
      ['users', 'global-parameters'].map((list) => this.ask<{ name: string }[]>('GET', list)),
    );
    return lists.flat().flatMap(({ name }) => (/^rabbitctl(?!_vhost_moves)/.test(name) ? name : []));
  }
}
