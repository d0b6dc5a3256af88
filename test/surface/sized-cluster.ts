import { setTimeout as sleep } from 'node:timers/promises';
import { bodyOf, json, serve } from '../api/servers.ts';
import { refuse } from '../cli/broker.ts';

type Item = Readonly<Record<string, unknown>>;
/** The objects of a cluster, by the path that lists them. */
export type Objects = Record<string, Item[]>;

/** What differs between two clusters. Virtual host `v0` and its first queues, `q0` to `q3`, are in every one. */
export interface Size {
  readonly vhosts: number;
  /** In each virtual host. Every fourth is a quorum queue, beginning with `q3`. */
  readonly queues: number;
}

export interface Work {
  /** `GET queues/v0?columns=name`, in the order of arrival. */
  readonly requests: string[];
  /** Of the answers. */
  bytes: number;
  /** The most writes that were open at the same time. */
  writesAtOnce: number;
}

const node = 'rabbit@127.0.0.1';
const version = '4.2.5';
const numbered = (prefix: string, count: number) => Array.from({ length: count }, (_, at) => `${prefix}${at}`);

export function objectsOf(size: Size): Objects {
  const vhosts = numbered('v', size.vhosts);
  const inEach = (make: (vhost: string) => readonly Item[]) =>
    vhosts.flatMap((vhost) => make(vhost).map((item) => ({ vhost, ...item })));
  const declared = { durable: true, auto_delete: false, arguments: {} };
  const counts = { messages: 0, messages_ready: 0, messages_unacknowledged: 0, message_bytes: 0, consumers: 0 };
  const quorum = { type: 'quorum', messages: 1, messages_ready: 1, leader: node, members: [node], online: [node] };
  const queue = { ...declared, ...counts, type: 'classic', state: 'running', exclusive: false, node };
  const names = numbered('q', size.queues);
  const policy = { pattern: '^q1$', 'apply-to': 'queues', priority: 0, definition: { 'max-length': 1000 } };
  const bound = (name: string) => ({ destination: name, destination_type: 'queue', routing_key: name, arguments: {} });
  return {
    nodes: [
      {
        name: node,
        running: true,
        type: 'disc',
        partitions: [],
        being_drained: false,
        mem_alarm: false,
        uptime: 9e7,
        mem_used: 1,
        enabled_plugins: [],
      },
    ],
    'feature-flags': ['quorum_queue', 'khepri_db'].map((name) => ({ name, state: 'enabled', stability: 'stable' })),
    vhosts: vhosts.map((name) => ({ name, tags: [], cluster_state: { [node]: 'running' } })),
    users: [
      { name: 'ops', tags: ['administrator'], password_hash: 'aGFzaA==' },
      ...numbered('u', size.vhosts).map((name) => ({ name, tags: [], password_hash: '' })),
    ],
    permissions: inEach(() => [{ user: 'ops', configure: '.*', write: '.*', read: '.*' }]),
    'topic-permissions': inEach(() => [{ user: 'u0', exchange: 'ex', write: '.*', read: '.*' }]),
    policies: inEach(() => [{ name: 'p', ...policy }]),
    'operator-policies': inEach(() => [{ name: 'op', ...policy }]),
    exchanges: inEach(() => [{ name: 'ex', type: 'topic', internal: false, ...declared }]),
    queues: inEach(() => names.map((name, at) => ({ name, ...queue, ...(at % 4 === 3 && quorum) }))),
    bindings: inEach(() => names.flatMap((name) => ['', 'ex'].map((source) => ({ source, ...bound(name) })))),
    consumers: vhosts.map((vhost) => ({ queue: { vhost, name: 'q2' }, consumer_tag: 'tag', active: true })),
    connections: inEach((vhost) => [{ name: `to ${vhost}`, user: 'u0', node }]),
    channels: [],
    'stream/consumers': [],
    'stream/publishers': [],
    parameters: [],
    'vhost-limits': [],
    'global-parameters': [],
  };
}

