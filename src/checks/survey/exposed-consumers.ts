// The stop of a node cancels the consumers of its classic queues. Many libraries ignore that on an open connection.

import { type Connection, listConnections, listSessions } from '../../api/connections.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { listQueueRecords, listQueues, type Queue } from '../../api/queues.ts';
import { asRecord } from '../../api/shapes.ts';
import { mapSideBySide } from '../../async/side-by-side.ts';
import { asUnknown } from '../../errors.ts';
import { shownName } from '../../format/visible.ts';
import { isLinkQueue } from '../../queues/link-queues.ts';
import { type ConsumerSource, listedConsumers } from '../../queues/listed-consumers.ts';
import { joinFirst } from '../../text/first-few.ts';
import { objectKey } from '../../text/object-key.ts';
import { queueName } from '../finding.ts';

/** A consumer. For some protocols, the server names no client. */
export interface Subscription {
  readonly vhost: string;
  readonly queue: string;
  readonly connection?: string | undefined;
  /** The node of the connection. */
  readonly node?: string | undefined;
  readonly user?: string | undefined;
  readonly host?: string | undefined;
}

export interface ExposedConsumer extends Subscription {
  readonly isDurable: boolean;
  /** How the queue ends without its client, which then often returns with another queue. */
  readonly ends?: 'at once' | 'after a time' | undefined;
  /** What its connection shares with the client's later ones. */
  readonly client?: string | undefined;
  /** Set once the run knows that its stop has cancelled this consumer. */
  readonly isCancelled?: true;
  /** The numbers of consumers that its queue, its connection and its user had. */
  readonly had: Readonly<Record<Scope, number>>;
}

/** The consumers that the stop of one node will cancel. */
export interface Exposure {
  readonly node: string;
  readonly consumers: readonly ExposedConsumer[];
  /** The open connections of their users. */
  readonly connections: readonly string[];
}

/** Throws API errors. */
export async function readExposure(source: ConsumerSource, node: string): Promise<Exposure> {
  const { api } = source;
  const all = await listSubscriptions(source);
  const queues = all.length === 0 ? [] : await listQueues(api, undefined, queueColumns);
  const consumers = exposedIn(all, queues, [node]);
  const users = new Set(consumers.map(({ user }) => user));
  const open = consumers.length === 0 ? [] : await listClients(api);
  const clients = new Map(open.map((one) => [one.name, clientOf(one)]));
  return {
    node,
    consumers: consumers.map((one) => ({ ...one, client: clients.get(one.connection) })),
    connections: open.flatMap(({ name = '', user }) => (users.has(user) ? name : [])),
  };
}

const queueColumns = [
  'type',
  'node',
  'durable',
  'auto_delete',
  'exclusive',
  'arguments',
  'slave_nodes',
  'effective_policy_definition',
];

/** Lists the consumers with their clients, as far as the server can name them. Throws API errors. */
export async function listSubscriptions(source: ConsumerSource): Promise<readonly Subscription[]> {
  const all = await listConsumers(source);
  if (all.every(({ connection }) => connection !== undefined)) return all;
  const links = await linksByQueue(source.api);
  return all.map((one) => (one.connection === undefined ? (links.get(keys.queue(one))?.pop() ?? one) : one));
}

/** The list of consumers names no client for AMQP 1.0, so this asks each such connection. One that fails stays unknown. */
async function linksByQueue(api: ManagementApi): Promise<ReadonlyMap<string, Subscription[]>> {
  const links = new Map<string, Subscription[]>();
  const open = (await listClients(api)).filter(({ protocol }) => /AMQP 1[-.]0/.test(protocol ?? ''));
  await mapSideBySide(open, async ({ name = '', vhost = '', node, user, peer_host: host }) => {
    const sessions = (await listSessions(api, name).catch(asUnknown)) ?? [];
    for (const { queue_name: queue = '' } of sessions.flatMap(({ outgoing_links: outgoing = [] }) => outgoing)) {
      const link = { vhost, queue, connection: name, node, user, host };
      if (links.get(keys.queue(link))?.push(link) === undefined) links.set(keys.queue(link), [link]);
    }
  });
  return links;
}

