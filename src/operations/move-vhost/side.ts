import { randomBytes } from 'node:crypto';
import { openAmqp } from '../../amqp/open.ts';
import type { AmqpSession } from '../../amqp/session.ts';
import { connectionLimit, listVhostLimits, setConnectionLimit } from '../../api/limits.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { listVhostPermissions, putPermission } from '../../api/permissions.ts';
import { isFound } from '../../api/refusals.ts';
import { deleteUser, listUsers, putUser, whoAmI } from '../../api/users.ts';
import { onAbort } from '../../async/on-abort.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { openingCommand } from '../../cluster/stored-runs/vhost-moves.ts';
import { isRelayUser, relayPrefix, relayTag } from '../../definitions/own-objects.ts';
import { hashPassword } from '../../definitions/password-hash.ts';
import { CheckFailed, NotPermitted } from '../../errors.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import { StateWork } from '../../runs/engine/state-work.ts';
import { followMajority } from '../../runs/reach/majority-side.ts';
import { disconnect } from '../../runs/vhosts/connections.ts';
import { removePermissions, restorePermissions, returnPermissions, saveAccess } from '../../runs/vhosts/permissions.ts';
import type { VhostRun } from '../../runs/vhosts/vhost-run.ts';
import { commandInCluster, lines } from '../../text/advice.ts';
import { isStillClosed, type MoveRecord, readRecords, writeRecords } from './record.ts';

/** So many queues move at a time, each over its own connection to either cluster. */
export const lanes = 4;

type Identity = Pick<MoveRecord, 'vhost' | 'run' | 'role' | 'from' | 'to' | 'members' | 'peers'>;

/** The virtual host in one of the two clusters: its record, whether it is closed, and the connections of the move. */
export class Side extends StateWork implements VhostRun {
  readonly cluster: Cluster;
  readonly api: ManagementApi;
  readonly vhost: string;
  /** The name of the cluster in the config file. */
  readonly name: string;
  readonly explanation = 'the virtual host moves to another cluster';
  sessions: readonly AmqpSession[] = [];
  #relayUser: string | undefined;

  /** Reads the record of the run, or makes one that is not stored yet. `engine` has the cluster and lock of this side. */
  static async open(engine: Engine, identity: Identity, position?: StateWork['position']): Promise<Side> {
    const { api } = engine.cluster;
    const [records, { rabbitmq }, user] = await Promise.all([
      readRecords(api, identity.members),
      engine.cluster.version(),
      whoAmI(api),
    ]);
    const found = records.find(({ vhost }) => vhost === identity.vhost);
    if (found?.run === identity.run) return new Side(engine, position, found, true, rabbitmq, user);
    const closing = found && (await isStillClosed(api, found)) ? found : undefined;
    // A run that has lost its lock may have left permissions to restore, and messages to return.
    const { access, borrowed = [] } = found ?? {};
    const left = identity.role === 'target' && { rehearsed: found?.rehearsed, hasRest: found?.hasRest };
    const earlier = closing?.ended ? closing : closing?.earlier;
    const same = closing?.role === identity.role ? closing : undefined;
    const progress = same?.opened
      ? { opened: true as const, handedOver: same.handedOver, targetServed: same.targetServed }
      : { counted: same?.counted };
    const before = same && !same.ended && { served: same.served, newcomers: same.newcomers, kept: same.kept };
    const record = { ...identity, ...progress, ...before, ...left, access, borrowed, closed: closing?.closed, earlier };
    return new Side(engine, position, record, false, rabbitmq, user);
  }

  public record: MoveRecord;
  public isStored: boolean;
  readonly version: string;
  readonly user: string;

  private constructor(
    engine: Engine,
    position: StateWork['position'] | undefined,
    record: MoveRecord,
    isStored: boolean,
    version: string,
    user: string,
  ) {
    super(engine, position);
    this.record = record;
    this.isStored = isStored;
    this.version = version;
    this.user = user;
    this.cluster = engine.cluster;
    this.api = engine.cluster.api;
    this.vhost = record.vhost;
    this.name = record.role === 'source' ? record.from : record.to;
  }

  async save(changes: Partial<MoveRecord> = {}): Promise<void> {
    const record = { ...this.record, ...changes };
    await this.store(record);
    [this.record, this.isStored] = [record, true];
  }

  /** Replaces or deletes the record of the virtual host. Throws Locked, and CheckFailed if this is the other cluster. */
  async store(record: MoveRecord | undefined): Promise<void> {
    const verified = this.verify();
    // The other cluster lacks this lock too, and `verify` names that cause.
    const [others] = await Promise.all([verified, this.engine.lock.check().finally(() => verified)]);
    await writeRecords(this.api, record === undefined ? others : [...others, record]);
  }

  /** Names and ids can be equal after an import, so only the record shows which cluster answers. Returns the other records. */
  async verify(): Promise<readonly MoveRecord[]> {
    const { vhost, run, role, members, peers } = this.record;
    const records = await readRecords(this.api, [...members, ...peers]);
    if (records.some((one) => one.run === run && one.role !== role))
      throw new CheckFailed(`the address of ${this.name} leads to the other cluster of this move`, {
        hint: 'In the config file, give each cluster a URL that still reaches that cluster after the applications have switched.',
      });
    return records.filter((one) => one.vhost !== vhost);
  }

