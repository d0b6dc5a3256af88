import { randomBytes } from 'node:crypto';
import { bulkRequests, type ManagementApi, path } from '../../../api/management-api.ts';
import { publish } from '../../../api/messages.ts';
import { putParameter } from '../../../api/parameters.ts';
import { deleteQueue } from '../../../api/queues.ts';
import { isFound } from '../../../api/refusals.ts';
import { bind, declareExchange, declareQueue } from '../../../api/topology.ts';
import { whoAmI } from '../../../api/users.ts';
import { deleteVhost, putVhost } from '../../../api/vhosts.ts';
import { type Clock, systemClock as clock } from '../../../async/clock.ts';
import { requestsAtOnce } from '../../../async/side-by-side.ts';
import { CheckFailed } from '../../../errors.ts';
import { commandToType } from '../../../text/advice.ts';
import { waitUntil } from '../../engine/wait-until.ts';

/** The cost of one move by a shovel into a quorum queue. The parts add up. */
export interface Speed {
  /** `measured` on this cluster just now, or the `reference` figures. */
  readonly source: 'measured' | 'reference';
  readonly messagesPerSecond: number;
  readonly bytesPerSecond: number;
  /** Declaring, binding and deleting a queue, without the round trips. */
  readonly secondsPerQueue: number;
  /** Of one request from this machine. Every plan measures it. */
  readonly roundTripSeconds: number;
}

/** The speed that a plan assumes unless `--measure` has measured the cluster. */
export const referenceSpeed: Speed = {
  source: 'reference',
  messagesPerSecond: 8000,
  bytesPerSecond: 60 * 2 ** 20,
  secondsPerQueue: 0.06,
  roundTripSeconds: 0,
};

/** Null is unknown: a queue that is down has no count, and only the statistics have sizes. */
export interface Backlog {
  readonly messages: number | null;
  readonly bytes: number | null;
}

/** Adds up the known amounts. The result is a lower bound: it can prove a lack of room, but never enough room. */
export const knownPart = (backlogs: readonly Backlog[], unit: keyof Backlog): number =>
  backlogs.flatMap((backlog) => backlog[unit] ?? []).reduce((sum, amount) => sum + amount, 0);

/** Adds up the amounts. The total is unknown if one of them is. */
export const totalOf = (backlogs: readonly Backlog[], unit: keyof Backlog): number | null =>
  backlogs.some((backlog) => backlog[unit] === null) ? null : knownPart(backlogs, unit);

export interface Work {
  readonly queues: readonly Backlog[];
  readonly bindings: number;
  readonly connections: number;
  /** Twice in place, once into a new virtual host. */
  readonly hops: number;
  /** All queues are deleted, then declared, then bound, without relays and with many requests at a time. */
  readonly inPhases?: boolean;
}

/** Predicts the seconds to close the connections, convert the queues and move their messages. */
export function predictSeconds({ queues, bindings, connections, hops, inPhases }: Work, speed: Speed): number {
  if (queues.length === 0) return 0;
  const { secondsPerQueue, roundTripSeconds } = speed;
  const request = roundTripSeconds / requestsAtOnce;
  const filled = queues.filter(({ messages }) => messages !== 0).length;
  // The broker starts and stops shovels one at a time, while the next requests travel.
  const shovel = 2 * Math.max(secondsPerQueue / 3, request);
  const move =
    filled * shovel +
    knownPart(queues, 'messages') / speed.messagesPerSecond +
    knownPart(queues, 'bytes') / speed.bytesPerSecond;
  const bulkRequest = roundTripSeconds / bulkRequests;
  const small = (seconds: number) => Math.max(secondsPerQueue / 10, seconds);
  const replacing = inPhases
    ? queues.length * (secondsPerQueue / 2 + 2 * bulkRequest) + bindings * small(bulkRequest)
    : queues.length * (secondsPerQueue + 3 * request) + 2 * bindings * small(request);
  const smallChanges = filled * 2 * request + connections * small(request);
  return replacing + smallChanges + hops * (move + roundTripsPerHop * roundTripSeconds + secondsPerHopAtLeast);
}

/** The requests in a row for the lock, the record and the checks, and the pauses between them. */
const [roundTripsPerHop, secondsPerHopAtLeast] = [50, 0.75];

/** Returns the seconds of the quickest of three small requests: the first may have to connect. Throws API errors. */
export async function measureRoundTrip(api: ManagementApi, timer: Clock = clock): Promise<number> {
  const times: number[] = [];
  while (times.length < 3) {
    const started = timer.now();
    await whoAmI(api);
    times.push(Math.max(0, timer.now() - started));
  }
  return Math.min(...times) / 1000;
}

