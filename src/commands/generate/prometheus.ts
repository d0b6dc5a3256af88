import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { httpTo } from '../../cli/declaration/access.ts';
import { duration, flag, option, rabbitctlOnly, withDefault } from '../../cli/flags/input.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { DataError } from '../../errors.ts';
import { type Result, rawText } from '../../format/result.ts';
import { type ClusterServices, clusterServices, type Service } from '../../generate/cluster-services.ts';
import { describeDownNodes, formatEndpoint, headerComment } from '../../generate/file-text.ts';
import { commandToType } from '../../text/advice.ts';

const setting = (description: string, value: string) =>
  rabbitctlOnly(withDefault(option(`${description}; default ${value}`), value));

export default class GeneratePrometheus extends BaseCommand<typeof GeneratePrometheus> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Prints a Prometheus configuration that scrapes every node, or alert rules';
  static override needs: Needs = { via: 'cluster', tag: 'monitoring', lines: [httpTo('the nodes', 'monitoring')] };
  static override takesRetry = true;
  static override onlyReads = true;
  static override guide = 'docs/generate.md';
  static override flags = {
    alerts: rabbitctlOnly(flag('print alert rules with the thresholds of health; asks no node')),
    'queue-metrics': rabbitctlOnly(flag('add a job for the length of each queue, which the alerts need')),
    job: setting('name of the job', 'rabbitmq'),
    interval: duration('scrape interval: 30s, 1m; default 15s', 15_000),
    path: setting('metrics path: /metrics/per-object, /metrics/detailed', '/metrics'),
    tls: rabbitctlOnly(flag('scrape the TLS listeners instead of the plain ones')),
    'ca-file': rabbitctlOnly(option("PEM file of the CA that signed the nodes' certificates, on the Prometheus host")),
  };
  static override examples = [
    'rabbitctl -C prod generate prometheus > prometheus.yml',
    'rabbitctl -C prod generate prometheus --interval 30s --path /metrics/per-object',
    'rabbitctl -C prod generate prometheus --alerts > rabbitmq-rules.yml',
  ];

  async run(): Promise<Result> {
    const { cluster, settings, flags } = this.context;
    if (!flags.alerts) return runPrometheus(this.context);
    const { alertRules } = await import('../../generate/alert-rules.ts');
    return rawText(alertRules({ ...flags, cluster: cluster.name, health: settings.health }));
  }
}

interface PrometheusContext {
  readonly cluster: Cluster;
  readonly flags: {
    readonly job: string;
    /** Scrape interval in ms. */
    readonly interval: number;
    readonly path: string;
    readonly tls: boolean;
    readonly 'queue-metrics': boolean;
    readonly 'ca-file': string | undefined;
  };
  note(line: string): void;
}

/** Generates the Prometheus configuration for the current cluster. Lists nodes without metrics on stderr. */
async function runPrometheus({ cluster, flags, note }: PrometheusContext): Promise<Result> {
  const topology = await clusterServices(cluster);
  const text = prometheus(topology, { ...flags, caFile: flags['ca-file'], queueMetrics: flags['queue-metrics'] });
  const omitted = nodesWithoutMetrics(topology, flags.tls);
  if (omitted.length > 0) note(`Omitted nodes without a Prometheus listener: ${omitted.join(', ')}`);
  for (const line of describeDownNodes([selectMetricsService(topology, flags.tls)], 'now')) note(line);
  return rawText(text);
}

export interface PrometheusOptions {
  readonly job: string;
  /** Scrape interval in ms. */
  readonly interval: number;
  readonly path: string;
  /** Use the TLS listeners if both kinds exist. */
  readonly tls: boolean;
  /** Path on the Prometheus server. */
  readonly caFile: string | undefined;
  readonly queueMetrics?: boolean;
}

/**
 * Generates `scrape_configs`, which is also a complete prometheus.yml. Each node is a separate target, because metrics
 * are per node. Throws DataError if no node has a Prometheus listener.
 */
export function prometheus(topology: ClusterServices, options: PrometheusOptions): string {
  const { job, interval, path, caFile } = options;
  const service = selectMetricsService(topology, options.tls);
  const isTls = service.protocol === 'prometheus-tls';
  const jobLines = (name: string, metricsPath: string) => [
    [`  - job_name: ${quoted(name)}`],
    [`    scrape_interval: ${formatInterval(interval)}`, `    metrics_path: ${quoted(metricsPath)}`],
    [`    scheme: ${isTls ? 'https' : 'http'}`],
    isTls && caFile !== undefined ? ['    tls_config:', `      ca_file: ${quoted(caFile)}`] : [],
    ['    static_configs:'],
    service.servers.flatMap((server) => [
      `      - targets: [${quoted(formatEndpoint(server))}]`,
      `        labels: { cluster: ${quoted(topology.cluster)}, node: ${quoted(server.node)} }`,
    ]),
  ];
  const queueJob = [...jobLines(`${job}-queues`, '/metrics/detailed'), queueJobLines];
  const lines = [['scrape_configs:'], ...jobLines(job, path), ...(options.queueMetrics ? queueJob : [])];
  return `${headerComment('prometheus', topology, [service])}${lines.flat().join('\n')}\n`;
}

/** The dashboards join on rabbitmq_identity_info, so this job drops its copy of that series. */
const queueJobLines = [
  '    params: { family: [queue_coarse_metrics] }',
  '    metric_relabel_configs:',
  '      - { source_labels: [__name__], regex: "rabbitmq_detailed_queue_messages.*", action: keep }',
];

/** Returns the nodes that have no target because their plugin is disabled. */
function nodesWithoutMetrics(topology: ClusterServices, tls: boolean): readonly string[] {
  const { servers, leftOut } = selectMetricsService(topology, tls);
  return topology.members.filter((name) => !leftOut.includes(name) && !servers.some(({ node }) => node === name));
}

/** The listeners that Prometheus reads from. Throws DataError where no node has one. */
function selectMetricsService({ services, cluster }: ClusterServices, tls: boolean): Service {
  const find = (name: string) => services.find((service) => service.name === name);
  const service = tls ? find('prometheus-tls') : (find('prometheus') ?? find('prometheus-tls'));
  if (service !== undefined) return service;
  throw new DataError(`no node of ${cluster} listens for Prometheus${tls ? ' over TLS' : ''}`, {
    hint: `On all nodes: ${commandToType('plugins enable', ['rabbitmq_prometheus'], { 'all-nodes': true })}`,
  });
}

/** A JSON string is also a valid YAML string. */
const quoted = (text: string): string => JSON.stringify(text);

const formatInterval = (ms: number): string => (ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`);