/** Lists the `listedConsumers` without shovels and federation links, which recover by themselves. Throws API errors. */
export async function listConsumers(source: ConsumerSource): Promise<readonly Subscription[]> {
  const found = await listedConsumers(source);
  return found
    .map(({ queue, channel_details: channel }) => ({
      vhost: queue?.vhost ?? '',
      queue: queue?.name ?? '',
      connection: channel?.connection_name,
      node: channel?.node,
      user: channel?.user,
      host: channel?.peer_host,
    }))
    .filter(
      ({ connection, vhost, queue }) => !connection?.startsWith('<') && !isLinkQueue(objectKey({ vhost, name: queue })),
    );
}

/**
 * Lists the consumers after a stop. If a client declares a non-durable queue again at once, the other nodes may still delete it.
 * Its consumer then stays listed and is not cancelled, but gets no message, so this omits it. Throws API errors.
 */
export async function listLiveConsumers(
  source: ConsumerSource,
  exposed: readonly ExposedConsumer[],
  list = listSubscriptions,
): Promise<readonly Subscription[]> {
  const all = await list(source);
  const deleted = new Set(exposed.filter(({ isDurable }) => !isDurable).map(keys.queue));
  if (!all.some((one) => deleted.has(keys.queue(one)))) return all;
  for (const queue of await listQueueRecords(source.api, undefined, [])) deleted.delete(objectKey(queue));
  return all.filter((one) => !deleted.has(keys.queue(one)));
}

export const listClients = (api: ManagementApi): Promise<readonly Connection[]> =>
  listConnections(api, ['name', 'vhost', 'node', 'user', 'peer_host', 'protocol', 'client_properties']);

const clientOf = ({ vhost, user, peer_host, protocol, client_properties: properties }: Connection): string =>
  [vhost, user, peer_host, protocol, asRecord(properties).product].join('\0');

/** True for a queue that no other node can serve. An exclusive one ends with its connection anyway. */
export const isUnreplicated = ({ type, exclusive, slave_nodes: mirrors }: Queue): boolean =>
  type === 'classic' && exclusive !== true && !(Array.isArray(mirrors) && mirrors.length > 0);

/** Returns the consumers of the queues that only these nodes serve. */
export function exposedIn(
  all: readonly Subscription[],
  queues: readonly Queue[],
  nodes: readonly string[],
): readonly ExposedConsumer[] {
  const exposed = queues.filter((queue) => isUnreplicated(queue) && nodes.includes(queue.node ?? ''));
  const byKey = new Map(exposed.map((queue) => [objectKey(queue), queue]));
  const count = counterOf(all);
  return all.flatMap((one) => {
    const queue = byKey.get(keys.queue(one));
    if (queue === undefined) return [];
    const had = { queue: count('queue', one), connection: count('connection', one), user: count('user', one) };
    return { ...one, isDurable: queue.durable === true, ends: endOf(queue), had };
  });
}

function endOf({
  name = '',
  auto_delete,
  arguments: args,
  effective_policy_definition: policy,
}: Queue): ExposedConsumer['ends'] {
  if (auto_delete === true || name.startsWith('amq.')) return 'at once';
  return (args?.['x-expires'] ?? asRecord(policy).expires) === undefined ? undefined : 'after a time';
}

const keys = {
  queue: ({ vhost, queue }: Subscription) => objectKey({ vhost, name: queue }),
  connection: ({ connection }: Subscription) => `${connection}`,
  user: ({ vhost, user }: Subscription) => `${vhost}\0${user}`,
};

type Scope = keyof typeof keys;

function counterOf(all: readonly Subscription[]): (scope: Scope, of: Subscription) => number {
  const counts = new Map<string, number>();
  const keyOf = (scope: Scope, one: Subscription) => `${scope}\0${keys[scope](one)}`;
  for (const scope of Object.keys(keys) as Scope[])
    for (const one of all) counts.set(keyOf(scope, one), (counts.get(keyOf(scope, one)) ?? 0) + 1);
  return (scope, one) => counts.get(keyOf(scope, one)) ?? 0;
}

/** Returns the consumers whose queue has fewer consumers than before, or with `none`, no consumer at all. */
export function stillMissing(
  consumers: readonly ExposedConsumer[],
  now: readonly Subscription[],
  left: 'fewer' | 'none' = 'fewer',
): readonly ExposedConsumer[] {
  const count = counterOf(now);
  const hasOtherQueue = (one: ExposedConsumer) => one.ends !== undefined && count('user', one) >= one.had.user;
  return consumers.filter((one) => count('queue', one) < (left === 'none' ? 1 : one.had.queue) && !hasOtherQueue(one));
}

