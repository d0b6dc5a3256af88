import { commandToType } from '../advice.js';
import type { ClusterNode } from '../api/nodes.js';
import { asRecord } from '../api/shapes.js';
import type { Alarm } from '../cluster/status/cluster-status.js';
import { getAlarms } from '../cluster/status/node-check.js';
import type { ThresholdName } from '../config/health-thresholds.js';
import { CheckFailed, NotOverHttp } from '../errors.js';
import {
  type CheckName,
  formatNumber,
  type HealthFinding,
  levelOf,
  mergeOutcomes,
  type Outcome,
  outcome,
  type Thresholds,
  thresholdText,
} from './finding.js';
import { askNodeToolOrThrow, eachNode, type NamedNode } from './node-queries.js';
import { membersOf, rowOf, type Snapshot } from './snapshot.js';

/** Deduplicates the alarms, because each node reports those of the whole cluster. */
async function checkClusterAlarms(snapshot: Snapshot): Promise<Outcome> {
  const reported = await eachNode(snapshot, 'alarms', async (member) =>
    (await clusterAlarms(member)).map(alarmFinding),
  );
  return {
    ...reported,
    found: [...new Map(reported.found.map((finding) => [`${finding.node} ${finding.message}`, finding])).values()],
  };
}

/** Returns the cluster's resource alarms as text: `memory alarm on rabbit@mq2`. Throws like `clusterAlarms`. */
export async function raisedAlarms(via: NamedNode): Promise<readonly string[]> {
  const alarms = await clusterAlarms(via);
  return alarms.map(({ resource, node }) => `${resource.replace('_', ' ')} alarm on ${node}`);
}

/** Asks the node tool if HTTP does not report the alarms: before 3.8.10, without statistics. Throws the errors of either. */
export async function clusterAlarms(via: NamedNode): Promise<readonly Alarm[]> {
  try {
    return await getAlarms(via.node.api);
  } catch (error) {
    if (!(error instanceof NotOverHttp)) throw error;
    const { alarms } = (await askNodeToolOrThrow(via, 'rabbitmqctl', 'cluster_status')).json;
    if (!Array.isArray(alarms)) throw new CheckFailed(error.message, { cause: error });
    return alarms.map(asRecord).map(({ node, resource }) => ({
      node: String(node),
      resource: resource === 'memory' || resource === 'disk' ? resource : 'file_descriptors',
    }));
  }
}

/** Describes an alarm and how to clear it. */
export const alarmFinding = ({ node, resource }: Alarm): HealthFinding => ({
  ...{
    check: 'alarms',
    level: 'critical',
    node,
    names: [resource === 'file_descriptors' ? 'file-descriptors' : resource],
  },
  ...alarmTexts[resource](node),
});

const alarmTexts: Readonly<Record<Alarm['resource'], (node: string) => Pick<HealthFinding, 'message' | 'advice'>>> = {
  memory: (node) => ({
    message: 'has a memory alarm: publishers are blocked in the whole cluster',
    advice: [
      `See what uses it: ${commandToType('memory_breakdown', [], { node })}`,
      `Let consumers catch up, purge queues, or raise the limit: ${commandToType('set_vm_memory_high_watermark', ['FRACTION'], { node })}`,
    ].join('\n'),
  }),
  disk: (node) => ({
    message: 'has a disk alarm: publishers are blocked in the whole cluster',
    advice: `Free up space on its data disk, or lower the limit: ${commandToType('set_disk_free_limit', ['BYTES'], { node })}`,
  }),
  file_descriptors: () => ({
    message: 'has no file descriptors left: it accepts no new connections',
    advice: 'Close connections, or raise LimitNOFILE of the service that runs this node and restart the node.',
  }),
};

