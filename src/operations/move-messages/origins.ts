// Decides where a failed message returns to.

import { unescape as unescapeText } from 'node:querystring';
import type { Headers, Message } from '../../amqp/message.ts';
import { type MessageFilter, messageFilter } from '../../amqp/message-filter.ts';
import { asRecord } from '../../api/shapes.ts';
import { type CurrentUser, getCurrentUser } from '../../api/users.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { temporaryPrefix } from '../../cluster/stored-runs/migration-objects.ts';
import { type QueuesByName, readQueueFacts } from '../../queues/rules/queue-facts.ts';
import { type Routes, reachedQueues, readRoutes } from '../../queues/rules/routes.ts';
import { temporaryName } from '../../runs/migration/plan/record.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { unfitness } from './checks.ts';
import type { MoveOptions } from './options.ts';

export interface Origin {
  readonly queue: string;
  /** The reason of the death, or the framework that gave the message up. Empty with --to. */
  readonly reason: string;
  /** The exchange and the key that the message had in that queue, as far as its headers tell. */
  readonly exchange: string;
  readonly routingKey: string;
  /** The message needs this property again to leave a wait queue. */
  readonly expiration?: string;
}

export interface Stay {
  readonly cause: string;
  /** The target to advise, if one is known. */
  readonly to?: string | undefined;
}

export interface OriginFacts {
  readonly source: string;
  /** With --filter: the target of every message, in place of its origin. */
  readonly to?: string | undefined;
  readonly matches?: MessageFilter | undefined;
  readonly user: CurrentUser;
  readonly queues: QueuesByName;
  readonly version: string;
  /** Returns the queues that a message can reach. */
  reached(exchange: string | undefined, routingKey: string): readonly string[];
}

/** Returns the origin of a message in the source, or why it must stay there. */
export function originOf(message: Message, facts: OriginFacts): Origin | Stay {
  const { source, user, queues } = facts;
  const { exchange, routingKey } = message;
  const origin: Origin | Stay =
    facts.to === undefined ? namedOrigin(message, facts) : { queue: facts.to, reason: '', exchange, routingKey };
  if ('cause' in origin) return origin;
  if (origin.queue === source) return { cause: 'the origin is this queue' };
  const queue = queues.get(origin.queue);
  const problem = queue === undefined ? `queue ${origin.queue} does not exist` : unfitness(queue);
  if (problem !== undefined) return { cause: problem };
  // A shovel restores no expiration.
  const to = origin.expiration === undefined ? origin.queue : undefined;
  if (message.inexact !== undefined)
    return {
      cause: facts.matches
        ? 'moving it would change one of its properties; a move with --to and without --filter keeps them all'
        : 'returning it would change one of its properties; a move with --to keeps them all',
      to,
    };
  // The broker would close the channel.
  if ((message.properties.user_id ?? user.name) !== user.name && !user.tags.includes('impersonator'))
    return { cause: `user_id names another user, and ${user.name} lacks the tag impersonator`, to };
  return origin;
}

/** Reads the queues that a move over AMQP may need. Throws API errors. */
export const readMoveQueues = (cluster: Cluster, { vhost, source, to }: MoveOptions): Promise<QueuesByName> =>
  readQueueFacts(cluster, vhost, to === undefined ? undefined : [source, to]);

/** `queues` are from `readMoveQueues`. Throws API errors. */
export async function readOriginFacts(
  cluster: Cluster,
  { vhost, source, to, filter }: MoveOptions,
  queues: QueuesByName,
): Promise<OriginFacts> {
  const { api } = cluster;
  const [user, routes, { rabbitmq }] = await Promise.all([
    getCurrentUser(api),
    to === undefined ? readRoutes(api, vhost) : undefined,
    cluster.version(),
  ]);
  const [matches, reached] = [filter && messageFilter(filter), routes ? routerOf(routes) : () => []];
  return { source, to, matches, user, queues, version: rabbitmq, reached };
}

/** An exchange can have thousands of bindings, and most messages share a few keys. */
export function routerOf(routes: Routes): OriginFacts['reached'] {
  const known = new Map<string, readonly string[]>();
  return (exchange, routingKey) => {
    const key = JSON.stringify([exchange, routingKey]);
    const found = known.get(key) ?? reachedQueues(routes, { exchange, routingKey });
    if (known.size < 10_000) known.set(key, found);
    return found;
  };
}

