import type { RequestOptions } from '../../src/api/management-api.ts';
import type { Queue } from '../../src/api/queues.ts';
import type { Cluster } from '../../src/cluster/cluster.ts';
import type { RunNodes } from '../../src/cluster/stored-runs/member.ts';
import { NotFound } from '../../src/errors.ts';
import { parseMoveInput } from '../../src/operations/move-messages/options.ts';
import { moveMessages } from '../../src/operations/move-messages/procedure.ts';
import type { Engine } from '../../src/runs/engine/engine.ts';
import type { Plan } from '../../src/runs/records/plan.ts';

type FakeQueue = { -readonly [Key in keyof Queue]: Queue[Key] } & { messages: number };

/** A broker with the classic queues `dead` and `orders`. A shovel does its work as soon as it is stored. */
export class MoveScene {
  readonly dead: FakeQueue = {
    name: 'dead',
    type: 'classic',
    durable: true,
    state: 'running',
    messages: 2500,
    message_bytes: 25_000,
  };
  readonly orders: FakeQueue = { ...this.dead, name: 'orders', messages: 0 };
  queues = [this.dead, this.orders];
  readonly stored = new Map<string, unknown>();
  /** The size of each batch. */
  readonly batches: number[] = [];
  readonly answers: Record<string, unknown> = {
    ...{ 'vhosts/shop': {}, whoami: { name: 'ops' }, 'vhosts/shop/permissions': [{ user: 'ops' }], 'users/ops': {} },
    ...{ 'health/checks/alarms': { status: 'ok' }, 'policies/shop': [], 'operator-policies/shop': [] },
    nodes: [{ name: 'rabbit@mq1', running: true, enabled_plugins: ['rabbitmq_shovel'] }],
  };
  version = '4.2.5';
  /** ms. */
  now = 0;
  /** Returns false if the shovel does not end. */
  shovel = (count: number): boolean => this.transfer(count);
  beforeRequest = (_request: string): void => {};

  transfer(count: number): true {
    this.dead.messages -= count;
    this.orders.messages += count;
    return true;
  }

  /** The shovels and exchanges that exist. */
  get temporary(): readonly string[] {
    return [...this.stored.keys()].filter((path) => /^(parameters|exchanges)\//.test(path));
  }

  /** How many messages of `dead` are on their last delivery. Undefined makes the node tool fail. */
  spent: number | undefined;

  readonly cluster = {
    name: 'lab',
    version: async () => ({ rabbitmq: this.version }),
    members: async () => [],
    answering: async () => ({
      name: 'rabbit@mq1',
      tool: async () => ({
        code: this.spent === undefined ? 69 : 0,
        stdout: `queue ${btoa('shop\0dead')} ${this.spent}\nqueues_asked\n`,
        stderr: '',
      }),
    }),
    api: {
      request: async (method: string, path: string, options?: RequestOptions) => this.#answer(method, path, options),
      items: (path: string) => this.#items(path),
    },
  } as unknown as Cluster;

  plan(flags: Partial<Parameters<typeof parseMoveInput>[1]> = {}) {
    const { options } = parseMoveInput(['dead'], {
      ...{ vhost: 'shop', to: 'orders', 'to-origin': false, limit: undefined },
      ...{ 'state-timeout': {}, 'allow-message-loss': false, ...flags },
    });
    return moveMessages.plan(this.cluster, { members: [] } as unknown as RunNodes, options());
  }

  engine(plan: Plan): Engine {
    return {
      ...{ run: 'r1', plan, cluster: this.cluster, signal: new AbortController().signal, emit: () => {} },
      clock: { now: () => this.now, sleep: async (ms: number) => (this.now += ms) },
      lock: { check: async () => {}, announce: async () => {} },
      memberWatch: { beforeStep: async () => {} },
      stopwatch: { waited: 0, waiting: (work: () => unknown) => work() },
    } as unknown as Engine;
  }

  async *#items(path: string) {
    yield this.#answer('GET', path);
  }

  #answer(method: string, path: string, { body }: RequestOptions = {}): unknown {
    this.beforeRequest(`${method} ${path}`);
    if (method === 'DELETE' && !this.stored.delete(path)) throw new NotFound('not found');
    if (method === 'PUT') {
      const count = (body as { value?: Record<string, number> }).value?.['src-delete-after'];
      if (count !== undefined) this.batches.push(count);
      if (count === undefined || !this.shovel(count)) this.stored.set(path, body);
    }
    if (method !== 'GET') return undefined;
    const below = (start: string) => [...this.stored].filter(([key]) => key.startsWith(start));
    if (path === 'queues/shop') return this.queues.map((queue) => ({ messages_ready: queue.messages, ...queue }));
    const named = this.queues.find(({ name }) => path === `queues/shop/${name}`);
    if (named !== undefined) return { messages_ready: named.messages, ...named };
    if (path === 'overview') return {};
    if (path === 'parameters') return below('parameters/').map(([, parameter]) => parameter);
    if (path === 'exchanges/shop') return below('exchanges/').map(([key]) => ({ name: key.split('/')[2] }));
    if (path.startsWith('bindings/')) return [{}];
    const answer = this.answers[path] ?? this.stored.get(path);
    if (answer === undefined) throw new NotFound(`no ${path}`);
    return answer;
  }
}
