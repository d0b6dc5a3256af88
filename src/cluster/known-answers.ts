import { type Path, path, type RequestOptions } from '../api/management-api.ts';
import type { ClusterNode } from '../api/nodes.ts';
import type { Overview } from '../api/overview.ts';
import type { Queue } from '../api/queues.ts';
import { getCurrentUser } from '../api/users.ts';
import { NotFound } from '../errors.ts';
import { script } from '../ssh/script.ts';
import type { Node } from './cluster.ts';
import type { WaitsForPeer } from './sick-errors.ts';
import { noAnswer, type Sight } from './sight.ts';

/** What the members that answer know, in the shapes of the HTTP API. */
interface Known {
  readonly sight: Sight;
  readonly overview: Overview;
  readonly nodes: readonly ClusterNode[];
  readonly vhosts: readonly { readonly name: string }[];
  readonly queues: readonly Queue[];
}

/**
 * Answers a request that waits for a peer with what the other members know. Undefined for a request that has no such
 * answer. Throws NotFound, and the API's refusal of a virtual host.
 */
export async function knownAnswer(
  { member, sight }: WaitsForPeer,
  target: Path,
  { query = {} }: RequestOptions = {},
): Promise<{ readonly answer: unknown; readonly isWhole?: true } | undefined> {
  const [kind, ...place] = target.split('/').map(decodeURIComponent);
  const columns = query.columns === undefined ? undefined : String(query.columns).split(',');
  const ask = (queues?: readonly string[]) => askOnce(member, sight, queues);
  if (target === 'nodes') {
    const states = sight.members.map((name) => ({ name, running: !sight.missing.includes(name) }));
    return { answer: (await ask())?.nodes ?? states };
  }
  if (target === 'overview' && columns !== undefined) {
    const overview = (await ask())?.overview;
    if (overview === undefined || !columns.every((column) => column in overview)) return undefined;
    return columns.includes('listeners')
      ? { answer: { ...overview, isStandIn: true } }
      : { answer: overview, isWhole: true };
  }
  if (target === 'vhosts' && columns?.join() === 'name') {
    const known = await ask();
    return known && { answer: known.vhosts, isWhole: true };
  }
  if (kind !== 'queues' || place.length > 2) return undefined;
  // The machine would show the queues of every virtual host. Each login with permissions may list the policies.
  const [vhost, name] = place;
  const api = member.address;
  if (vhost !== undefined) await api.request('GET', path`policies/${vhost}`, { query: { columns: 'name' } });
  else if (!(await getCurrentUser(api)).tags.includes('administrator')) return undefined;
  const queues = (await ask(place))?.queues;
  // Without the counts, the server waits for the peer only for some seconds.
  if (queues === undefined)
    return { answer: await api.request('GET', target, { query: { ...query, ...withoutCounts }, deadline: 45_000 }) };
  if (name === undefined) return { answer: queues };
  if (queues.length === 0) throw new NotFound('Not Found');
  return { answer: queues[0] };
}

const withoutCounts = { disable_stats: true, enable_queue_totals: undefined };

const asked = new WeakMap<Sight, Map<string | undefined, Promise<Known | undefined>>>();

/** Every answer has the facts about the members, so only other queues need another call. */
function askOnce(node: Node, sight: Sight, queues: readonly string[] | undefined): Promise<Known | undefined> {
  const answers = asked.getOrInsert(sight, new Map());
  const [any] = queues === undefined ? answers.values() : [];
  return any ?? answers.getOrInsertComputed(JSON.stringify(queues), () => askMachine(node, sight.awaited, queues));
}

/**
 * Asks a node's runtime, which calls each member but the `silent` ones. `queues` selects all queues, those of a virtual
 * host, or one: `[]`, `[vhost]` or `[vhost, name]`. Undefined if the node tool gives no answer.
 */
export async function askMachine(
  node: Node,
  silent: readonly string[],
  queues?: readonly string[],
): Promise<Known | undefined> {
  // A node that is known only by its address would have to name itself, which waits for the peer too.
  if (!node.name.includes('@')) return undefined;
  const binaries = (texts: readonly string[]) =>
    `[${texts.map((text) => `base64:decode("${Buffer.from(text).toString('base64')}")`).join()}]`;
  const program = `Silent = ${binaries(silent)}, Wanted = ${queues ? binaries(queues) : 'none'},${script('cluster/scripts/known.erl')}`;
  const output = await node
    .tool('rabbitmqctl', ['eval', program.replace(/\n\s*/g, ' ').trim()], { quiet: true, deadline: 30_000 })
    .catch(noAnswer);
  const encoded = /^known (\S+)$/m.exec(output?.stdout ?? '')?.[1];
  return encoded === undefined ? undefined : (JSON.parse(Buffer.from(encoded, 'base64').toString()) as Known);
}
