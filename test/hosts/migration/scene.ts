import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { type ConfirmChannel, connect, type Message, type Options } from 'amqplib';
import type { Queue } from '../../../src/api/queues.ts';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { membersAt, rabbitVersionAt } from '../../lab/management.ts';
import { until } from '../../lab/until.ts';
import { type AsAdministrator, asAdministrator } from '../as-administrator.ts';
import { Operator } from '../operator.ts';
import { peerOf } from '../states.ts';

/** Receives each write as `METHOD path body`, before rabbitctl gets the answer. Returning true kills rabbitctl. */
export type AfterWrite = (write: string) => boolean | Promise<boolean>;

const everything = { configure: '.*', write: '.*', read: '.*' };

/** A virtual host with an application's user, and rabbitctl on two machines that reach only one HTTP address. */
export class Scene {
  readonly #id: string;
  readonly vhost: string;
  readonly into: string;
  readonly app: string;
  readonly colleague: string;
  version = '';
  command: 'migrate-queues' | 'change-queue' = 'migrate-queues';
  readonly host: LabHost;
  readonly ask: AsAdministrator;
  readonly #password = randomBytes(8).toString('hex');
  readonly #operators: Operator[] = [];
  #hasSsh = false;
  #child: ChildProcess | undefined;
  #afterWrite: AfterWrite | undefined;

