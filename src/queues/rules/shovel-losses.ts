// A shovel acknowledges a message that its destination has confirmed, even if no queue has kept it.

import { unescape as percentDecode } from 'node:querystring';
import { LoginRefused } from '../../api/errors.ts';
import { getParameter } from '../../api/parameters.ts';
import { asRecord } from '../../api/shapes.ts';
import { type Binding, type Exchange, sameArguments } from '../../api/topology.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { NotFound, NotPermitted } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import type { Loss } from '../loss.ts';
import { dropsOldest, excessIn, limitText, overflowLoss, roomAdvice } from './overflow.ts';
import type { QueueFacts } from './queue-facts.ts';
import { bytesIn, hasLimit } from './room.ts';
import { alternateOf, mustMatch, type Routes, reachedQueues } from './routes.ts';
import { type Evaluate, httpReader, nodeReader, type VhostReader } from './vhost-reader.ts';

export interface ShovelOptions {
  /** Asks a node instead of the HTTP API. */
  readonly evaluate?: Evaluate | undefined;
  /** What the same command declares besides. An object without `vhost` is in that of the shovel. */
  readonly added?: { readonly exchanges: readonly Exchange[]; readonly bindings: readonly Binding[] };
}

/**
 * Returns what a shovel would lose of the backlog of its source queue, or push out of its destination. `value` is that
 * of its parameter. Only a destination in this cluster is judged. Throws API errors.
 */
export async function shovelLosses(
  cluster: Cluster,
  vhost: string,
  { name, value }: { readonly name: string; readonly value: unknown },
  { evaluate, added }: ShovelOptions = {},
): Promise<readonly Loss[]> {
  const settings = asRecord(value);
  const [from, to] = ['src', 'dest'].map((end) => localVhost(cluster, settings, end));
  const queue = textOf(settings['src-queue']);
  // A shovel takes only copies from an exchange.
  if (queue === undefined || to === undefined) return [];
  const reader = (one: string) => (evaluate ? nodeReader(cluster, one, evaluate) : httpReader(cluster, one));
  const here = (object: { readonly vhost?: string }) => (object.vhost ?? vhost) === to;
  const routes = async () =>
    withAdded(await reader(to).routes(), added?.exchanges.filter(here), added?.bindings.filter(here));
  try {
    const destination = await readDestination({ ...reader(to), routes }, to, settings);
    if (destination.gap === undefined && destination.limited.length === 0) return [];
    const losses =
      from === undefined
        ? remoteLosses(name, queue, destination)
        : await backlogLosses(cluster, settings, { vhost: from, queue, reader: reader(from) }, destination);
    if (losses.length === 0 || evaluate) return losses;
    return sameArguments(await getParameter(cluster.api, { component: 'shovel', vhost, name }), value) ? [] : losses;
  } catch (error) {
    if (error instanceof NotFound) return [];
    if (!(error instanceof NotPermitted) || error instanceof LoginRefused) throw error;
    const effect = `its messages may be lost, because the ends of shovel "${name}" could not be checked: ${error.message}`;
    return [{ object: `queue "${queue}"`, effect }];
  }
}

type Settings = Readonly<Record<string, unknown>>;

interface Destination {
  readonly vhost: string;
  readonly reader: VhostReader;
  /** The queues with a length limit that a message can reach. */
  readonly limited: readonly QueueFacts[];
  /** Present unless every message reaches a queue. */
  readonly gap?: { readonly kind: 'nowhere' | 'depends' | 'missing'; readonly reason: string } | undefined;
}

async function readDestination(reader: VhostReader, vhost: string, settings: Settings): Promise<Destination> {
  const [queue, named, routingKey] = ['queue', 'exchange', 'exchange-key'].map((key) =>
    textOf(settings[`dest-${key}`]),
  );
  // The shovel declares a missing queue.
  if (queue !== undefined) return { vhost, reader, limited: (await reader.queues([queue])).filter(hasLimit) };
  const none = { vhost, reader, limited: [] };
  if (named === undefined)
    return { ...none, gap: { kind: 'depends', reason: 'it is sent to its own exchange, which may not route it' } };
  const route = { exchange: named, routingKey };
  const exchange = `exchange "${named}" in virtual host "${vhost}"`;
  const routes = await reader.routes();
  if (named !== '' && !routes.has(named))
    return { ...none, gap: { kind: 'missing', reason: `${exchange} does not exist` } };
  const names = reachedQueues(routes, route);
  const queues = names.length === 0 ? [] : await reader.queues(names);
  const found = { ...none, limited: queues.filter(hasLimit) };
  if (named === '' ? routingKey !== undefined && queues.length === 0 : names.length === 0) {
    const key = routingKey === undefined ? 'messages' : `the routing key "${routingKey}"`;
    return { ...found, gap: { kind: 'nowhere', reason: `${exchange} routes ${key} to no queue` } };
  }
  if (reachedQueues(routes, route, alwaysMatches).length > 0) return found;
  const reason = `${exchange} routes it by its own routing key or headers, which may match no binding`;
  return { ...found, gap: { kind: 'depends', reason } };
}

/** These types choose one of their bindings for every message. */
const alwaysMatches: typeof mustMatch = (type, binding, key) =>
  ['x-consistent-hash', 'x-modulus-hash', 'x-random'].includes(type) || mustMatch(type, binding, key);

