import { type ClusterNode, listNodes } from '../api/nodes.js';
import type { Cluster } from '../cluster/cluster.js';
import type { Result } from '../format/result.js';
import { visible } from '../format/visible.js';
import { fileResult } from './cluster-services.js';

export interface SystemdOverrideContext {
  readonly cluster: Cluster;
  readonly flags: {
    readonly 'file-descriptors': number | undefined;
    readonly 'memory-max': string | undefined;
    readonly tasks: number | undefined;
    readonly 'start-seconds': number;
    readonly 'stop-seconds': number;
    readonly restart: string;
    readonly 'core-dumps': boolean;
  };
  note(line: string): void;
}

/** Generates one systemd drop-in for all nodes. Warns on stderr about limits that are too low for their current use. */
export async function runOverride({ cluster, flags, note }: SystemdOverrideContext): Promise<Result> {
  const nodes = await listNodes(cluster.api, ['name', 'running', 'fd_used', 'fd_total', 'mem_limit']);
  const descriptors = flags['file-descriptors'];
  for (const { name, fd_used: used } of nodes)
    if (descriptors !== undefined && used !== undefined && used * 2 > descriptors)
      note(`${name} has ${used} file descriptors open: a limit of ${descriptors} leaves little headroom`);
  const maxBytes = parseBytes(flags['memory-max']);
  for (const { name, mem_limit: limit } of nodes)
    if (maxBytes !== undefined && limit !== undefined && maxBytes <= limit)
      note(
        `${name} blocks publishers at ${limit} bytes of memory: with ${flags['memory-max']} the kernel kills it first`,
      );
  const text = systemdOverride(cluster.name, nodes, {
    ...{ fileDescriptors: descriptors, memoryMax: flags['memory-max'], tasks: flags.tasks, restart: flags.restart },
    ...{ startSeconds: flags['start-seconds'], stopSeconds: flags['stop-seconds'], coreDumps: flags['core-dumps'] },
  });
  return fileResult(text);
}

/** Parses a size such as `12G`. Returns undefined for a percentage, because the machine's memory is unknown. */
function parseBytes(amount: string | undefined): number | undefined {
  const [, number, unit = ''] = /^(\d+)([KMGT]?)$/.exec(amount ?? '') ?? [];
  return number === undefined ? undefined : Number(number) * 1024 ** ' KMGT'.indexOf(unit || ' ');
}

export interface OverrideOptions {
  readonly fileDescriptors: number | undefined;
  /** In systemd syntax: `12G`, `90%`. */
  readonly memoryMax: string | undefined;
  readonly tasks: number | undefined;
  /** Seconds. */
  readonly startSeconds: number;
  readonly stopSeconds: number;
  readonly restart: string;
  readonly coreDumps: boolean;
}

/** The minimum from RabbitMQ's production checklist. */
const minDescriptors = 65_536;

/** File descriptors: twice what the busiest node has open now, at least 65,536, a power of two. */
function recommendedDescriptors(nodes: readonly ClusterNode[]): number {
  const busiest = Math.max(0, ...nodes.map(({ fd_used }) => (typeof fd_used === 'number' ? fd_used : 0)));
  return Math.max(minDescriptors, 2 ** Math.ceil(Math.log2(Math.max(1, busiest * 2))));
}

/** Generates a drop-in for rabbitmq-server.service, with each node's current limits as comments. */
function systemdOverride(cluster: string, nodes: readonly ClusterNode[], options: OverrideOptions): string {
  const { fileDescriptors, memoryMax, tasks, startSeconds, stopSeconds, restart, coreDumps } = options;
  const usageComments = nodes.map(
    ({ name, fd_used, fd_total }) =>
      `# ${visible(String(name))}: ${formatCount(fd_used)} of ${formatCount(fd_total)} file descriptors in use\n`,
  );
  const lines = [
    `LimitNOFILE=${fileDescriptors ?? recommendedDescriptors(nodes)}`,
    ...(memoryMax === undefined ? [] : [`MemoryMax=${memoryMax}`]),
    ...(tasks === undefined ? [] : [`TasksMax=${tasks}`]),
    ...(coreDumps ? ['LimitCORE=infinity'] : []),
    // systemd must not kill a node while it waits for its peers or closes large queues.
    ...[`TimeoutStartSec=${startSeconds}`, `TimeoutStopSec=${stopSeconds}`],
    ...[`Restart=${restart}`, ...(restart === 'no' ? [] : ['RestartSec=10'])],
  ];
  return `# Created by rabbitctl generate systemd-override for ${visible(cluster)}
${usageComments.join('')}# Install on each node as /etc/systemd/system/rabbitmq-server.service.d/limits.conf, then: systemctl daemon-reload.
# The limits take effect when the node next starts, for example in a rolling-restart.
[Service]
${lines.join('\n')}
`;
}

/** Accepts only numbers, so that a forged response cannot break out of the generated comment. */
const formatCount = (value: unknown): string => (typeof value === 'number' ? String(value) : '?');