/** Removes the consumers that have left since the exposure was read, although nothing has closed their connection. */
export function withoutLeavers(exposure: Exposure, now: readonly Subscription[]): Exposure {
  const left = new Set(stillMissing(exposure.consumers, now, 'none').filter(({ node }) => node !== exposure.node));
  return { ...exposure, consumers: exposure.consumers.filter((one) => !left.has(one)) };
}

/** What the stop has done to the missing consumers. */
export interface Cancellation {
  /** Without those that have left by themselves. */
  readonly consumers: readonly ExposedConsumer[];
  /** The open connections that have lost a consumer. */
  readonly connections: readonly Connection[];
  /** The connections that only may have lost one, and stay open because they may own an exclusive queue. */
  readonly spared: readonly Connection[];
}

/** A client may have reconnected before the stop, as after a drain. So its new connections stand for one that is gone. */
export function findCancelled(
  { node, consumers, connections: before }: Exposure,
  now: readonly Subscription[],
  open: readonly Connection[],
  mayOwnQueue: (connection: Connection) => boolean,
): Cancellation {
  const count = counterOf(now);
  const [known, byName] = [new Set(before), new Map(open.map((one) => [one.name, one]))];
  const opened = open.filter(({ name = '' }) => !known.has(name) && !name.startsWith('<'));
  const newOfClient = Map.groupBy<string | undefined, Connection>(opened, clientOf);
  const judged = stillMissing(consumers, now).map((one) => {
    const same = byName.get(one.connection);
    const candidates = same ? [same] : (newOfClient.get(one.client) ?? []);
    const stuck = candidates.filter(
      ({ name }) => count('connection', { ...one, connection: name }) < one.had.connection,
    );
    const isStuck = stuck.length > 0 && (same !== undefined || one.ends !== 'at once');
    // A client that is gone may have given up at the cancel. The stop has only disconnected one that is known to be on its node.
    const hasGivenUp = one.ends === undefined && (!one.isDurable || one.node !== node);
    const isCancelled = one.isCancelled || isStuck || hasGivenUp;
    return { one, stuck, isCancelled, same };
  });
  const stuck = [...new Set(judged.flatMap((one) => one.stuck))];
  const certain = new Set(judged.flatMap((one) => (one.same ? one.stuck : [])));
  const spared = new Set(stuck.filter((one) => !certain.has(one) && mayOwnQueue(one)));
  return {
    consumers: judged.filter(({ isCancelled }) => isCancelled).map(({ one }) => one),
    connections: stuck.filter((one) => !spared.has(one)),
    spared: [...spared],
  };
}

/** Returns a test for the connections that may own an exclusive queue. If an owner is unknown, any connection may be it. */
export async function readQueueOwners(api: ManagementApi): Promise<(connection: Connection) => boolean> {
  const queues = await listQueues(api, undefined, ['exclusive', 'owner_pid_details']).catch(asUnknown);
  if (queues === undefined) return () => true;
  const exclusive = queues.filter((queue) => queue.exclusive === true);
  const ownerOf = (queue: Queue) => asRecord(queue.owner_pid_details).name;
  const owners = new Set(exclusive.map(ownerOf));
  // The statistics name the owner, and lack a new connection.
  const unknownIn = new Set(exclusive.filter((queue) => !isName(ownerOf(queue))).map(({ vhost }) => vhost));
  return ({ name, vhost }) => owners.has(name) || unknownIn.has(vhost);
}

const isName = (name: unknown): boolean => typeof name === 'string' && name !== 'unknown';

/** `user shop at 10.0.0.7`. */
export const clientText = ({ user, host }: Pick<Subscription, 'user' | 'host'>): string =>
  `${user === undefined ? 'an unknown user' : `user ${shownName(user)}`} at ${host ?? 'an unknown host'}`;

/** One text for each client: `user shop at 10.0.0.7 (pricing in shop and 2 more)`. */
export function consumerTexts(consumers: readonly Subscription[]): readonly string[] {
  const queuesOf = new Map<string, Set<string>>();
  for (const one of consumers)
    queuesOf.set(clientText(one), (queuesOf.get(clientText(one)) ?? new Set()).add(queueName(one.vhost, one.queue)));
  return [...queuesOf].map(([client, queues]) => {
    const names = [...queues].toSorted((one, other) => one.length - other.length);
    return `${client} (${joinFirst(names, 1)})`;
  });
}