  /** Refuses new connections, and closes those of all others. Permissions stay, so they still describe the applications. */
  async close(): Promise<void> {
    const { api, vhost } = this;
    if (this.record.closed === undefined) {
      const maxConnections = (await connectionLimit(api, vhost)) || undefined;
      await this.save({ closed: { since: this.engine.clock.now(), maxConnections } });
    }
    await setConnectionLimit(api, vhost, 0);
    await this.#restorePermissions();
    await disconnect(this, vhost, ({ user }) => user !== this.#relayUser, await listVhostPermissions(api, vhost));
  }

  /** Lets the clients in, if a move has closed the virtual host. */
  async open(maxConnections = this.record.closed?.maxConnections): Promise<void> {
    if (this.record.closed === undefined) return;
    await this.verify();
    await this.#restorePermissions();
    // Afterwards, that change would disconnect the applications that share rabbitctl's login.
    await returnPermissions(this, { keepsEntry: true });
    await setConnectionLimit(this.api, this.vhost, maxConnections);
    await this.save({ closed: undefined, earlier: undefined });
  }

  /** Returns the command with which an operator opens the virtual host. */
  async openingCommand(): Promise<string> {
    return openingCommand(this.name, this.vhost, (await listVhostLimits(this.api, this.vhost))[0]?.value ?? {});
  }

  /** Opens the connections of the move, unless they work. The limit refuses these too, so no permission exists while it is lifted. */
  async connect(): Promise<void> {
    const { api, vhost } = this;
    if (this.sessions.length === lanes && this.sessions.every(({ failure }) => failure === undefined)) return;
    await followMajority(this.cluster);
    await this.verify();
    await this.disconnect();
    const isClosed = this.record.closed !== undefined || (await connectionLimit(api, vhost)) === 0;
    if (isClosed) {
      await this.close();
      await removePermissions(this, vhost, await saveAccess(this, vhost));
    }
    try {
      const login = await this.#addRelayUser();
      if (isClosed) await setConnectionLimit(api, vhost, undefined);
      await this.#openSessions(login);
    } finally {
      if (isClosed) await this.close();
    }
  }

  /** Ends the connections, which returns the messages that they hold, and deletes the users of all attempts. */
  async disconnect(): Promise<void> {
    const { sessions } = this;
    // A node that is cut off, or blocked by an alarm, does not answer.
    const timer = setTimeout(() => this.destroy(sessions), 3000);
    await Promise.all(sessions.map((session) => session.close())).finally(() => clearTimeout(timer));
    [this.sessions, this.#relayUser] = [[], undefined];
    for (const { name = '' } of await listUsers(this.api))
      if (isRelayUser(name)) await isFound(deleteUser(this.api, name));
  }

  destroy(sessions = this.sessions): void {
    for (const session of sessions) session.destroy();
  }

  async #restorePermissions(): Promise<void> {
    if (this.record.access === undefined) return;
    await restorePermissions(this, this.record.access);
    await this.save({ access: undefined });
  }

  /** Only this process knows the password. The tag lets messages keep their `user_id`. */
  async #addRelayUser() {
    const [username, password] = [`${relayPrefix}${randomBytes(4).toString('hex')}`, randomBytes(32).toString('hex')];
    const hash = { password_hash: hashPassword(password), hashing_algorithm: 'rabbit_password_hashing_sha256' };
    await putUser(this.api, username, { tags: relayTag, ...hash });
    await putPermission(this.api, this.vhost, username, { configure: '.*', write: '.*', read: '.*' });
    this.#relayUser = username;
    return { username, password };
  }

  async #openSessions(login: { readonly username: string; readonly password: string }): Promise<void> {
    const { cluster, vhost } = this;
    const { signal, clock } = this.engine;
    const warn = (text: string) => this.warn(`${this.name}: ${text}`);
    const options = { vhost, login, signal, warn, url: cluster.amqpUrl, name: 'rabbitctl (move-vhost)' };
    // Behind a load balancer, the node may not know the new user or limit yet.
    for (let refusals = 0; this.sessions.length < lanes;) {
      try {
        this.sessions = [...this.sessions, await openAmqp(cluster, options)];
      } catch (cause) {
        if (!(cause instanceof NotPermitted)) throw cause;
        const problem = `${this.name} refused an AMQP connection of the temporary user ${login.username} to ${vhost}`;
        const hint = lines(
          'The move needs the internal authentication backend (auth_backends), and connection limits that allow 4 more connections.',
          cause.hint,
        );
        if (++refusals > 5) throw new NotPermitted(problem, { hint, cause });
        await clock.sleep(500, signal);
      }
    }
    const { sessions } = this;
    onAbort(signal, () => setTimeout(() => this.destroy(sessions), 8000).unref());
  }
}

export const moveCommand = (from: Side, to: Side): string =>
  commandInCluster(from.name, 'move-vhost', [], {
    vhost: from.vhost,
    to: to.name,
    'amqp-url': from.cluster.amqpUrl,
    'to-amqp-url': to.cluster.amqpUrl,
  });
