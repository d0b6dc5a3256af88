import type { RequestOptions } from '../../../src/api/management-api.ts';
import type { Queue } from '../../../src/api/queues.ts';
import type { Cluster } from '../../../src/cluster/cluster.ts';
import { NotFound, Unavailable } from '../../../src/errors.ts';
import type { Engine } from '../../../src/runs/engine/engine.ts';
import { MigrationRun } from '../../../src/runs/migration/migration-run.ts';
import { type Migration, migrationParameter, parameterValue } from '../../../src/runs/migration/plan/record.ts';

/** The other fields of a plain binding. */
export const unkeyed = { routing_key: '', arguments: {} };
const lasting = { durable: true, auto_delete: false };

/**
 * A run on 3.10.8 with clients locked out. A shovel empties its source at once; a queue without a count is down.
 * An entry of `answers` may be a function.
 */
export function lockedOut(counts: Record<string, number | undefined>, changes: Partial<Migration> = {}, args = {}) {
  const writes = new Map<string, unknown>();
  const answers: Record<string, unknown> = {
    'vhosts/shop': { description: '', tags: [] },
    'users/app': {},
    whoami: { name: 'admin' },
    overview: {},
    nodes: [{ name: 'rabbit@mq1', running: true }],
    'health/checks/alarms': { status: 'ok' },
    'vhost-limits': [{ vhost: 'shop', value: { 'max-connections': 0 } }],
    'exchanges/shop': [{ name: 'dead', internal: true }, { name: 'amq.topic' }],
  };
  const request = async (method: string, path: string, { body, query }: RequestOptions = {}) => {
    const isDown = (name = '') => name in counts && counts[name] === undefined;
    if (path.includes('/deleted') || isDown(path.split('/q/')[1])) throw new NotFound('not found');
    if (method !== 'GET') {
      const source = (body as { value?: Record<string, string> } | undefined)?.value?.['src-queue'];
      if (source !== undefined) counts[source] = 0;
      writes.set(`${method} ${path}`, body);
      return (answers[`${method} ${path}`] as (() => unknown) | undefined)?.();
    }
    if (path === 'queues/shop' && !(path in answers))
      return Object.entries(counts).flatMap(([name, messages]): Queue[] => {
        if (!query?.enable_queue_totals) return [{ name, ...lasting, arguments: args }];
        return messages === undefined ? [] : [{ name, messages, ...lasting, arguments: args }];
      });
    if (typeof answers[path] === 'function') return answers[path](query);
    return answers[path] ?? writes.get(`PUT ${path}`) ?? (writes.has(`POST ${path}`) ? [{}] : []);
  };
  async function* items(path: string, options: RequestOptions) {
    yield await request('GET', path, options);
  }
  let now = 0;
  const engine = {
    cluster: { api: { request, items }, members: async () => [], named: async () => [] },
    clock: { now: () => now, sleep: async (ms: number) => (now += ms) },
    signal: new AbortController().signal,
    lock: { check: async () => {}, announce: async () => {} },
    memberWatch: { beforeStep: async () => {}, look: async () => {} },
    spec: { overrides: {} },
    stopwatch: { waited: 0, waiting: (work: () => unknown) => work() },
    plan: { members: [], options: { overrides: [], timeouts: { 'move-in': 2 } } },
    emit: () => {},
  } as unknown as Engine;
  const oldArguments = { 'x-dead-letter-exchange': 'dead' };
  const record = {
    ...{ way: 'in-place', vhost: 'shop', copies: [], counted: [0, 0], done: ['prepare', 'move-out'] },
    queues: ['orders', 'mail'].map((name) => ({ name, oldArguments, arguments: {}, before: {}, after: {} })),
    bindings: [{ source: 'amq.topic', destination: 'orders', destination_type: 'queue', ...unkeyed }],
    access: { vhost: 'shop', since: 0, permissions: [{ user: 'app', configure: '', write: '', read: '' }] },
    ...changes,
  } as unknown as Migration;
  return { run: new MigrationRun(engine, record, '3.10.8', 'admin'), writes, answers };
}

const noTool = () => Promise.reject(new Unavailable('no SSH'));

/** The cluster of that run as another machine sees it: it has the migration record but no lock. */
export function clusterOf({ run, answers }: ReturnType<typeof lockedOut>): Cluster {
  Object.assign(answers, {
    vhosts: [{ name: 'shop', description: '', tags: [] }],
    'vhosts/new': {},
    'global-parameters': [{ name: migrationParameter('shop'), value: parameterValue(run.record, ['rabbit@mq1']) }],
  });
  return {
    api: run.api,
    members: async () => [
      { name: 'rabbit@mq1', api: run.api, tool: noTool, version: async () => ({ rabbitmq: run.version }) },
    ],
    version: async () => ({ rabbitmq: run.version }),
  } as unknown as Cluster;
}