/** Starts the management API of one node that has these objects. It accepts every write and stores none. */
export async function sizedCluster(objects: Objects): Promise<{ readonly url: string; readonly work: Work }> {
  const work: Work = { requests: [], bytes: 0, writesAtOnce: 0 };
  let writes = 0;
  const { port } = await serve(async (request, response) => {
    const target = (request.url ?? '').replace('/api/', '');
    work.requests.push(`${request.method} ${target}`);
    if (request.method !== 'GET') {
      work.writesAtOnce = Math.max(work.writesAtOnce, ++writes);
      await Promise.all([bodyOf(request), sleep(5)]);
      writes--;
      return refuse(response, 204);
    }
    const { pathname, searchParams } = new URL(target, 'http://broker');
    const found = read(objects, pathname.split('/').slice(1).map(decodeURIComponent));
    if (found === undefined) return refuse(response, 404);
    const answer = Array.isArray(found) ? selected(found, searchParams) : withColumns(found as Item, searchParams);
    work.bytes += JSON.stringify(answer).length;
    json(response, answer);
  });
  return { url: `http://127.0.0.1:${port}`, work };
}

const overview = {
  node,
  cluster_name: 'sized',
  rabbitmq_version: version,
  erlang_version: '27.2',
  rates_mode: 'basic',
  disable_stats: false,
  enable_queue_totals: false,
  exchange_types: ['direct', 'fanout', 'headers', 'topic'].map((name) => ({ name })),
  listeners: [],
};

/** Undefined is 404. */
function read(objects: Objects, [kind = '', first, second, third, end]: readonly string[]): Item | Item[] | undefined {
  const all = (list: string) => objects[list] ?? [];
  const named = (items: readonly Item[], name?: string) => items.find((item) => item.name === name);
  const inVhost = (list: string, vhost = first) =>
    named(all('vhosts'), vhost) && all(list).filter((item) => ((item.queue ?? item) as Item).vhost === vhost);
  if (kind === 'stream') return second === undefined ? objects[`stream/${first}`] : inVhost(`stream/${first}`, second);
  if (kind === 'overview') return overview;
  if (kind === 'whoami') return all('users')[0];
  if (kind === 'health') return { status: 'ok' };
  if (kind === 'deprecated-features') return [];
  if (kind === 'definitions') {
    const part = (list: string) => (first === undefined ? all(list) : (inVhost(list) ?? []));
    const global = first === undefined ? ['vhosts', 'users', 'permissions'] : [];
    const lists = [...global, 'parameters', 'policies', 'exchanges', 'queues'].map((list) => [list, part(list)]);
    const bindings = part('bindings').filter(({ source }) => source !== '');
    return { rabbit_version: version, ...Object.fromEntries(lists), bindings };
  }
  if (first === undefined) return objects[kind];
  if (kind === 'vhosts' && second !== undefined) return inVhost(second);
  if (kind === 'users' && second !== undefined) return all(second).filter(({ user }) => user === first);
  if (kind === 'connections' && first === 'username') return all(kind).filter(({ user }) => user === second);
  if (['vhosts', 'users', 'nodes', 'connections', 'global-parameters'].includes(kind)) return named(all(kind), first);
  if (kind === 'parameters')
    return third === undefined ? all(kind).filter(({ component }) => component === first) : undefined;
  if (kind === 'permissions') return inVhost(kind)?.find(({ user }) => user === second);
  if (third === 'bindings') return inVhost(third)?.filter((binding) => binding[end ?? 'destination'] === second);
  if (objects[kind] === undefined || third !== undefined) return undefined;
  if (second === undefined) return inVhost(kind);
  const found = named(inVhost(kind) ?? [], second);
  return found && kind === 'queues' ? { ...found, consumer_details: [] } : found;
}

/** As on a real node, `name` filters only a list with pages, and ignores case. */
function selected(items: readonly Item[], query: URLSearchParams): Item | readonly Item[] {
  const cut = (part: readonly Item[]) => part.map((item) => withColumns(item, query));
  if (!query.has('page')) return cut(items);
  const name = query.get('name') ?? '';
  const pattern = new RegExp(query.get('use_regex') === 'true' ? name : RegExp.escape(name), 'i');
  const matching = items.filter((item) => pattern.test(String(item.name)));
  const [page, size] = [Number(query.get('page')), Number(query.get('page_size') ?? 100)];
  const pages = Math.ceil(matching.length / size);
  return { items: cut(matching.slice((page - 1) * size, page * size)), page, page_count: pages };
}

function withColumns(item: Item, query: URLSearchParams): Item {
  const columns = query.get('columns')?.split(',');
  if (columns === undefined) return item;
  const fields = new Set(columns.map((column) => column.split('.')[0]));
  return Object.fromEntries(Object.entries(item).filter(([field]) => fields.has(field)));
}
