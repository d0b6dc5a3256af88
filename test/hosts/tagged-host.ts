import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ChannelModel, connect } from 'amqplib';
import { compareVersions } from '../../src/versions/capabilities.ts';
import type { Finished } from '../lab/child-process.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { blankFirstHost } from '../parity/fixtures.ts';
import { changePlugins } from '../parity/plugins-of-host.ts';
import { type AsAdministrator, asAdministrator } from './as-administrator.ts';
import type { Line, Request } from './tagged-commands.ts';
import { type Tag, TaggedUsers, tags } from './tagged-users.ts';

/** The first host of a lab, with one user per tag, and objects of each kind that belong to the administrator. */
export class TaggedHost {
  readonly #directory = mkdtempSync(join(tmpdir(), 'rabbitctl-tags-'));
  readonly #lab: Lab;
  readonly #host: LabHost;
  readonly #http: AsAdministrator;
  readonly #users: TaggedUsers;
  #connection: ChannelModel | undefined;
  #connectionName = '';

  private constructor(lab: Lab, host: LabHost, http: AsAdministrator, users: TaggedUsers) {
    this.#lab = lab;
    this.#host = host;
    this.#http = http;
    this.#users = users;
    writeFileSync(join(this.#directory, 'definitions.json'), definitions);
  }

  static async prepare(lab: Lab): Promise<TaggedHost> {
    const [host] = lab.hosts;
    if (host === undefined) throw new Error('a lab has a host');
    await blankFirstHost(lab);
    await changePlugins(lab, 'set', pluginsOf(lab.version));
    const http = asAdministrator(lab, host);
    for (const [name, type] of Object.entries(queuesOf(lab.version)))
      await http('PUT', `queues/%2F/${name}`, { durable: true, arguments: { 'x-queue-type': type } });
    // Of the tagged users, only the one that lists shovels and links has permissions in this virtual host.
    await http('PUT', 'vhosts/hidden', {});
    await http('PUT', 'vhost-limits/hidden/max-connections', { value: 7 });
    const prepared = new TaggedHost(lab, host, http, await TaggedUsers.create(lab, host, http));
    await http('PUT', 'permissions/hidden/t-monitoring', { configure: '^$', write: '^$', read: '^$' });
    await prepared.#connect();
    // Each list has its own cache, which may be stale on a busy host.
    for (const list of ['consumers', 'connections', 'channels'])
      await until(`${list} to be listed`, async () => ((await http('GET', list)) as unknown[]).length > 0);
    // The node reports plugins with its statistics. Until then, connection lists say that their plugin is disabled.
    await until('the node to report its plugins', async () => {
      const reported = JSON.stringify(await http('GET', 'nodes?columns=enabled_plugins'));
      return pluginsOf(lab.version).every((plugin) => reported.includes(`"${plugin}"`));
    });
    return prepared;
  }

  get version(): string {
    return this.#lab.version;
  }

  /** Runs the command line as each user. */
  async askAll(line: string, how: Line): Promise<ReadonlyMap<Tag, Finished>> {
    const answers = new Map<Tag, Finished>();
    if (how.before === undefined && !how.closes && !how.needsSsh) {
      const ask = async (tag: Tag) => answers.set(tag, await this.#ask(tag, line));
      // 3.8.9 fails some concurrent requests for a resource that was never requested before.
      await ask('administrator');
      await Promise.all(tags.filter((tag) => tag !== 'administrator').map(ask));
      return answers;
    }
    let isReady = false;
    for (const tag of tags) {
      // A refused command changes nothing.
      if (!isReady) await this.#makeReady(how);
      const answer = await this.#ask(tag, line, how.needsSsh);
      answers.set(tag, answer);
      isReady = answer.code === 77;
    }
    return answers;
  }

  async leave(): Promise<void> {
    this.#users.leave();
    await this.#connection?.close().catch(() => {});
    rmSync(this.#directory, { recursive: true });
    await blankFirstHost(this.#lab);
    await changePlugins(this.#lab, 'set', ['rabbitmq_management']);
  }

  #ask(tag: Tag, line: string, needsSsh = false): Promise<Finished> {
    const words = line.split(' ').map((word) => this.#named(word));
    return needsSsh ? this.#users.runAnyWay(tag, ...words) : this.#users.run(tag, ...words);
  }

  /** Replaces the upper-case placeholders with this host's values. */
  #named(word: string): string {
    return word
      .replace(/^NODE$/, this.#host.node)
      .replace(/^ADMINISTRATOR$/, this.#lab.username)
      .replace(/^CONNECTION$/, () => this.#connectionName)
      .replace(/^DEFINITIONS$/, join(this.#directory, 'definitions.json'))
      .replace(/^DIRECTORY/, this.#directory);
  }

  async #makeReady({ before = [], listed, closes }: Line): Promise<void> {
    for (const [method, path, body] of before) await ignoreMissing(method, this.#http(method, path, body));
    const isListed = async (path: string) => ((await this.#http('GET', path)) as unknown[]).length > 0;
    if (listed !== undefined) await until(`${listed} to have something`, () => isListed(listed));
    if (!closes) return;
    await this.#connection?.close().catch(() => {});
    await this.#connect();
    await until('a connection to be listed', () => isListed('connections?disable_stats=true'));
  }

  /** Opens a new connection on which the administrator consumes. */
  async #connect(): Promise<void> {
    const { username, password } = this.#lab;
    this.#connection = await connect({ hostname: this.#host.address, username, password });
    this.#connection.on('error', () => {});
    const { localAddress, localPort } = (this.#connection.connection as unknown as { stream: Socket }).stream;
    this.#connectionName = `${localAddress}:${localPort} -> ${this.#host.address}:5672`;
    const channel = await this.#connection.createChannel();
    channel.on('error', () => {});
    await channel.consume('tagged', () => {});
  }
}

const definitions = '{"policies": [], "global_parameters": [{"name": "w", "value": 7}]}';

const isSince = (version: string, first: string): boolean => compareVersions(version, first) >= 0;

const pluginsOf = (version: string): readonly string[] =>
  [
    ...['management', 'shovel_management', 'federation_management', 'prometheus'],
    ...(isSince(version, '3.9.0') ? ['stream', 'stream_management'] : []),
    ...(isSince(version, '4.0.0') ? ['mqtt', 'web_mqtt', 'stomp'] : []),
  ].map((name) => `rabbitmq_${name}`);

const queuesOf = (version: string): Readonly<Record<string, string>> => ({
  ...{ tagged: 'classic', 'tagged-raft': 'quorum' },
  ...(isSince(version, '3.9.0') && { 'tagged-stream': 'stream' }),
});

/** Ignores a DELETE of an object that is missing or that this version does not support. */
const ignoreMissing = (method: Request[0], asked: Promise<unknown>): Promise<unknown> =>
  asked.catch((error: unknown) => {
    if (method !== 'DELETE' || !/: 40[45] /.test(String(error))) throw error;
  });
