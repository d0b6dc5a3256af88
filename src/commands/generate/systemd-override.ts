import { type ClusterNode, listNodes } from '../../api/nodes.ts';
import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { httpTo } from '../../cli/declaration/access.ts';
import {
  flag,
  oneOf,
  parsedOption,
  parsePositiveInteger,
  parseWholeDuration,
  rabbitctlOnly,
  withDefault,
} from '../../cli/flags/input.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { UsageError } from '../../errors.ts';
import { type Result, rawText } from '../../format/result.ts';
import { visible } from '../../format/visible.ts';
import { parseSize } from '../../text/quantities.ts';

const numberOption = <T extends number | undefined>(description: string, defaultValue: T) =>
  rabbitctlOnly(withDefault(parsedOption(description, parsePositiveInteger), defaultValue));

const timeOption = (description: string, seconds: number) =>
  rabbitctlOnly(
    withDefault(
      parsedOption(description, (word, name) => parsePositiveInteger(String(parseWholeDuration(word, name)), name)),
      seconds,
    ),
  );

export default class GenerateSystemdOverride extends BaseCommand<typeof GenerateSystemdOverride> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Prints a systemd drop-in with limits for rabbitmq-server.service, based on current usage';
  static override needs: Needs = { via: 'cluster', tag: 'monitoring', lines: [httpTo('the nodes', 'monitoring')] };
  static override takesRetry = true;
  static override onlyReads = true;
  static override guide = 'docs/generate.md';
  static override flags = {
    'file-descriptors': numberOption(
      'LimitNOFILE; default twice what the busiest node has open, at least 65536',
      undefined,
    ),
    'memory-max': rabbitctlOnly(
      parsedOption(
        'MemoryMax: 12G, 90%; default none. The kernel kills a broker that exceeds it',
        (word: string, name: string): string | undefined => {
          if (/^([1-9]\d*[KMGT]?|[1-9]\d?%|infinity)$/.test(word)) return word;
          // systemd lacks the units GB and GiB.
          const bytes = /[bi]$/i.test(word) ? parseSize(word) : undefined;
          if (bytes) return String(bytes);
          throw new UsageError(`--${name} takes an amount of memory such as 12G, 90% or infinity, not "${word}"`);
        },
      ),
    ),
    tasks: numberOption('TasksMax; default set by systemd', undefined),
    'start-seconds': timeOption('TimeoutStartSec; default 3600, because a node may wait for its peers', 3600),
    'stop-seconds': timeOption('TimeoutStopSec; default 600, because a node first writes its data to disk', 600),
    restart: rabbitctlOnly(oneOf('Restart', ['on-failure', 'always', 'no'], 'on-failure')),
    'core-dumps': rabbitctlOnly(flag('LimitCORE=infinity')),
  };
  static override examples = [
    'rabbitctl -C prod generate systemd-override',
    'rabbitctl -C prod generate systemd-override --file-descriptors 262144 --memory-max 12G',
  ];

  async run(): Promise<Result> {
    return runOverride(this.context);
  }
}

interface SystemdOverrideContext {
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
async function runOverride({ cluster, flags, note }: SystemdOverrideContext): Promise<Result> {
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
  for (const { name, running, fd_used: used, mem_limit: limit } of nodes) {
    const why = `${name} ${running === false ? 'is down' : 'reports no statistics'}`;
    if (used === undefined) note(`${why}: LimitNOFILE was not checked against its open file descriptors`);
    if (maxBytes !== undefined && limit === undefined)
      note(`${why}: MemoryMax was not checked against its memory limit`);
  }
  const text = systemdOverride(cluster.name, nodes, {
    fileDescriptors: descriptors,
    memoryMax: flags['memory-max'],
    tasks: flags.tasks,
    restart: flags.restart,
    startSeconds: flags['start-seconds'],
    stopSeconds: flags['stop-seconds'],
    coreDumps: flags['core-dumps'],
  });
  return rawText(text);
}

/** For systemd, `12G` is 12 GiB. Returns undefined for a percentage, because the machine's memory is unknown. */
function parseBytes(amount: string | undefined): number | undefined {
  return parseSize(amount?.replace(/[KMGT]$/, '$&i') ?? '');
}

interface OverrideOptions {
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

/** Each connection also takes a port of Erlang. RabbitMQ sets the default, and Erlang does not start with more than the most. */
const ports = { byDefault: 65_536, most: 2 ** 27 - 1 };

/** File descriptors: twice what the busiest node has open now, at least 65,536, a power of two. */
function recommendedDescriptors(nodes: readonly ClusterNode[]): number {
  const busiest = Math.max(0, ...nodes.flatMap(({ fd_used }) => (typeof fd_used === 'number' ? fd_used : [])));
  return Math.max(minDescriptors, 2 ** Math.ceil(Math.log2(Math.max(1, busiest * 2))));
}

/** Generates a drop-in for rabbitmq-server.service, with each node's current limits as comments. */
function systemdOverride(cluster: string, nodes: readonly ClusterNode[], options: OverrideOptions): string {
  const { fileDescriptors, memoryMax, tasks, startSeconds, stopSeconds, restart, coreDumps } = options;
  const usageComments = nodes.map(
    ({ name, fd_used, fd_total }) =>
      `# ${visible(String(name))}: ${formatCount(fd_used)} of ${formatCount(fd_total)} file descriptors in use\n`,
  );
  const limit = fileDescriptors ?? recommendedDescriptors(nodes);
  const lines = [
    `LimitNOFILE=${limit}`,
    ...(limit > ports.byDefault ? [`Environment=ERL_MAX_PORTS=${Math.min(limit, ports.most)}`] : []),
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
