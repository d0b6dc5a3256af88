// Finds the flows that a run must not silence, and judges them after a step. All times are in ms, on this machine's clock.

import { type Connection, consumerItems, listConnections } from '../../api/connections.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import type { Queue } from '../../api/queues.ts';
import { collectItems } from '../../async/items.ts';
import { isLinkQueue } from '../../queues/link-queues.ts';
import { objectKey } from '../../text/object-key.ts';
import { type Flow, flowCounters, flowOf, readQueueFlows, readUserFlows, type Window } from '../facts/flows.ts';
import { isShortLived } from '../finding.ts';
import { isGeneratedName } from '../queue-list.ts';

export interface FlowClient {
  readonly user: string;
  readonly host?: string | undefined;
}

/** The flow of a queue, or of a user. For a user, `consume` covers only queues whose names may change. */
export interface FlowName {
  readonly vhost: string;
  readonly direction: 'publish' | 'consume';
  readonly queue?: string;
  readonly user?: string;
}

export interface WatchedFlow extends FlowName {
  /** Empty for what a queue gets, because the broker does not say who publishes to it. */
  readonly clients: readonly FlowClient[];
  /** The mean time between two messages. */
  readonly pace: number;
  /** The last sample with a message. */
  readonly lastAt: number;
  /** The sum of the silences that have ended. */
  readonly silentMs: number;
  /** The end of the last of them. */
  readonly backAt?: number | undefined;
  /** For `consume`: since when it has had messages to take, and has taken none. */
  readonly dueAt?: number | undefined;
  /** The queue may end with its process, and the flows of its user then stand in. */
  readonly mayChangeName?: boolean;
  /** A consumer works off messages that no steady flow replaces. */
  readonly isBacklog?: boolean;
  /** Absent while it flows. `silent` has paused the run; an `ended` flow is no longer judged. */
  readonly status?: 'silent' | 'accepted' | 'ended' | undefined;
  /** The cluster did not answer at the last judgement, so its silence is not proven. */
  readonly isUnmeasured?: boolean;
}

export interface MeasuredFlow extends FlowName, Flow {
  readonly clients: readonly FlowClient[];
  readonly of?: Queue;
  /** For `consume`: what is published to its queues. */
  readonly feed?: Flow;
  /** For what consumers take from a queue: false if that is known to be empty. */
  readonly hasMessages?: boolean;
}

export interface Measurement {
  readonly flows: ReadonlyMap<string, MeasuredFlow>;
  /** The time up to which the samples go, and their distance. */
  readonly until: number;
  readonly stepMs: number;
  /** The connections with a channel that has counted messages. */
  readonly connections: ReadonlySet<string | undefined>;
}

export const keyOf = ({ vhost, direction, queue, user }: FlowName): string =>
  JSON.stringify([vhost, direction, queue, user]);

const queueColumns = 'type messages consumers exclusive auto_delete arguments effective_policy_definition'.split(' ');

/** Measures all flows in three requests. Throws API errors. */
export async function measureFlows(api: ManagementApi, window: Window, now: () => number): Promise<Measurement> {
  const [began, stepMs] = [now(), window.step * 1000];
  const [queues, users, consumers] = await Promise.all([
    readQueueFlows(api, window, ['published', 'taken'], queueColumns),
    readUserFlows(api, window, ['published']),
    collectItems(consumerItems(api, undefined, ['queue', 'channel_details'])),
  ]);
  const consumersOf = new Map<string, FlowClient[]>();
  for (const { queue, channel_details: { user, peer_host: host } = {} } of consumers)
    if (user !== undefined) consumersOf.getOrInsert(objectKey(queue ?? {}), []).push({ user, host });
  const found: MeasuredFlow[] = [];
  const changing = new Map<string, (FlowClient & { vhost: string; queue: Queue })[]>();
  for (const { queue: of, published: feed, taken } of queues) {
    const { vhost = '', name: queue = '' } = of;
    const clients = distinct(consumersOf.get(objectKey({ vhost, name: queue })) ?? []);
    found.push({ vhost, queue, of, direction: 'publish', ...feed, clients: [] });
    found.push({ vhost, queue, of, direction: 'consume', ...taken, clients, feed, hasMessages: hasMessages(of) });
    if (mayChangeName(of))
      for (const client of clients)
        changing.getOrInsert(`${vhost}\0${client.user}`, []).push({ ...client, vhost, queue: of });
  }
  for (const own of changing.values()) {
    const [{ vhost = '', user = '' } = {}] = own;
    const ofUser = [...new Set(own.map(({ queue }) => queue))];
    const counters = ofUser.map(({ message_stats: stats }) => stats);
    found.push({
      vhost,
      user,
      direction: 'consume',
      ...flowOf(counters, ...flowCounters.taken),
      clients: distinct(own.map(({ host }) => ({ user, host }))),
      feed: flowOf(counters, ...flowCounters.published),
    });
  }
  for (const { vhost, user, channels, published } of users) {
    const publishing = channels.filter(
      ({ message_stats: stats }) => flowOf(stats, ...flowCounters.published).count > 0,
    );
    const clients = distinct(publishing.map(({ connection_details: from }) => ({ user, host: from?.peer_host })));
    found.push({ vhost, user, direction: 'publish', ...published, clients });
  }
  // The newest sample is less than a step older than the request, unless the broker's clock differs from this one.
  const end = found.reduce((newest, flow) => Math.max(newest, flow.end ?? 0), 0);
  const shift = Math.min(Math.max(end, began - stepMs), now()) - end;
  const shifted = (flow: Flow): Flow => ({ ...flow, times: flow.times.map((time) => time + shift) });
  const flows = found.map((flow) => ({ ...flow, ...shifted(flow), ...(flow.feed && { feed: shifted(flow.feed) }) }));
  return {
    flows: new Map(flows.map((flow) => [keyOf(flow), flow])),
    until: began - stepMs,
    stepMs,
    connections: new Set(users.flatMap(({ channels }) => channels.map((one) => one.connection_details?.name))),
  };
}

