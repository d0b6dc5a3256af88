import type { ClusterNode } from '../api/nodes.js';
import { visible } from '../format/visible.js';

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
export function recommendedDescriptors(nodes: readonly ClusterNode[]): number {
  const busiest = Math.max(0, ...nodes.map(({ fd_used }) => (typeof fd_used === 'number' ? fd_used : 0)));
  return Math.max(minDescriptors, 2 ** Math.ceil(Math.log2(Math.max(1, busiest * 2))));
}

/** Generates a drop-in for rabbitmq-server.service, with each node's current limits as comments. */
export function systemdOverride(cluster: string, nodes: readonly ClusterNode[], options: OverrideOptions): string {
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