/** A framework keeps the x-death of earlier delays, so its own header counts unless the broker brought the message here. */
function namedOrigin(message: Message, facts: OriginFacts): Origin | Stay {
  const { headers = {} } = message.properties;
  const deaths = Array.isArray(headers['x-death']) ? headers['x-death'].map(asRecord) : [];
  const { queue: diedIn, reason, exchange, 'routing-keys': keys, 'original-expiration': expiration } = deaths[0] ?? {};
  if (typeof diedIn !== 'string')
    return frameworkOrigin(message, facts) ?? { cause: 'no x-death or framework header names an origin' };
  const queue = ownerOf(diedIn, facts.queues);
  const death = {
    queue,
    reason: typeof reason === 'string' ? reason : 'unknown',
    exchange: shortText(exchange) ?? message.exchange,
    routingKey: shortText(Array.isArray(keys) ? keys[0] : undefined) ?? message.routingKey,
  };
  const home = facts.queues.get(queue);
  const next = facts
    .reached(home?.deadLetters.exchange, home?.deadLetters.routingKey ?? death.routingKey)
    .filter((name) => facts.queues.has(name));
  const named = next.includes(facts.source) ? undefined : frameworkOrigin(message, facts, queue);
  if (named !== undefined) return named;

  // Only the head of a queue expires. In a wait queue, one message without an expiration would hold up all later ones.
  const wasWaiting = typeof expiration === 'string' && (reason === 'expired' || reason === 'maxlen');
  const endsHere = next.length === 1 && next[0] === facts.source;
  if (!wasWaiting || endsHere || home === undefined || home.messageTtl <= Number(expiration)) return death;
  const isCycle =
    !hasFeature(facts.version, 'ignores_published_x_death') &&
    deaths.some((one) => one.reason !== 'rejected' && next.includes(String(one.queue)));
  if (next.length > 0 && !isCycle && /^\d{1,11}$/.test(expiration)) return { ...death, expiration };
  return {
    cause: `queue ${queue} may be a delay queue, which would not pass them on to a consumer`,
    to: next.length === 1 ? next[0] : undefined,
  };
}

const holdingOwners = new WeakMap<QueuesByName, ReadonlyMap<string, string>>();

/** A message that expired while a migration held it names the holding queue instead of its own. */
function ownerOf(name: string, queues: QueuesByName): string {
  if (!name.startsWith(temporaryPrefix)) return name;
  if (!holdingOwners.has(queues))
    holdingOwners.set(queues, new Map([...queues.keys()].map((queue) => [temporaryName(queue, 'holding'), queue])));
  return holdingOwners.get(queues)?.get(name) ?? name;
}

function frameworkOrigin(
  message: Message,
  { source, reached }: OriginFacts,
  diedIn?: string,
): Origin | Stay | undefined {
  const {
    exchange,
    routingKey,
    properties: { headers = {} },
  } = message;
  const failedQueue = shortText(headers['NServiceBus.FailedQ']);
  if (failedQueue) return { queue: failedQueue, reason: 'NServiceBus', exchange, routingKey };
  const inputQueue = massTransitQueue(headers);
  if (inputQueue) return { queue: inputQueue, reason: 'MassTransit', exchange, routingKey };

  // Spring records how the message was routed, but not the queue. Spring Cloud Stream names the error queue after it.
  const [from, key] = [shortText(headers['x-original-exchange']), shortText(headers['x-original-routingKey'])];
  if (from === undefined || key === undefined) return undefined;
  const bound = reached(from, key).filter((name) => name !== source);
  const queue = bound.length === 1 ? bound[0] : bound.find((name) => name === diedIn || `${name}.dlq` === source);
  if (queue !== undefined) return { queue, reason: 'Spring', exchange: from, routingKey: key };
  const found = bound.length === 0 ? 'no queue' : `several queues, such as ${bound.slice(0, 2).join(' and ')}`;
  return { cause: `Spring's headers name exchange "${from}", which leads to ${found}` };
}

/** The address is `rabbitmq://HOST[/VHOST]/NAME[?OPTIONS]`. The option `queue` names a queue that differs from NAME. */
function massTransitQueue({ 'MT-Fault-InputAddress': address }: Headers): string | undefined {
  if (typeof address !== 'string' || !URL.canParse(address)) return undefined;
  const { pathname, searchParams } = new URL(address);
  return shortText(searchParams.get('queue') ?? unescapeText(pathname.slice(pathname.lastIndexOf('/') + 1)));
}

const shortText = (value: unknown): string | undefined =>
  typeof value === 'string' && Buffer.byteLength(value) <= 255 ? value : undefined;
