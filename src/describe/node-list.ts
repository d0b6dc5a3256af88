import { listClientConnections } from '../api/connections.ts';
import { closedVhostsError } from '../api/errors.ts';
import { type ClusterNode, listedVersion, listNodes } from '../api/nodes.ts';
import { getOverview, hasStatisticsDisabled } from '../api/overview.ts';
import { listQueueRecords } from '../api/queues.ts';
import { getCurrentUser } from '../api/users.ts';
import { statisticsOff } from '../checks/facts/missing-data.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { hiddenVhosts } from '../cluster/visibility.ts';
import { asUnknown, CheckFailed, type ReportGap } from '../errors.ts';
import { getAlarms } from '../status/node-check.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { percentUsed } from '../watch/format-numbers.ts';
import { alarmsOf, fetchMembers } from '../watch/requests.ts';
import { Gaps, gapLines } from './gaps.ts';

/** A row of `list_nodes`. An absent value is unknown. Sizes are in bytes, and the uptime is in seconds. */
export interface NodeRow {
  readonly name: string;
  readonly state: 'running' | 'down';
  readonly version?: string | undefined;
  readonly uptime?: number | undefined;
  readonly memory_used?: number | undefined;
  readonly memory_limit?: number | undefined;
  readonly memory_percent?: number | undefined;
  readonly disk_free?: number | undefined;
  readonly disk_free_limit?: number | undefined;
  readonly connections?: number | undefined;
  readonly leaders?: number | undefined;
  readonly alarms?: readonly string[] | undefined;
  readonly maintenance?: boolean | undefined;
}

/** Lists every member, and reads only what `columns` need. Throws the API errors of the list of members. */
export async function listNodeRows(cluster: Cluster, columns: readonly string[], reportGap: ReportGap) {
  const { api } = cluster;
  const members = await fetchMembers(api, undefined);
  const gaps = new Gaps(reportGap);
  const read = <T>(wanted: RegExp, subject: string, request: () => Promise<T>) =>
    columns.some((column) => wanted.test(column)) ? gaps.read(subject, request) : undefined;
  // This question makes the server add up all its statistics, so it is asked only in doubt.
  const areOff = () => hasStatisticsDisabled(api).catch(asUnknown);
  const statistics = read(/^(version|uptime|memory|disk|alarms)/, 'uptime, memory, disk', async () => {
    const rows = await listNodes(api, statisticsColumns);
    if (rows.every((row) => row.mem_used === undefined) && (await areOff())) throw new CheckFailed(statisticsOff);
    return rows;
  });
  const [rows, alarms, connections, leaders] = await Promise.all([
    statistics,
    read(/^alarms/, 'alarms', async () => {
      const all = await statistics;
      return all?.every((row) => !row.running || row.mem_alarm !== undefined) ? alarmsOf(all) : getAlarms(api);
    }),
    read(/^connections/, 'connections', async () => {
      const isOff = (await statistics) === undefined && (await areOff());
      if (isOff && !hasFeature((await cluster.version()).rabbitmq, 'connections_listed_at_once'))
        throw new CheckFailed(statisticsOff);
      return (await listClientConnections(api)).map(({ node }) => node);
    }),
    read(/^leaders/, 'leaders', async () => {
      const list = listQueueRecords(api, undefined, ['type', 'leader', 'node']);
      const [hidden, queues] = await Promise.all([hiddenVhosts(api), list]);
      if (hidden.length > 0) throw closedVhostsError((await getCurrentUser(api)).name, hidden);
      const replicated = queues.filter(({ type }) => type === 'quorum' || type === 'stream');
      return replicated.map(({ leader, node }) => leader ?? node);
    }),
  ]);
  const ownVersion = async (name: string) => {
    const [node] = await cluster.named([name]);
    return node && (await getOverview(node.api, ['rabbitmq_version'])).rabbitmq_version;
  };
  const rowOf = async ({ name = '', running, being_drained: maintenance }: ClusterNode): Promise<NodeRow> => {
    // The statistics keep the last figures of a node that is down.
    if (!running) return { name, state: 'down', maintenance };
    const row = rows?.find((one) => one.name === name) ?? {};
    const percent = percentUsed({ used: row.mem_used ?? null, limit: row.mem_limit ?? null });
    return {
      name,
      state: 'running',
      version: listedVersion(row) ?? (await read(/^version/, `the version of ${name}`, () => ownVersion(name))),
      uptime: row.uptime === undefined ? undefined : Math.floor(row.uptime / 1000),
      memory_used: row.mem_used,
      memory_limit: row.mem_limit,
      memory_percent: percent === null ? undefined : Math.round(percent),
      disk_free: row.disk_free,
      disk_free_limit: row.disk_free_limit,
      connections: connections?.filter((node) => node === name).length,
      leaders: leaders?.filter((node) => node === name).length,
      alarms: alarms?.filter(({ node }) => node === name).map(({ resource }) => resource),
      maintenance,
    };
  };
  if (columns.includes('maintenance') && members.some((one) => one.running && one.being_drained === undefined))
    gaps.add('maintenance', 'the server does not report it over HTTP');
  const nodes = await Promise.all(members.map(rowOf));
  return {
    nodes: nodes.toSorted((one, other) => (one.name < other.name ? -1 : 1)),
    unknown: gapLines(gaps.unreported),
  };
}

const statisticsColumns = [
  ...['name', 'running', 'applications', 'uptime', 'mem_used', 'mem_limit', 'mem_alarm'],
  ...['disk_free', 'disk_free_limit', 'disk_free_alarm', 'fd_used', 'fd_total'],
];