/** The backlog of another broker is unknown, so only the loss of every message counts. */
const remoteLosses = (shovel: string, queue: string, { gap }: Destination): readonly Loss[] =>
  gap?.kind === 'nowhere'
    ? [
        {
          object: `queue "${queue}" at the source of shovel "${shovel}"`,
          effect: `all its messages are dropped, because ${gap.reason}`,
          avoid: routeAdvice,
        },
      ]
    : [];

async function backlogLosses(
  cluster: Cluster,
  settings: Settings,
  { vhost, queue, reader }: { readonly vhost: string; readonly queue: string; readonly reader: VhostReader },
  destination: Destination,
): Promise<readonly Loss[]> {
  const { gap, limited } = destination;
  const withSizes = limited.some(({ maxBytes }) => Number.isFinite(maxBytes));
  const [[source], targets] = await Promise.all([
    reader.queues([queue]).then((found) => reader.recount(found, withSizes)),
    destination.reader.recount(limited, false),
  ]);
  if (source === undefined || source.counts?.ready === 0) return [];
  const most = Number(settings['src-delete-after'] ?? settings['delete-after']) || Number.POSITIVE_INFINITY;
  const messages = Math.min(source.counts?.ready ?? Number.POSITIVE_INFINITY, most);
  const backlog = Number.isFinite(messages) ? counted(messages, 'message') : 'its messages';
  const bytes = bytesIn(source);
  const meanBytes = bytes === undefined ? undefined : Math.ceil(bytes / (source.counts?.messages ?? 1)) || 1;
  const target = textOf(settings['dest-queue']) ?? 'QUEUE';
  const move =
    vhost === destination.vhost &&
    `move-messages moves a backlog only as far as its target has room: ${commandToType('move-messages', ['run', queue], { vhost, to: target })}`;
  const losses: Loss[] = [];
  const lose = (effect: string, advice: string) => {
    // A stream keeps what a shovel has read.
    if (source.type !== 'stream')
      losses.push({ object: `queue "${queue}" in virtual host "${vhost}"`, effect, avoid: lines(advice, move) });
  };
  if (gap?.kind === 'nowhere') lose(`${backlog} would be dropped, because ${gap.reason}`, routeAdvice);
  if (gap?.kind === 'depends') lose(`each of ${backlog} may be dropped, because ${gap.reason}`, routeAdvice);

  // In the other modes, the operator has given up the messages that the destination does not take.
  const limit = (settings['ack-mode'] ?? 'on-confirm') === 'on-confirm' ? source.deliveryLimit : undefined;
  const passing = `would pass its delivery limit of ${limit} and be dropped or dead-lettered`;
  if (gap?.kind === 'missing' && limit !== undefined)
    lose(`${backlog} ${passing}, because ${gap.reason} and the shovel keeps trying`, routeAdvice);
  const { rabbitmq } = await cluster.version();
  for (const full of targets) {
    const excess = excessIn(full, messages, meanBytes);
    if (excess === 0) continue;
    const known = Number.isFinite(excess) ? excess : undefined;
    if (dropsOldest(full))
      losses.push({ ...overflowLoss(destination.vhost, full, known), avoid: lines(roomAdvice, move) });
    else if (full.overflow !== 'drop-head' && limit !== undefined && countsRefusals(rabbitmq))
      lose(
        `${known ? `about ${known}` : 'some'} of ${backlog} ${passing}, because queue "${full.name}" refuses messages at its ${limitText(full)}`,
        roomAdvice,
      );
  }
  return losses;
}

/** True if a message that the destination of a shovel refuses comes nearer to the delivery limit of its source. */
export const countsRefusals = (version: string): boolean =>
  hasFeature(version, 'requeue_counts_as_delivery') || hasFeature(version, 'shovels_reject_refused_messages');

const routeAdvice =
  'Give the shovel a destination queue, or an exchange and a routing key that a binding matches. An alternate exchange keeps the messages too.';

const textOf = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

/** Returns the virtual host of a shovel's end, if it is known to be in this cluster. */
function localVhost({ nodes }: Cluster, settings: Settings, end: string): string | undefined {
  const [uri] = [settings[`${end}-uri`]].flat();
  const [isUri, host = '', path = '/'] =
    /^amqps?:\/\/(?:[^/?]*@)?([^/?]*?)(?::567[12])?(?:\/([^?]*))?(?:\?|$)/.exec(String(uri)) ?? [];
  const ours = ['', 'localhost', '127.0.0.1', '[::1]', ...nodes.map(({ name }) => name.split('@')[1])];
  return isUri &&
    settings[`${end}-protocol`] !== 'amqp10' &&
    (ours.includes(host) || settings[`${end}-protocol`] === 'local')
    ? percentDecode(path)
    : undefined;
}

function withAdded(routes: Routes, exchanges: readonly Exchange[] = [], bindings: readonly Binding[] = []): Routes {
  const declared = exchanges.map(
    ({ name = '', type = '', arguments: args }) =>
      [name, { type, alternate: alternateOf({ arguments: args }, []), bindings: [] }] as const,
  );
  const bySource = Map.groupBy(bindings, ({ source }) => source);
  return new Map(
    [...declared, ...routes].map(([name, found]) => [
      name,
      { ...found, bindings: [...found.bindings, ...(bySource.get(name) ?? [])] },
    ]),
  );
}