function distinct(clients: readonly FlowClient[]): readonly FlowClient[] {
  // The broker has these words for a client inside a node.
  const named = clients.map(({ user, host }) => ({
    user,
    host: /^(undefined|unknown)$/.test(host ?? '') ? undefined : host,
  }));
  return [...new Map(named.map((client) => [`${client.user}\0${client.host}`, client])).values()].slice(0, 20);
}

/** A stream keeps the messages that its consumers have read. */
const hasMessages = ({ type, messages }: Queue): boolean => type !== 'stream' && messages !== 0;

const mayChangeName = (queue: Queue): boolean =>
  isShortLived({ ...queue, durable: true }) || isGeneratedName(queue.name ?? '') || isLinkQueue(objectKey(queue));

/** Returns the steady flows of a long window. */
export function steadyFlows({ flows, stepMs }: Measurement): readonly WatchedFlow[] {
  const steady = [...flows.values()].filter(({ isSteady }) => isSteady);
  return steady.flatMap(({ vhost, direction, queue, user, of, clients, count, times, feed }): WatchedFlow[] => {
    const isUnfed = feed?.isSteady === false;
    // A consumer may leave with its queue when it has emptied that.
    if (isUnfed && user !== undefined) return [];
    const [first = 0, lastAt = 0] = [times[0], times.at(-1)];
    const flow = {
      vhost,
      direction,
      clients,
      pace: (lastAt - first + stepMs) / count,
      lastAt,
      silentMs: 0,
    };
    // Dead letters count as no feed either, but their queue is nearly empty.
    const isBacklog = isUnfed && (of?.messages ?? 0) * flow.pace >= 3000;
    const ofQueue = of && queue !== undefined && { queue, mayChangeName: mayChangeName(of), isBacklog };
    return [{ ...flow, ...ofQueue, ...(user !== undefined && { user }) }];
  });
}

/**
 * Lists the users whose connections of MQTT or AMQP 1.0 have channels, and those of STOMP if `losesStomp`. Later
 * versions serve these protocols without channels, and no longer count their messages. Throws API errors.
 */
export async function listPluginClients(
  api: ManagementApi,
  { connections }: Measurement,
  losesStomp: boolean,
): Promise<Connection[]> {
  const listed = await listConnections(api, ['name', 'vhost', 'user', 'protocol']);
  const uncounted = losesStomp ? /MQTT|AMQP 1|STOMP/ : /MQTT|AMQP 1/;
  const counted = listed.filter(({ name, protocol = '' }) => connections.has(name) && uncounted.test(protocol));
  return [...new Map(counted.map((one) => [`${one.vhost}\0${one.user}`, one])).values()];
}

export const mayBelongTo = (users: readonly Connection[], { vhost, clients }: WatchedFlow): boolean =>
  users.some((one) => one.vhost === vhost && (clients.length === 0 || clients.some(({ user }) => user === one.user)));

/** The time for which a flow can be missing in the samples, although it goes on. */
const quietMs = ({ pace }: WatchedFlow, lagMs: number): number => lagMs + Math.min(3 * pace, 30_000);

export const isMoving = (flow: WatchedFlow, { until }: Measurement, lagMs: number): boolean =>
  flow.lastAt >= until - quietMs(flow, lagMs);

