import { printJson } from '../../api/json.ts';
import { bulkRequests, type ManagementApi } from '../../api/management-api.ts';
import { deleteGlobalParameter, getGlobalParameter } from '../../api/parameters.ts';
import { listEveryQueue, listQueueRecords, type Queue } from '../../api/queues.ts';
import { QueueUnlisted } from '../../api/unlisted-queues.ts';
import { requestsAtOnce } from '../../async/side-by-side.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { commandOfRun } from '../../cluster/stored-runs/lock-record.ts';
import { storedMigration } from '../../cluster/stored-runs/migration-objects.ts';
import type { ClusterState } from '../../cluster/stored-runs/state-name.ts';
import { Unavailable } from '../../errors.ts';
import { quorumCountLagMs } from '../../queues/message-counts.ts';
import { judgeCount } from '../../queues/prove-empty.ts';
import { type Routes, readRoutes } from '../../queues/rules/routes.ts';
import { commandToType } from '../../text/advice.ts';
import { changeEach } from '../engine/change-each.ts';
import type { Engine } from '../engine/engine.ts';
import { StateWork } from '../engine/state-work.ts';
import type { Poll, PollOptions } from '../engine/wait-until.ts';
import type { VhostRun } from '../vhosts/vhost-run.ts';
import type { DirectCounts } from './direct-counts.ts';
import type { Expiries } from './expiries.ts';
import { anyFault, demandMembers } from './members.ts';
import { isTemporary, type Migration, migrationParameter, storeMigration } from './plan/record.ts';
import { measureRoundTrip } from './plan/speed.ts';
import type { CountReady } from './ready-counts.ts';
import { SharedLists } from './shared-lists.ts';

export type QueuesByName = ReadonlyMap<string, Queue>;

/** Enough for an election, and the next count of a quorum queue. */
const patienceMs = 15_000;

/** The context of a migration's steps: its record in the cluster, and the current state with its time limit. */
export class MigrationRun extends StateWork implements VhostRun {
  readonly cluster: Cluster;
  readonly api: ManagementApi;
  readonly explanation = 'queues are being migrated';
  /** As the brokers counted them before this process locked the clients out. */
  expiries: Expiries | undefined;
  /** Present if AMQP worked before this process locked the clients out. */
  countReady: CountReady | undefined;
  /** Present if this process can ask the quorum queues for their counts. */
  directCounts: DirectCounts | undefined;
  readonly lists: SharedLists;
  /** The run returns the messages and lets the clients in, also where some queues are down. */
  isReopening = false;
  #roundTrip: number | undefined;
  #lockCheck = { at: Number.NEGATIVE_INFINITY, passed: Promise.resolve() };

  public record: Migration;
  /** Of RabbitMQ. */
  readonly version: string;
  /** The user that rabbitctl logs in as. */
  readonly user: string;

  constructor(engine: Engine, record: Migration, version: string, user: string) {
    super(engine);
    this.record = record;
    this.version = version;
    this.user = user;
    this.cluster = engine.cluster;
    this.lists = new SharedLists(engine.cluster.api, engine.clock, () => this.record.access !== undefined);
    this.api = this.lists.api;
  }

  /** Performs a state unless the record has it as done, and records it with the changes that `perform` returns. */
  async once(state: ClusterState, perform: () => Promise<Partial<Migration>> | Promise<void>): Promise<void> {
    if (this.record.done.includes(state)) return;
    await this.always(state, async () => {
      const changes = (await perform()) ?? {};
      await this.save({ ...changes, done: [...this.record.done, state] });
    });
  }

  /** Stores changes to the record and reads them back. Throws Locked if another process has taken the run over. */
  async save(changes: Partial<Migration> = {}): Promise<void> {
    const record = { ...this.record, ...changes };
    const name = migrationParameter(record.vhost);
    await this.#checkLock();
    await storeMigration(this.api, record, this.engine.plan.members);
    await this.wait(async () => {
      const { text } = storedMigration(await getGlobalParameter(this.api, name));
      return text === printJson(record) || `the cluster has not stored global parameter ${name}`;
    });
    this.record = record;
  }

  async deleteRecord(): Promise<void> {
    await this.engine.lock.check();
    await deleteGlobalParameter(this.api, migrationParameter(this.record.vhost));
  }

