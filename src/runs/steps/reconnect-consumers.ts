import { listFeatureFlags } from '../../api/feature-flags.ts';
import { getOverview, identityColumns } from '../../api/overview.ts';
import { mapSideBySide } from '../../async/side-by-side.ts';
import { joinNames, queueName } from '../../checks/finding.ts';
import {
  type Cancellation,
  clientText,
  type ExposedConsumer,
  type Exposure,
  findCancelled,
  listClients,
  listConsumers,
  listLiveConsumers,
  listSubscriptions,
  readQueueOwners,
  stillMissing,
} from '../../checks/survey/exposed-consumers.ts';
import { connectionCloser } from '../../cluster/connection-closer.ts';
import { TimedOut } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { hasKhepri } from '../../versions/khepri.ts';
import type { Engine } from '../engine/engine.ts';
import { waitUntil } from '../engine/wait-until.ts';

export interface Watch extends Pick<Engine, 'cluster' | 'clock' | 'signal'> {
  readonly report: (reason: string) => void;
}

/** Seconds for a client that subscribes again by itself, and for the statistics to list it. */
const graceSeconds = 10;

/** Waits briefly for the consumers of a node that was stopped, and returns those that stay cancelled. Throws API errors. */
export async function awaitCancelled(watch: Watch, exposure: Exposure): Promise<Cancellation> {
  const { api } = watch.cluster;
  if (exposure.consumers.length === 0 || (await awaitConsumers(watch, exposure.consumers, graceSeconds)))
    return { consumers: [], connections: [], spared: [] };
  return findCancelled(
    exposure,
    await listLiveConsumers(watch.cluster, exposure.consumers),
    await listClients(api),
    await readQueueOwners(api),
  );
}

/** Keeps the consumers that can return while their node is down: Mnesia frees the name of a non-durable queue. Throws API errors. */
export async function returningEarly({ api }: Watch['cluster'], exposure: Exposure): Promise<Exposure> {
  const consumers = exposure.consumers.filter(({ isDurable }) => !isDurable);
  const flags = consumers.length === 0 ? [] : await listFeatureFlags(api);
  return { ...exposure, consumers: hasKhepri({ flags }) ? [] : consumers };
}

/** Returns whether all consumers are back in time. */
export async function awaitConsumers(
  { cluster, clock, signal, report }: Watch,
  consumers: readonly ExposedConsumer[],
  timeout: number,
): Promise<boolean> {
  // Only a consumer that may return with another queue is recognised by its user, which can cost a request per connection.
  const list = consumers.some(({ ends }) => ends !== undefined) ? listSubscriptions : listConsumers;
  const ask = async () => {
    const missing = stillMissing(consumers, await listLiveConsumers(cluster, consumers, list));
    const queues = [...new Set(missing.map(({ vhost, queue }) => queueName(vhost, queue)))];
    return (
      queues.length === 0 || { reason: `consumers have not come back to ${joinNames(queues)}`, left: queues.length }
    );
  };
  try {
    await waitUntil(ask, { clock, signal, timeout, report });
    return true;
  } catch (error) {
    if (error instanceof TimedOut) return false;
    throw error;
  }
}

/** Closes the connections as a drain would, and returns a sentence about that. Throws the errors of `connectionCloser`. */
export async function closeConnections(
  { cluster, clock, signal }: Watch,
  { connections }: Cancellation,
): Promise<string> {
  const { rabbitmq_version: rabbitmq = '' } = await getOverview(cluster.api, identityColumns);
  const explanation = 'the node of your queue was stopped: reconnect and declare the queue again';
  const close = connectionCloser(cluster, { rabbitmq, explanation, clock, signal });
  await mapSideBySide(connections, ({ name = '' }) => close(name));
  return `closed ${counted(connections.length, 'connection')}, so that cancelled consumers reconnect: ${clientsOf(connections)}`;
}

export const sparedText = ({ spared }: Cancellation): string =>
  `left ${counted(spared.length, 'connection')} open that may have lost a consumer, but may also own an exclusive queue: ${clientsOf(spared)}`;

const clientsOf = (connections: Cancellation['connections']): string =>
  joinNames([...new Set(connections.map(({ user, peer_host: host }) => clientText({ user, host })))]);
