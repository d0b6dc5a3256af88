import type { ClusterNode } from '../../api/nodes.ts';
import { asRecord } from '../../api/shapes.ts';
import type { ThresholdName } from '../../config/health-thresholds.ts';
import { CheckFailed, NotOverHttp } from '../../errors.ts';
import type { Alarm } from '../../status/cluster-status.ts';
import { getAlarms } from '../../status/node-check.ts';
import { commandToType, containerOfNode, lines, restartSteps } from '../../text/advice.ts';
import { askNodeToolOrThrow, eachNode, type NamedNode } from '../facts/node-queries.ts';
import { membersOf, rowOf, type Snapshot, whyUnreported } from '../facts/snapshot.ts';
import {
  type CheckName,
  formatNumber,
  type HealthFinding,
  levelOf,
  mergeOutcomes,
  notChecked,
  type Outcome,
  outcome,
  thresholdText,
} from '../finding.ts';

/** Deduplicates the alarms, because each node reports those of the whole cluster. */
async function checkClusterAlarms(snapshot: Snapshot): Promise<Outcome> {
  const reported = await eachNode(snapshot, 'alarms', async (member) =>
    (await clusterAlarms(member)).map(alarmFinding),
  );
  return {
    ...reported,
    found: [...new Map(reported.found.map((finding) => [`${finding.node} ${finding.problem}`, finding])).values()],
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
  check: 'alarms',
  level: 'critical',
  node,
  objects: [{ kind: 'resource', name: resource === 'file_descriptors' ? 'file-descriptors' : resource }],
  ...alarmTexts[resource](node),
});

const alarmTexts: Readonly<Record<Alarm['resource'], (node: string) => Pick<HealthFinding, 'problem' | 'advice'>>> = {
  memory: (node) => ({
    problem: 'has a memory alarm: publishers are blocked in the whole cluster',
    advice: lines(
      `See what uses it: ${commandToType('memory_breakdown', [], { node })}`,
      `Close unused connections and queues, or raise the limit if the machine has room: ${commandToType('set_vm_memory_high_watermark', ['FRACTION'], { node })}`,
    ),
  }),
  disk: (node) => ({
    problem: 'has a disk alarm: publishers are blocked in the whole cluster',
    advice: lines(
      'Free up space on its data disk, or enlarge the disk.',
      `Lowering the limit only buys time, because publishers then fill the disk further: ${commandToType('set_disk_free_limit', ['BYTES'], { node })}`,
      'Do not delete files in its data directory: that damages the queues.',
    ),
  }),
  file_descriptors: (node) => ({
    problem: 'has no file descriptors left: it accepts no new connections',
    advice: `Close connections, or raise ${descriptorLimit(node)} and restart the node:\n${restartSteps(node)}`,
  }),
};

const descriptorLimit = (node: string): string =>
  `${containerOfNode(node) ? 'the limit nofile of its container' : 'LimitNOFILE of the service that runs this node'} (above 65,536 also the variable ERL_MAX_PORTS)`;

/** Alarms, and how far memory, disk and file descriptors of each node are from raising one. */
export async function checkResources(snapshot: Snapshot): Promise<Outcome> {
  const raised = await checkClusterAlarms(snapshot);
  const alarmed = new Set(raised.found.map(({ node, objects }) => `${node} ${objects?.[0]?.name}`));
  const near = measureMembers(snapshot, usage);
  // Omit threshold findings that an alarm already covers.
  const found = near.found.filter(({ node, check }) => !alarmed.has(`${node} ${check}`));
  return mergeOutcomes([raised, { ...near, found }]);
}

/** Checks connection and channel churn, using each node's own rate over the last few seconds. */
export const checkChurn = async (snapshot: Snapshot): Promise<Outcome> =>
  measureMembers(snapshot, [
    churn('connection', commandToType('list_connections', [], { 'group-clients': true, sort: '-new_connections' })),
    churn('channel', commandToType('list_connections', [], { 'group-clients': true, sort: '-channels' })),
  ]);

/** A figure of a node that has a threshold. */
interface Measure {
  readonly check: ThresholdName & CheckName;
  /** Undefined if the row lacks the figure. */
  of(row: ClusterNode): number | undefined;
  readonly keepsFraction?: boolean;
  problem(value: string): string;
  advice(node: string): string;
}

function measureMembers({ nodes, limits }: Snapshot, measures: readonly Measure[]): Outcome {
  const measure = (node: string, { check, of, keepsFraction, problem, advice }: Measure): Outcome => {
    const measured = of(rowOf(node, nodes) ?? {});
    if (typeof measured !== 'number') return notChecked([check], whyUnreported(check, node, nodes), node);
    const level = levelOf(check, measured, limits);
    if (level === 'ok') return outcome([]);
    const value = keepsFraction ? measured : Math.round(measured);
    const text = `${problem(formatNumber(value))} (${thresholdText(check, level, limits)})`;
    return outcome([{ check, level, node, value, problem: text, advice: advice(node) }]);
  };
  return mergeOutcomes(membersOf(nodes).flatMap((node) => measures.map((one) => measure(node, one))));
}

const usage: readonly Measure[] = [
  {
    check: 'memory',
    of: (row) => percent(row.mem_used, row.mem_limit),
    problem: (value) => `uses ${value} % of its memory limit`,
    advice: (node) =>
      `At 100 % publishers are blocked. See what uses it: ${commandToType('memory_breakdown', [], { node })}`,
  },
  {
    check: 'disk',
    of: ({ disk_free: free, disk_free_limit: limit }) =>
      free === undefined || limit === undefined ? undefined : (free - limit) / 1e6,
    problem: (value) =>
      value.startsWith('-')
        ? 'has no disk space left above the limit at which publishers are blocked'
        : `has ${value} MB of disk left until publishers are blocked`,
    advice: () => 'Free up space on its data disk, or move the data to a larger disk.',
  },
  {
    check: 'file-descriptors',
    of: (row) => percent(row.fd_used, row.fd_total),
    problem: (value) => `uses ${value} % of its file descriptors`,
    advice: (node) => `Close unused connections, or raise ${descriptorLimit(node)}.`,
  },
];

const percent = (used: number | undefined, limit: number | undefined): number | undefined =>
  used === undefined || limit === undefined || limit <= 0 ? undefined : (used / limit) * 100;

const churn = (kind: 'connection' | 'channel', listCommand: string): Measure => ({
  check: `${kind}-churn`,
  of: (row) => row[`${kind}_created_details`]?.rate,
  keepsFraction: true,
  problem: (value) => `has ${value} new ${kind}s a second`,
  advice: () => `Clients should keep their ${kind}s open. List them: ${listCommand}`,
});