  #checkLock(): Promise<void> {
    this.#lockCheck = { at: this.engine.clock.now(), passed: this.engine.lock.check() };
    return this.#lockCheck.passed;
  }

  /** While clients are out, a check of the lock serves for a second, also for the next series of changes. */
  override async each<T>(
    doing: string,
    items: readonly T[],
    change: (item: T) => Promise<unknown>,
    atOnce = requestsAtOnce,
  ): Promise<void> {
    if (this.record.access === undefined) return super.each(doing, items, change, atOnce);
    const { clock, signal } = this.engine;
    const check = () => (clock.now() - this.#lockCheck.at < 1000 ? this.#lockCheck.passed : this.#checkLock());
    const options = { doing, atOnce, report: (text: string) => this.report(text) };
    await changeEach({ clock, signal, lock: { check } }, items, (item) => check().then(() => change(item)), options);
  }

  /** Like `each`, with many more requests at a time. It is for the downtime, when no client needs the virtual host. */
  async eachInBulk<T>(doing: string, items: readonly T[], change: (item: T) => Promise<unknown>): Promise<void> {
    this.lists.isBulk = true;
    try {
      await this.each(doing, items, change, bulkRequests);
    } finally {
      this.lists.isBulk = false;
    }
  }

  /** True until a run in place sends its first deletion. */
  get isReversible(): boolean {
    const { way, deleting, done } = this.record;
    return way === 'in-place' && deleting === undefined && !done.includes('replace');
  }

  /** If a failure would let the clients in, this does not wait for a node or an alarm, and throws MemberFault. */
  override wait(ask: Poll, options: Partial<PollOptions> = {}): Promise<void> {
    const { clock } = this.engine;
    let checkAt = clock.now() + patienceMs;
    let polls = 0;
    const askOrGiveUp: Poll = async (progressed) => {
      const { access, aborting } = this.record;
      if (access !== undefined && (aborting || this.isReversible) && clock.now() >= checkAt) {
        checkAt = clock.now() + 2000;
        await demandMembers(this, anyFault);
      }
      if (polls++ > 0) this.lists.forget();
      return ask(progressed);
    };
    return super.wait(askOrGiveUp, options);
  }

  /** Like `wait` for a poll that moves messages. The first move has its own limit; only its repetitions count. */
  repeatMove(move: () => Promise<true | string>): Promise<void> {
    let rounds = 0;
    return this.wait(async (progressed) => {
      const answer = await move();
      if (++rounds === 1) progressed();
      return answer;
    });
  }

  /** Returns the command that continues or ends this run. */
  command(action: 'resume' | 'abort' | 'status'): string {
    return commandToType(commandOfRun({ ...this.engine.plan.options, kind: this.record.command ?? 'migrate-queues' }), [
      action,
    ]);
  }

  /** Seconds. It is measured once. */
  async roundTrip(): Promise<number> {
    this.#roundTrip ??= await measureRoundTrip(this.api, this.engine.clock);
    return this.#roundTrip;
  }

  /**
   * Lists queues without the statistics. A classic queue answers itself, so `messages` is exact and includes the
   * unacknowledged ones; it is absent if the queue is down. A quorum queue publishes its count every 5 s, whatever
   * collect_statistics_interval is.
   *
   * `ifUnlisted` is for a queue of the run that HTTP does not describe (QueueUnlisted). An abort goes on with its bare name, because
   * clients must get in even if its node never returns.
   */
  async queues(
    vhost = this.record.vhost,
    ifUnlisted: 'wait' | 'name' | 'throw' = (this.record.aborting || this.isReopening) && this.record.way === 'in-place'
      ? 'name'
      : 'wait',
  ): Promise<QueuesByName> {
    const columns = ['type', 'durable', 'auto_delete', 'exclusive', 'arguments', 'policy', 'messages', 'state'];
    const { into, queues: own } = this.record;
    const isInvolved = (queue: Queue) =>
      into !== undefined || isTemporary(queue) || own.some(({ name }) => name === queue.name);
    let queues: readonly Queue[] = [];
    const list = async (): Promise<true> => {
      queues = await this.lists.share(`queues ${ifUnlisted === 'name'} ${own.length} ${vhost}`, () =>
        listEveryQueue(this.api, vhost, columns, (queue) => ifUnlisted !== 'name' && isInvolved(queue)),
      );
      return true;
    };
    await list().catch((error: unknown) =>
      error instanceof QueueUnlisted && ifUnlisted === 'wait' ? this.wait(list) : Promise.reject(error),
    );
    return new Map(queues.map((queue) => [queue.name ?? '', withoutFalseCount(queue)]));
  }

  routes(): Promise<Routes> {
    return this.lists.share('routes', () => readRoutes(this.api, this.record.vhost));
  }

  /** Returns the node of each queue, or of its leader. */
  async homes(): Promise<ReadonlyMap<string | undefined, string | undefined>> {
    const queues = await listQueueRecords(this.api, this.record.vhost, ['node']);
    return new Map(queues.map(({ name, node }) => [name, node]));
  }

  /** Like `answeringQueues`. A step that acts on the counts of the named queues must take them from here. */
  countedQueues(names: readonly string[], vhost = this.record.vhost): Promise<QueuesByName> {
    const list = () => this.answeringQueues(names, vhost);
    return this.directCounts?.correct(list, names) ?? list();
  }

  /** Like `queues`, but waits until each of the named queues has a count or does not exist. */
  async answeringQueues(names: readonly string[], vhost = this.record.vhost): Promise<QueuesByName> {
    let queues: QueuesByName = new Map();
    await this.wait(async () => {
      queues = await this.queues(vhost);
      const silent = names.find((name) => isSilent(queues, name));
      return silent === undefined || `queue ${silent} does not answer`;
    });
    return queues;
  }
}

/** A quorum queue without a leader or a majority reports 0, or an old count. */
function withoutFalseCount(queue: Queue): Queue {
  const { messages: _, ...uncounted } = queue;
  return queue.type === 'quorum' && ['down', 'minority'].includes(queue.state ?? '') ? uncounted : queue;
}

/** True if the queue exists and gives no count. */
export const isSilent = (queues: QueuesByName, name: string): boolean =>
  queues.has(name) && typeof queues.get(name)?.messages !== 'number';

/** For a half-made queue, which gives no proof that it is empty: the caller must know that no message could reach it. */
export const hasMessages = (queues: QueuesByName, name: string): boolean =>
  judgeCount(queues.get(name) ?? {}).is === 'not empty';

/** Seconds after which a quorum queue has published its count twice. */
export const quorumCountSeconds = quorumCountLagMs / 1000;

export const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0);

/** Adds up the messages of those named queues that exist. Throws Unavailable if one gives no count. */
export const messagesIn = (queues: QueuesByName, ...names: readonly string[]): number =>
  sum(
    names
      .flatMap<Queue>((name) => queues.get(name) ?? [])
      .map(({ name, messages }) => {
        if (typeof messages !== 'number') throw new Unavailable(`queue ${name} does not answer`);
        return messages;
      }),
  );