export const measuringPrefix = 'rabbitctl-measure-';
const small = { name: 'small', count: 4000, size: 16 };
const large = { name: 'large', count: 250, size: 64 * 1024 };

/** The most that a measurement stores on a node: each message is in three queues. */
export const measuringBytes = 3 * large.count * large.size;

/**
 * Moves test messages in a temporary virtual host, and deletes it again, also after a failure. Its shovels end by
 * themselves, so a killed measurement leaves no load. Throws API errors and TimedOut.
 */
export async function measureSpeed(api: ManagementApi, signal: AbortSignal): Promise<Speed> {
  const vhost = `${measuringPrefix}${randomBytes(4).toString('hex')}`;
  const bench = { api, vhost, signal };
  try {
    await putVhost(api, vhost, { description: 'Test messages of migrate-queues; safe to delete' });
    const perMessage = (await secondsPerHop(bench, small)) / small.count;
    const largeSeconds = await secondsPerHop(bench, large);
    // On a busy cluster the two samples can contradict each other.
    const bodySeconds = Math.max(largeSeconds - perMessage * large.count, largeSeconds / 2);
    const roundTripSeconds = await measureRoundTrip(api);
    const started = clock.now();
    await declareTarget(bench, 'empty', 'quorum');
    await deleteQueue(api, vhost, 'empty');
    return {
      source: 'measured',
      messagesPerSecond: Math.round(1 / perMessage),
      bytesPerSecond: Math.round((large.count * large.size) / bodySeconds),
      secondsPerQueue: Math.max(0, (clock.now() - started) / 1000 - 4 * roundTripSeconds),
      roundTripSeconds,
    };
  } finally {
    await isFound(deleteVhost(api, vhost)).catch((cause: Error) => {
      const hint = `It holds only test messages. Delete it: ${commandToType('delete_vhost', [vhost])}`;
      throw new CheckFailed(`virtual host ${vhost} could not be deleted: ${cause.message}`, { hint, cause });
    });
  }
}

interface Bench {
  readonly api: ManagementApi;
  readonly vhost: string;
  readonly signal: AbortSignal;
}

/** Returns the mean of the two moves of a run: to a classic holding queue, and from there to a quorum queue. */
async function secondsPerHop(bench: Bench, { name, count, size }: typeof small): Promise<number> {
  const { api, vhost } = bench;
  const [loop, old, staged, final] = [`${name}-loop`, `${name}-old`, `${name}-staged`, `${name}-final`];
  await declareTarget(bench, old, 'classic');
  await declareTarget(bench, loop, 'classic', old);
  await declareTarget(bench, staged, 'classic');
  await declareTarget(bench, final, 'quorum');
  // HTTP publishes too slowly. A few messages circle through `loop` and leave a copy in `old` at each turn.
  const message = { exchange: '', routing_key: loop, payload: randomBytes(size), properties: { delivery_mode: 2 } };
  await Promise.all(Array.from({ length: 8 }, () => publish(api, vhost, message)));
  await shovel(bench, loop, old, count + 50, 'on-publish');
  const started = clock.now();
  await shovel(bench, old, staged, count, 'on-confirm');
  await shovel(bench, staged, final, count, 'on-confirm');
  return (clock.now() - started) / 2000;
}

async function declareTarget({ api, vhost }: Bench, queue: string, type: string, exchange = queue): Promise<void> {
  const lasting = { durable: true, auto_delete: false };
  await declareQueue(api, vhost, queue, { ...lasting, arguments: { 'x-queue-type': type } });
  await declareExchange(api, vhost, exchange, { ...lasting, type: 'fanout', internal: false, arguments: {} });
  await bind(
    api,
    { vhost, source: exchange, destination: queue, destination_type: 'queue' },
    { routing_key: '', arguments: {} },
  );
}

/** A shovel with a fixed count deletes its parameter only after it has moved that many messages. */
async function shovel({ api, vhost, signal }: Bench, queue: string, exchange: string, count: number, ackMode: string) {
  const uri = `amqp:///${vhost}`;
  const value = {
    'src-uri': uri,
    'src-queue': queue,
    'src-delete-after': count,
    'dest-uri': uri,
    'dest-exchange': exchange,
    'ack-mode': ackMode,
  };
  await putParameter(api, { component: 'shovel', vhost, name: queue, value });
  const isRunning = () => isFound(api.request('GET', path`parameters/shovel/${vhost}/${queue}`));
  await waitUntil(async () => !(await isRunning()) || `a shovel has not moved its ${count} test messages`, {
    clock,
    signal,
    timeout: 120,
    every: 50,
    report: () => {},
  });
}