  readonly #proxy = createServer(async (incoming, outgoing) => {
    const { method, url: path = '', headers } = incoming;
    const [child, afterWrite] = [this.#child, this.#afterWrite];
    const body = await buffer(incoming).catch(() => undefined);
    if (body === undefined) return;
    request({ host: this.host.address, port: 15672, method, path, headers, agent: false }, async (answer) => {
      if (method !== 'GET' && (await afterWrite?.(`${method} ${decodeURIComponent(path)} ${body}`)))
        child?.kill('SIGKILL');
      answer.pipe(outgoing.writeHead(answer.statusCode ?? 502, answer.headers));
    })
      .on('error', () => outgoing.destroy())
      .end(body);
  });

  readonly lab: Lab;

  constructor(lab: Lab, id = randomBytes(3).toString('hex')) {
    this.lab = lab;
    this.#id = id;
    [this.vhost, this.into, this.app, this.colleague] = [`shop/${id} (ü)`, `new/${id}`, `app-${id}`, `admin-${id}`];
    this.host = lab.hosts[0] as LabHost;
    this.ask = asAdministrator(lab, this.host);
  }

  get isMirrored(): boolean {
    return this.version.startsWith('3.');
  }

  async open(): Promise<this> {
    this.version = await rabbitVersionAt(this.host.address);
    await this.in('PUT', 'vhosts/V', {});
    await this.ask('PUT', `users/${this.app}`, { password: this.#password, tags: '' });
    await this.ask('PUT', `users/${this.colleague}`, { password: this.#password, tags: 'administrator' });
    await this.in('PUT', `permissions/V/${this.app}`, { ...everything, configure: '^(?!secret)' });
    const mirrors = this.isMirrored && { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' };
    await this.in('PUT', 'policies/V/all', {
      pattern: '.',
      'apply-to': 'queues',
      definition: { ...mirrors, 'max-length': 500_000 },
    });
    await once(this.#proxy.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${(this.#proxy.address() as AddressInfo).port}`;
    for (const [username, password] of [
      [this.lab.username, this.lab.password],
      [this.colleague, this.#password],
    ]) {
      this.#operators.push(
        new Operator(
          `default = "lab"\n[clusters.lab]\nnodes = ["${this.host.node}"]\napi = { url = "${url}", username = "${username}", password = "${password}" }\n`,
        ),
      );
    }
    return this;
  }

  /** Gives the first machine SSH, or else the node's own HTTP port, beside which rabbitctl uses AMQP. That bypasses `afterWrite`. */
  reach(way: 'tool' | 'amqp'): void {
    const operator = new Operator(this.lab, { hosts: this.lab.hosts });
    const proxy = `127.0.0.1:${(this.#proxy.address() as AddressInfo).port}`;
    const config = readFileSync(operator.configFile, 'utf8');
    if (way === 'tool') writeFileSync(operator.configFile, config.replace(`${this.host.address}:15672`, proxy));
    this.#operators.splice(0, 1, operator)[0]?.leave();
    this.#hasSsh = way === 'tool';
  }

  /** Asks the HTTP API; the segment `V` stands for the virtual host. */
  in<T = unknown>(method: string, path: string, body?: unknown, vhost = this.vhost): Promise<T> {
    return this.ask(method, path.replace(/\bV\b/, encodeURIComponent(vhost)), body) as Promise<T>;
  }

  /** Runs an action of `command`. `elsewhere` uses the other machine and administrator. A kill gives code 137. */
  async migrate(
    argv: readonly string[],
    { afterWrite, elsewhere = false }: { afterWrite?: AfterWrite | undefined; elsewhere?: boolean } = {},
  ) {
    const options = this.#hasSsh && !elsewhere ? ['--yes'] : ['--api-only', '--yes'];
    const child = (this.#operators[Number(elsewhere)] as Operator).start(this.command, ...argv, ...options);
    [this.#child, this.#afterWrite] = [child, afterWrite];
    const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    return { code: (code ?? 137) as number, stdout, output: stdout + stderr };
  }

  async connect(vhost = this.vhost, host = this.host) {
    const connection = await connect(
      `amqp://${this.app}:${this.#password}@${host.address}/${encodeURIComponent(vhost)}`,
      { noDelay: true },
    );
    // Pending calls reject too.
    return connection.on('error', () => {});
  }

  async client<T>(work: (channel: ConfirmChannel) => Promise<T>, vhost = this.vhost, host = this.host): Promise<T> {
    const connection = await this.connect(vhost, host);
    const channel = await connection.createConfirmChannel();
    const result = await work(channel);
    await channel.waitForConfirms();
    await channel.close();
    await connection.close();
    return result;
  }

  /** Declares a queue away from the node that rabbitctl asks, and fills it with the messages `numbers(count)`, padded to `size`. */
  async fill(queue: string, count: number, { args = {}, properties = {}, size = 0 }: Filling = {}): Promise<void> {
    return this.client(
      async (channel) => {
        await channel.assertQueue(queue, { arguments: args });
        for (const [index, body] of numbers(count).entries()) {
          channel.sendToQueue(queue, Buffer.from(body.padEnd(size)), { persistent: true, ...properties });
          if (index % 1000 === 999) await channel.waitForConfirms();
        }
      },
      this.vhost,
      await peerOf(this.lab, this.host),
    );
  }

  /** Consumes all messages of a queue. */
  drain(queue: string, vhost = this.vhost): Promise<readonly Message[]> {
    return this.client(async (channel) => {
      const messages: Message[] = [];
      await channel.prefetch(1000);
      const { consumerTag } = await channel.consume(queue, (message) => {
        if (message === null) return;
        messages.push(message);
        // A channel holds back many single acknowledgements from a busy quorum queue, and drops them when it closes.
        if (messages.length % 500 === 0 || message.content.toString() === 'end') channel.ack(message, true);
      });
      channel.sendToQueue(queue, Buffer.from('end'));
      await until(`the end of ${queue}`, () => messages.at(-1)?.content.toString() === 'end', {
        seconds: 600,
        every: 20,
      });
      // The queue answers this after it has applied the acknowledgements.
      await channel.cancel(consumerTag);
      return messages.slice(0, -1);
    }, vhost);
  }

  async types(vhost = this.vhost): Promise<Readonly<Record<string, string>>> {
    const queues = await this.in<Queue[]>('GET', 'queues/V?disable_stats=true', undefined, vhost);
    return Object.fromEntries(queues.map(({ name, type }) => [name, type]));
  }

  /** Returns the objects that a migration in place must not change. It may add the entrances of queues. */
  async surroundings(): Promise<readonly string[]> {
    const paths = [
      'vhosts/V/permissions',
      'vhosts/V/topic-permissions',
      'vhost-limits/V',
      'parameters/shovel/V',
      'operator-policies/V',
      'bindings/V?columns=source,destination,routing_key,arguments',
      'exchanges/V?columns=name',
      'global-parameters?columns=name',
    ];
    const lists = await Promise.all(paths.map((path) => this.in<unknown[]>('GET', path)));
    return lists
      .flat()
      .map((item) => JSON.stringify(item))
      .filter((item) => !item.includes('.rabbitctl"'))
      .toSorted();
  }

  async close(): Promise<void> {
    this.#child?.kill('SIGKILL');
    this.#proxy.close();
    for (const operator of this.#operators) operator.leave();
    // A shovel would declare its queues again while the virtual host is deleted, and 3.8.9 would keep them.
    for (const { name } of await this.in<{ name: string }[]>('GET', 'parameters/shovel/V'))
      await this.in('DELETE', `parameters/shovel/V/${name}`);
    for (const kind of ['vhosts', 'users', 'global-parameters']) {
      for (const { name } of await this.in<{ name: string }[]>('GET', kind))
        if (name.includes(this.#id) || name.startsWith('rabbitctl_'))
          await this.ask('DELETE', `${kind}/${encodeURIComponent(name)}`);
    }
  }
}

interface Filling {
  readonly args?: object;
  readonly properties?: Options.Publish;
  readonly size?: number;
}

export const numbers = (count: number): readonly string[] => Array.from({ length: count }, (_, index) => String(index));

export const bodies = (messages: readonly Message[]): readonly string[] =>
  messages.map(({ content }) => String(content));

/** Enables the plugins of a migration on all members. Resolves to a function that undoes it. */
export async function enablePlugins(lab: Lab): Promise<() => Promise<void>> {
  const { hosts } = lab;
  const members = (await membersAt(hosts[0]?.address ?? '')).map(({ name }) => name);
  const undo = await Promise.all(
    hosts
      .filter(({ node }) => members.includes(node))
      .map(async (host) => {
        const { stdout } = await host.run(['cat', '/etc/rabbitmq/enabled_plugins']);
        const missing = ['rabbitmq_shovel', 'rabbitmq_federation'].filter((plugin) => !stdout.includes(plugin));
        const change = async (verb: string) => {
          if (missing.length === 0) return;
          const { code, stderr } = await host.run(['rabbitmq-plugins', verb, ...missing]);
          if (code !== 0) throw new Error(`${host.name}: ${stderr}`);
        };
        await change('enable');
        await until(`the statistics of ${host.name} to list the plugins`, async () => {
          const node = await asAdministrator(lab, host)('GET', `nodes/${host.node}?columns=enabled_plugins`);
          return missing.every((plugin) => JSON.stringify(node).includes(plugin));
        });
        return () => change('disable');
      }),
  );
  return async () => void (await Promise.all(undo.map((disable) => disable())));
}
