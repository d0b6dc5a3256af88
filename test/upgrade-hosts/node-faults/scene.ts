import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { asAdministrator } from '../../hosts/as-administrator.ts';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { Clients } from './clients.ts';
import { type ClusterKind, clusters } from './clusters.ts';
import type { Terminal } from './terminal.ts';

export interface ListedQueue {
  readonly vhost: string;
  readonly name: string;
  readonly type: string;
  readonly arguments: Readonly<Record<string, unknown>>;
  readonly members?: readonly string[];
  readonly online?: readonly string[];
}

export interface ListedNode {
  readonly name: string;
  readonly running: boolean;
  readonly being_drained?: boolean;
  readonly partitions?: readonly string[];
}

/** The hosts of a case by their roles, and its own virtual host. */
export class Scene {
  /** rabbitctl asks this node first. */
  readonly asked: LabHost;
  /** Leads the queues. */
  readonly leader: LabHost;
  /** Follows them. Operations on one node take this one. */
  readonly third: LabHost;
  /** A node that the fault spares, and that the harness asks. */
  witness: LabHost;
  readonly clients: Clients;
  readonly queues = new Map<string, 'classic' | 'quorum'>();

  readonly lab: Lab;
  readonly terminal: Terminal;
  readonly cluster: ClusterKind;
  readonly backlog: number;
  readonly vhost;

  constructor(
    lab: Lab,
    terminal: Terminal,
    cluster: ClusterKind,
    backlog: number,
    vhost = `shop-${randomBytes(3).toString('hex')}`,
  ) {
    this.lab = lab;
    this.terminal = terminal;
    this.cluster = cluster;
    this.backlog = backlog;
    this.vhost = vhost;
    [this.asked, this.leader, this.third] = lab.hosts as [LabHost, LabHost, LabHost];
    this.witness = this.asked;
    this.clients = new Clients(this.vhost, { username: 'app', password: lab.password });
  }

  get isMnesia(): boolean {
    return clusters[this.cluster].isMnesia;
  }

  get firstMembers(): readonly LabHost[] {
    return this.lab.hosts.slice(0, 3);
  }

  get spare(): LabHost {
    return this.lab.host(`${this.lab.prefix}4`);
  }

  /** A path for the operation's file or directory. */
  get file(): string {
    return join(this.terminal.operator.home, 'saved');
  }

  async open(): Promise<void> {
    await this.ask('PUT', `vhosts/${this.vhost}`, {});
    await this.ask('PUT', 'users/app', { password: this.lab.password, tags: '' });
    for (const vhost of [this.vhost, '%2F'])
      await this.ask('PUT', `permissions/${vhost}/app`, { configure: '.*', write: '.*', read: '.*' });
  }

  ask<T>(method: string, path: string, body?: unknown, host = this.witness): Promise<T> {
    return asAdministrator(this.lab, host)(method, path, body) as Promise<T>;
  }

  async names(path: string): Promise<readonly string[]> {
    return (await this.ask<{ name: string }[]>('GET', path)).map(({ name }) => name);
  }

  nodes(host = this.witness): Promise<readonly ListedNode[]> {
    return this.ask('GET', 'nodes?columns=name,running,being_drained,partitions', undefined, host);
  }

  async queue(name: string): Promise<ListedQueue | undefined> {
    const queues = await this.ask<ListedQueue[]>('GET', `queues/${this.clients.vhost}?disable_stats=true`);
    return queues.find((queue) => queue.name === name);
  }

  /** Declares a queue, and binds it to amq.direct by its name. With Mnesia, a classic queue has mirrors. */
  async declare(name: string, type: 'classic' | 'quorum', host = this.leader): Promise<void> {
    const mirrors = { pattern: `^${name}$`, definition: { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' } };
    if (this.isMnesia && type === 'classic') await this.ask('PUT', `policies/${this.vhost}/${name}`, mirrors);
    await until(`${name} to be declared`, () =>
      this.clients.through(host, async (channel) => {
        await channel.assertQueue(name, { arguments: { 'x-queue-type': type } });
        return channel.bindQueue(name, 'amq.direct', name);
      }),
    );
    this.queues.set(name, type);
  }

  /** Declares `orders` with the backlog. A quorum queue also keeps transient messages, so it gets some. */
  async fillOrders(type: 'classic' | 'quorum', options: object = {}): Promise<void> {
    await this.declare('orders', type);
    await this.clients.through(this.leader, async (channel) => {
      for (const persistent of [true, type === 'classic'])
        await this.clients.publish(channel, 'orders', this.backlog / 2, { persistent, ...options });
    });
  }

  count(queue: string): Promise<number> {
    return this.clients.through(this.witness, async (channel) => (await channel.checkQueue(queue)).messageCount);
  }

  async close(): Promise<void> {
    for (const name of await this.names('vhosts?columns=name'))
      if (name.startsWith(this.vhost)) await this.ask('DELETE', `vhosts/${name}`);
  }
}
