import { closeClientConnection, listClientConnections } from '../api/connections.ts';
import { ApiUnavailable } from '../api/errors.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { listedVersion, nodesIfPermitted } from '../api/nodes.ts';
import { hasStatisticsDisabled } from '../api/overview.ts';
import { type Clock, systemClock } from '../async/clock.ts';
import { CheckFailed, DataError, TimedOut, Unavailable } from '../errors.ts';
import { commandToType } from '../text/advice.ts';
import { hasFeature } from '../versions/capabilities.ts';
import type { Cluster, Node } from './cluster.ts';
import { StaleConnections } from './stale-connections.ts';

export interface CloserOptions {
  /** The version of the node that answers. */
  readonly rabbitmq: string;
  /** The reason sent to the clients. */
  readonly explanation: string;
  readonly signal?: AbortSignal;
  readonly clock?: Clock;
  /** How long one connection may take, in ms, instead of the usual limits. */
  readonly limit?: { readonly deadline?: number };
  /** What the caller has already learned about the listed connections. */
  readonly stale?: StaleConnections;
}

const pollMs = 500;
/** Longer than a `collect_statistics_interval` of one minute, which large clusters use. */
const statisticsWaitMs = 90_000;

/**
 * Returns a function that closes a connection by name, and answers false if there is none. Where the server finds a
 * connection only in its statistics, the function waits until a new one is there, or throws TimedOut.
 */
export function connectionCloser(
  cluster: Pick<Cluster, 'api' | 'named'>,
  options: CloserOptions,
): (name: string) => Promise<boolean> {
  const { api } = cluster;
  const {
    rabbitmq,
    explanation,
    signal,
    clock = systemClock,
    limit,
    stale = new StaleConnections(cluster, clock),
  } = options;
  const nodesByConnection = sharedListing(api, clock);
  let throughStatistics = !hasFeature(rabbitmq, 'connection_lookup_across_nodes');
  let upgraded: Promise<readonly string[]> | undefined;

  /** During an upgrade, 3.13 reports success for a connection on a node of 4.x, and leaves it open. */
  const upgradedHome = async (name: string): Promise<Node | undefined> => {
    if (hasFeature(rabbitmq, 'closes_connections_of_next_series')) return undefined;
    upgraded ??= listUpgradedNodes(api);
    const nodes = await upgraded;
    const home = nodes.length === 0 ? undefined : (await nodesByConnection()).get(name);
    return (await cluster.named(nodes.filter((node) => node === home)))[0];
  };

  const closeIfListed = async (name: string): Promise<boolean> => {
    const home = await upgradedHome(name);
    try {
      return await closeClientConnection(home?.api ?? api, name, explanation, { throughStatistics: true, ...limit });
    } catch (cause) {
      if (home === undefined || !(cause instanceof Unavailable) || cause.reached) throw cause;
      // Unavailable would fall back to the node tool of 3.13.
      throw new CheckFailed(`cannot ask ${home.name} to close its connection "${name}": ${cause.message}`, {
        hint: 'RabbitMQ 3.13 cannot close a connection on 4.x. Pass the --url of an upgraded node, which can close all.',
        cause,
      });
    }
  };

  const closeThroughStatistics = async (name: string): Promise<boolean> => {
    const deadline = clock.now() + (limit?.deadline ?? statisticsWaitMs);
    while (!(await closeIfListed(name))) {
      const node = (await nodesByConnection()).get(name);
      if (node === undefined || (await stale.without([{ name, node }])).length === 0) return false;
      if (clock.now() >= deadline)
        throw new TimedOut(`connection "${name}" is still open: the statistics do not list it`, { hint: byPidHint() });
      await clock.sleep(pollMs, signal);
    }
    return true;
  };

  return async (name) => {
    try {
      if (!throughStatistics) return await closeClientConnection(api, name, explanation, limit);
    } catch (error) {
      if (!isCrash(error)) throw error;
      // During an upgrade, the lookup still fails on the older members.
      throughStatistics = true;
    }
    try {
      return await closeThroughStatistics(name);
    } catch (cause) {
      if (!isCrash(cause) || !(await hasStatisticsDisabled(api))) throw cause;
      const message = `HTTP cannot close connection "${name}": RabbitMQ 3.11 to 4.0.3 needs statistics for that, and they are disabled`;
      throw new DataError(message, { exitCode: 69, hint: byPidHint(), cause });
    }
  };
}

/** A user without the tag monitoring may close its own connections, but cannot list the nodes. */
async function listUpgradedNodes(api: ManagementApi): Promise<readonly string[]> {
  const nodes = await nodesIfPermitted(api, ['name', 'running', 'applications']);
  const hasStatistics = nodes.some(listedVersion);
  return nodes.flatMap((node) => {
    const version = listedVersion(node);
    // A node that has just started lists no version yet.
    const mayBeNewer = version ? !hasFeature(version, 'connections_closable_by_3_13') : hasStatistics && node.running;
    return mayBeNewer ? (node.name ?? []) : [];
  });
}

const byPidHint = (): string =>
  `Pass its pid to close_connection. To find the pid: ${commandToType('list_connections', ['pid', 'name'])}`;

const isCrash = (error: unknown): boolean => error instanceof ApiUnavailable && error.why === 'server';

type NodesByConnection = ReadonlyMap<string | undefined, string>;

/** Lists the open connections at most once per poll, however many connections wait. */
function sharedListing(api: ManagementApi, clock: Clock): () => Promise<NodesByConnection> {
  let names: Promise<NodesByConnection> | undefined;
  let expires = 0;
  return () => {
    if (names !== undefined && clock.now() < expires) return names;
    expires = Number.POSITIVE_INFINITY;
    names = listClientConnections(api)
      .then((connections) => new Map(connections.map(({ name, node = '' }) => [name, node])))
      .finally(() => {
        expires = clock.now() + pollMs;
      });
    return names;
  };
}
