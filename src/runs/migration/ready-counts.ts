// A quorum queue tells its ready messages over AMQP at once. That is only a lower bound, and a queue without a leader
// answers 0. So such a count can prove that messages are there, but never that a queue is empty.

import { hostname } from 'node:os';
import { openAmqp, reachAmqp } from '../../amqp/open.ts';
import type { AmqpSession } from '../../amqp/session.ts';
import { parseEndpoint } from '../../api/api-settings.ts';
import { getListeners } from '../../api/overview.ts';
import { systemClock } from '../../async/clock.ts';
import { onAbort } from '../../async/on-abort.ts';
import { mapSideBySide } from '../../async/side-by-side.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { hostOf } from '../../config/addresses.ts';
import { asUnknown } from '../../errors.ts';
import { withTimeLimit } from '../engine/wait-until.ts';

/** Counts the ready messages of those named quorum queues that have no consumer. Undefined if AMQP fails. */
export type CountReady = (names: readonly string[]) => Promise<ReadonlyMap<string, number> | undefined>;

/** Seconds. A published count is hardly slower. */
const patience = 3;
const channels = 32;

/** Logs in once. Returns undefined if that fails. After a later failure, the function asks no more. */
export async function tryAmqp(cluster: Cluster, vhost: string, signal: AbortSignal): Promise<CountReady | undefined> {
  let works = (await isDirect(cluster).catch(asUnknown)) === true;
  const countReady: CountReady = async (names) => {
    const counts = works ? await withAmqp(cluster, vhost, signal, (session) => countIdle(session, names)) : undefined;
    works = counts !== undefined;
    return counts;
  };
  return (await countReady([])) && countReady;
}

/** Like `tryAmqp` for a plan, whose user may have no permissions yet. */
export async function reachesAmqp(cluster: Cluster): Promise<boolean> {
  if (!(await isDirect(cluster).catch(asUnknown))) return false;
  return (await briefly((ended) => reachAmqp(cluster, undefined, ended).then(() => true))) === true;
}

/** Beside a forwarded HTTP port, the AMQP port may belong to someone else, who must not get the password. */
async function isDirect(cluster: Cluster): Promise<boolean> {
  const own = (await getListeners(cluster.api)).filter(({ protocol }) => protocol?.startsWith('http'));
  const settings = own.length === 0 ? undefined : await (await cluster.answering()).apiSettings?.();
  if (settings === undefined || settings.proxy !== undefined) return false;
  const { host, port } = parseEndpoint(settings.url);
  const mayBeForwarded = settings.connect === undefined && /^(127\.|\[?::1\]?$|(.*\.)?localhost$)/.test(host);
  const isHere = (node = '') => hostOf(node).split('.')[0] === hostname().split('.')[0];
  return own.some((listener) => listener.port === port && (!mayBeForwarded || isHere(listener.node)));
}

/**
 * Undefined if AMQP fails or is slow. Each call has its own connection, because a run deletes a queue only while its
 * virtual host has no connection.
 */
export const withAmqp = <T>(
  cluster: Cluster,
  vhost: string,
  signal: AbortSignal,
  count: (session: AmqpSession) => Promise<T>,
) =>
  briefly(async (ended) => {
    const options = { vhost, name: 'rabbitctl (counting)', isUnasked: true, signal: ended, warn: () => {} };
    const session = await openAmqp(cluster, options);
    if (ended.aborted) session.destroy();
    else onAbort(ended, () => session.destroy());
    const counts = await count(session);
    await session.close();
    return counts;
  }).finally(() => signal.throwIfAborted());

async function countIdle(session: AmqpSession, names: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const counts = new Map<string, number>();
  const count = async (name: string) => {
    const answer = await session.probe(name);
    if (answer?.consumers === 0) counts.set(name, answer.ready);
  };
  await mapSideBySide(names, count, channels);
  return counts;
}

/** Undefined if the work fails or is slow. Its signal is aborted when this returns. */
export function briefly<T>(work: (ended: AbortSignal) => Promise<T>, seconds = patience): Promise<T | undefined> {
  const ended = new AbortController();
  return withTimeLimit(systemClock, seconds, work(ended.signal))
    .catch(asUnknown)
    .finally(() => ended.abort());
}
