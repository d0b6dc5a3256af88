import type { ManagementApi, RequestOptions } from '../../../src/api/management-api.ts';
import { TimedOut, Unavailable } from '../../../src/errors.ts';
import { temporaryName } from '../../../src/runs/migration/plan/record.ts';
import { lockedOut, unkeyed } from './migration-scene.ts';

interface FakeQueue {
  messages: number;
  readonly type: string;
  readonly arguments: object;
  lacksLeader?: boolean;
}

type Body = { readonly arguments?: Record<string, string>; readonly value?: Record<string, string> };

/**
 * A migration before `replace`, on a broker that keeps queues, bindings and shovels. A request whose client has gone is
 * half done: a quorum queue then exists without a leader. A shovel to it moves nothing, and hangs when it is deleted.
 */
export class ReplacingBroker {
  readonly queues = new Map<string, FakeQueue>();
  readonly shovels = new Map<string, Body>();
  readonly events: { message?: string }[] = [];
  readonly scene;
  /** The client goes during the first request that matches. */
  diesAt: RegExp | undefined;
  tool: 'elects' | 'cannot elect' | 'missing' = 'elects';
  /** Added to each move of a shovel. */
  duplicates = 0;
  limit: unknown;
  #bindings: { source: string; destination: string; destination_type: string }[] = [];

  constructor() {
    const names = ['orders', 'mail'];
    const planned = { oldArguments: {}, arguments: { 'x-queue-type': 'quorum' }, before: {}, after: {} };
    const queues = names.map((name) => ({ name, ...planned }));
    this.scene = lockedOut({}, { queues, counted: [5, 5], held: [5, 5], defaultQueueType: 'quorum' } as object);
    for (const name of names) {
      this.queues.set(name, { messages: 0, type: 'classic', arguments: {} });
      this.queues.set(temporaryName(name, 'holding'), { messages: 5, type: 'classic', arguments: {} });
    }
    this.#bindings.push({ source: 'amq.topic', destination: 'orders', destination_type: 'queue', ...unkeyed });
    const { run, answers } = this.scene;
    Object.assign(answers, {
      'queues/shop': () => [...this.queues].map(([name, queue]) => ({ name, state: 'running', ...queue })),
      'bindings/shop': () => this.#bindings,
      'vhost-limits': () => [{ vhost: 'shop', value: { 'max-connections': this.limit } }],
      parameters: () =>
        [...this.shovels].map(([name, body]) => ({ ...body, name, component: 'shovel', vhost: 'shop' })),
      vhosts: [{ name: 'shop', description: '', tags: [], default_queue_type: 'classic' }],
    });
    const { request } = run.api;
    run.api.request = (async (method, path, options?: RequestOptions) => {
      const isGone = this.diesAt?.test(`${method} ${path}`) === true;
      if (method !== 'GET') this.#write(method, path, (options?.body ?? {}) as Body, isGone);
      if (isGone) this.diesAt = undefined;
      if (isGone) throw new Error('killed');
      const [, source, destination] = /^bindings\/shop\/e\/(.*)\/[qe]\/(.*)$/.exec(path) ?? [];
      if (method !== 'GET' || source === undefined) return request(method, path, options);
      return this.#bindings
        .filter((one) => one.source === source && one.destination === destination)
        .map((one) => ({ ...one, properties_key: '~' }));
    }) as ManagementApi['request'];
    Object.assign(run.engine, { emit: (event: object) => this.events.push(event) });
    Object.assign(run.engine.cluster, {
      members: async () => [{ name: 'rabbit@mq1', tool: async () => this.#elect() }],
      version: async () => ({ rabbitmq: run.version }),
    });
  }

  get areClientsIn(): boolean {
    return this.limit === undefined && this.scene.writes.has('PUT permissions/shop/app');
  }

  #write(method: string, path: string, body: Body, isGone: boolean): void {
    const [kind, , ...rest] = path.split('/');
    const name = rest.at(-1) ?? '';
    if (kind === 'vhost-limits') this.limit = body.value;
    if (kind === 'bindings' && method === 'DELETE')
      this.#bindings = this.#bindings.filter(
        ({ source, destination }) => source !== rest[1] || destination !== rest[3],
      );
    else if (kind === 'bindings')
      this.#bindings.push({
        ...{ source: rest[1] ?? '', destination: name, destination_type: rest[2] === 'q' ? 'queue' : 'exchange' },
        ...unkeyed,
      });
    if (method === 'DELETE' && (kind === 'queues' || kind === 'exchanges')) {
      this.queues.delete(name);
      this.#bindings = this.#bindings.filter(({ source, destination }) => ![source, destination].includes(name));
    }
    const type = body.arguments?.['x-queue-type'] ?? 'classic';
    if (method === 'PUT' && kind === 'queues' && !this.queues.has(name))
      this.queues.set(name, {
        messages: 0,
        type,
        arguments: body.arguments ?? {},
        lacksLeader: isGone && type === 'quorum',
      });
    if (kind !== 'parameters') return;
    const { value = {} } = this.shovels.get(name) ?? body;
    const bound = this.#bindings.find(({ source }) => source === value['dest-exchange']);
    const [source, target] = [value['src-queue'], bound?.destination].map((queue = '') => this.queues.get(queue));
    if (method === 'DELETE' && target?.lacksLeader) throw new TimedOut(`no answer to DELETE ${path}`);
    if (method === 'DELETE') this.shovels.delete(name);
    else this.shovels.set(name, body);
    if (method === 'PUT' && source !== undefined && target !== undefined && !target.lacksLeader)
      [target.messages, source.messages] = [target.messages + source.messages + this.duplicates, 0];
  }

  #elect() {
    if (this.tool === 'missing') throw new Unavailable('no SSH');
    if (this.tool === 'elects') for (const queue of this.queues.values()) queue.lacksLeader = false;
    const lines = [...this.queues].map(([name, { lacksLeader }]) => (lacksLeader ? `line ${btoa(name)}\n` : ''));
    return { code: 0, stdout: lines.join(''), stderr: '' };
  }
}