/** Adds a measurement to what is known about a flow. The one before went up to `lookedAt`. */
export function followFlow(
  flow: WatchedFlow,
  { flows, stepMs, until }: Measurement,
  lagMs: number,
  lookedAt = 0,
): WatchedFlow {
  const { times = [], feed, hasMessages } = flows.get(keyOf(flow)) ?? {};
  let { lastAt, silentMs, backAt, dueAt } = flow;
  // The last message that a consumer took may show in the feed after it shows as taken.
  const fedSince = () => {
    const fedAt = feed?.times.find((time) => time > lastAt + lagMs);
    return fedAt === undefined ? undefined : fedAt <= lastAt + quietMs(flow, lagMs) + stepMs ? lastAt : fedAt;
  };
  for (const time of times.filter((one) => one > flow.lastAt)) {
    const hadWork = flow.direction === 'publish' || flow.isBacklog || (flow.status && lastAt === flow.lastAt);
    const from = dueAt ?? (hadWork ? lastAt : (fedSince() ?? time));
    // A node takes its samples along when it stops, so a client that moves at once leaves a gap too.
    if (time - from > quietMs(flow, lagMs) + stepMs + 10_000)
      [silentMs, backAt] = [silentMs + time - from - lagMs / 2, time];
    [lastAt, dueAt] = [time, undefined];
  }
  const isStanding = lastAt < until - quietMs(flow, lagMs);
  const waitingSince = hasMessages && isStanding ? Math.max(lastAt, lookedAt - lagMs) : undefined;
  const isUnfed = hasMessages === false && fedSince() === undefined;
  return { ...flow, lastAt, silentMs, backAt, dueAt: isUnfed ? undefined : (dueAt ?? fedSince() ?? waitingSince) };
}

/** A consumer is silent only from the time at which it had something to take. */
export const silentSince = ({ dueAt, lastAt }: WatchedFlow): number => dueAt ?? lastAt;

/**
 * `flowing`: it has moved after `since`, and still does. `idle`: a consumer waits for its publisher. `over`: it has
 * ended for a good reason.
 */
export type FlowState = 'flowing' | 'idle' | 'over' | 'silent';

/** The keys of what the consumers of a backlog publish. */
export const workerKeys = ({ isBacklog, vhost, clients }: WatchedFlow): readonly string[] =>
  isBacklog ? clients.map(({ user }) => keyOf({ vhost, direction: 'publish', user })) : [];

/**
 * Judges flows that have followed the measurement. A sample after `since` proves that a flow has survived the step.
 * A backlog may have `ended` at an earlier look, while the last results of its worker still showed.
 */
export function judgeFlows(
  watched: readonly WatchedFlow[],
  now: Measurement,
  { since, lagMs, ended }: { readonly since: number; readonly lagMs: number; readonly ended: readonly WatchedFlow[] },
): ReadonlyMap<WatchedFlow, FlowState> {
  const stateOf = (flow: WatchedFlow): FlowState => {
    if (flow.lastAt > since && isMoving(flow, now, lagMs)) return 'flowing';
    const { of, feed, hasMessages } = now.flows.get(keyOf(flow)) ?? {};
    if (flow.mayChangeName && !of?.consumers) return 'over';
    const isFed = (feed?.times.at(-1) ?? 0) > Math.max(since, flow.lastAt, now.until - quietMs(flow, lagMs));
    if (hasMessages !== false || isFed) return 'silent';
    return flow.isBacklog ? 'over' : 'idle';
  };
  const states = new Map(watched.map((flow) => [flow, stateOf(flow)]));
  // What a worker publishes ends with its backlog, and the broker does not say where that went.
  const byKey = new Map([...ended, ...watched].map((flow) => [keyOf(flow), flow]));
  const endTogether = (one: WatchedFlow, other: WatchedFlow) =>
    one.vhost === other.vhost && Math.abs(one.lastAt - other.lastAt) <= lagMs;
  const hasResults = (backlog: WatchedFlow) =>
    workerKeys(backlog)
      .flatMap((key) => byKey.get(key) ?? [])
      .some((worker) => worker.status !== 'ended' || endTogether(worker, backlog));
  const workedOff = [...watched.filter((flow) => states.get(flow) === 'over'), ...ended].filter(hasResults);
  for (const [flow, state] of states) {
    // The step came after an ended backlog, and may have silenced another user.
    const endedWith = (backlog: WatchedFlow) =>
      endTogether(backlog, flow) &&
      (backlog.status !== 'ended' || flow.user === undefined || backlog.clients.some(({ user }) => user === flow.user));
    const mayFollow = flow.direction === 'publish' || flow.queue === undefined || state === 'idle';
    if (state !== 'flowing' && mayFollow && workedOff.some(endedWith)) states.set(flow, 'over');
  }
  return states;
}