/** Alarms, and how far memory, disk and file descriptors of each node are from raising one. */
export async function checkResources(snapshot: Snapshot): Promise<Outcome> {
  const raised = await checkClusterAlarms(snapshot);
  const alarmed = new Set(raised.found.map(({ node, names }) => `${node} ${names?.[0]}`));
  const rows = membersOf(snapshot.nodes).flatMap((name): readonly ClusterNode[] => {
    const row = rowOf(name, snapshot.nodes);
    return row === undefined ? [] : [row];
  });
  const near = rows.flatMap((row) => usageFindings(row, snapshot.limits));
  // Omit threshold findings that an alarm already covers.
  return mergeOutcomes([raised, outcome(near.filter(({ node, check }) => !alarmed.has(`${node} ${check}`)))]);
}

function usageFindings(row: ClusterNode, limits: Thresholds): readonly HealthFinding[] {
  const { mem_used: memory, mem_limit: memoryLimit, fd_used: open, fd_total: fileLimit, disk_free: free } = row;
  const headroom = row.disk_free_limit === undefined || free === undefined ? undefined : free - row.disk_free_limit;
  return [
    ...thresholdFinding('memory', row, percent(memory, memoryLimit), limits, ({ value, than }) => ({
      message: `uses ${value} % of its memory limit (${than})`,
      advice: `At 100 % publishers are blocked. See what uses it: ${commandToType('memory_breakdown', [], { node: row.name ?? 'NODE' })}`,
    })),
    ...thresholdFinding(
      'disk',
      row,
      headroom === undefined ? undefined : headroom / 1e6,
      limits,
      ({ value, than }) => ({
        message: `has ${value} MB of disk left until publishers are blocked (${than})`,
        advice: 'Free up space on its data disk, or move the data to a larger disk.',
      }),
    ),
    ...thresholdFinding('file-descriptors', row, percent(open, fileLimit), limits, ({ value, than }) => ({
      message: `uses ${value} % of its file descriptors (${than})`,
      advice: 'Close unused connections, or raise LimitNOFILE of the service that runs this node.',
    })),
  ];
}

function thresholdFinding(
  check: ThresholdName & CheckName,
  { name }: ClusterNode,
  measure: number | undefined,
  limits: Thresholds,
  describe: (measurement: { value: string; than: string }) => Pick<HealthFinding, 'message' | 'advice'>,
): readonly HealthFinding[] {
  const level = levelOf(check, measure, limits);
  if (level === 'ok' || measure === undefined || name === undefined) return [];
  const value = Math.round(measure);
  return [
    {
      check,
      level,
      node: name,
      value,
      ...describe({ value: formatNumber(value), than: thresholdText(check, level, limits) }),
    },
  ];
}

const percent = (used: number | undefined, limit: number | undefined): number | undefined =>
  used === undefined || limit === undefined || limit <= 0 ? undefined : (used / limit) * 100;

/** Checks connection and channel churn, using each node's own rate over the last few seconds. */
export const checkChurn = async ({ nodes, limits }: Snapshot): Promise<Outcome> =>
  outcome(
    nodes.flatMap(({ name, view, indirect }) => {
      const row = (indirect === undefined ? view?.find((peer) => peer.name === name) : rowOf(name, nodes)) ?? {};
      return [
        ...churnFinding('connection', name, rateOf(row.connection_created_details), limits),
        ...churnFinding('channel', name, rateOf(row.channel_created_details), limits),
      ];
    }),
  );

function churnFinding(
  kind: 'connection' | 'channel',
  node: string,
  rate: number | undefined,
  limits: Thresholds,
): readonly HealthFinding[] {
  const check = `${kind}-churn` as const;
  const level = levelOf(check, rate, limits);
  if (level === 'ok' || rate === undefined) return [];
  return [
    {
      ...{ check, level, node, value: rate },
      message: `has ${formatNumber(rate)} new ${kind}s a second (${thresholdText(check, level, limits)})`,
      advice: `Clients should keep their ${kind}s open. List them: ${listCommands[kind]()}`,
    },
  ];
}

function rateOf(details: unknown): number | undefined {
  const { rate } = asRecord(details);
  return typeof rate === 'number' ? rate : undefined;
}

const listCommands = {
  connection: () => commandToType('list_connections'),
  channel: () => commandToType('list_channels'),
} as const;
