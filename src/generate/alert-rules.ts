import { resolveThreshold, type ThresholdName, thresholdNames, thresholds } from '../config/health-thresholds.ts';
import type { Settings } from '../config/settings.ts';
import { visible } from '../format/visible.ts';

export interface AlertOptions {
  /** The labels `cluster` and `job` of the scrape configuration. */
  readonly cluster: string;
  readonly job: string;
  /** Scrape interval in ms. */
  readonly interval: number;
  readonly health: Settings['health'];
}

interface Rule {
  readonly alert: string;
  /** The check of `health` that reports the same problem. `metrics` has no counterpart. */
  readonly check: string;
  readonly severity: 'warning' | 'critical';
  readonly expr: string;
  readonly summary: string;
  /** How long the condition must hold; default 1m. */
  readonly for?: string;
}

/** Generates a rule file for Prometheus with the thresholds of `health`. Omits the checks that the settings turn off. */
export function alertRules(options: AlertOptions): string {
  const { cluster, health } = options;
  const series = seriesOf(options);
  const isWanted = ({ check }: Rule) => !health.skip?.value.includes(check);
  const found = [...stateRules(series), ...thresholdNames.flatMap((name) => thresholdRules(name, series, health))];
  const rules = found.filter(isWanted);
  const hasQueueRules = rules.some(({ check }) => check === 'queue-length' || check === 'unacknowledged');
  const lines = [
    `# Created by rabbitctl generate prometheus --alerts for ${visible(cluster)}`,
    ...['groups:', `  - name: ${quoted(`rabbitmq-${cluster}`)}`, '    rules:'],
    ...[...rules, ...missingDataRules(series, hasQueueRules)].flatMap(ruleLines),
  ];
  return `${lines.join('\n')}\n`;
}

const ruleLines = ({ alert, check, severity, expr, summary, for: duration = '1m' }: Rule): readonly string[] => [
  `      - alert: ${alert}`,
  ...['        expr: |-', `          ${expr}`, `        for: ${duration}`],
  `        labels: { severity: ${severity}, check: ${check} }`,
  `        annotations: { summary: ${quoted(summary)} }`,
];

/** Builds the PromQL for the series of one cluster. */
function seriesOf({ cluster, job, interval }: AlertOptions) {
  const ofCluster = `cluster=${quoted(cluster)}`;
  const ofJob = `{job=${quoted(job)}, ${ofCluster}}`;
  const node = (name: string) => `rabbitmq_${name}${ofJob}`;
  return {
    up: `up${ofJob}`,
    node,
    percent: (used: string, limit: string) => `100 * ${node(used)} / ${node(limit)}`,
    // A rate needs several samples in its window.
    rate: (name: string) => `rate(${node(name)}[${Math.max(60, Math.ceil(interval / 250))}s])`,
    // /metrics/detailed and /metrics/per-object name the same figure differently. Each replica may report it.
    queue: (name: string) => {
      const sources = ['rabbitmq_detailed', 'rabbitmq'].map((prefix) => `${prefix}_${name}{${ofCluster}, queue!=""}`);
      return `max by (cluster, vhost, queue) (${sources.join(' or ')})`;
    },
  };
}

type Series = ReturnType<typeof seriesOf>;

const nodeName = '{{ $labels.node }}';
const queueName = 'queue {{ $labels.queue }} in {{ $labels.vhost }}';
const value = '{{ $value | printf "%.0f" }}';

const stateRules = ({ up, node }: Series): readonly Rule[] => [
  {
    alert: 'RabbitMQNodeDown',
    check: 'running',
    severity: 'critical',
    expr: `${up} == 0`,
    summary: `${nodeName} does not answer Prometheus`,
  },
  {
    alert: 'RabbitMQPeersUnreachable',
    check: 'partitions',
    severity: 'critical',
    expr: `${node('unreachable_cluster_peers_count')} > 0`,
    summary: `${nodeName} cannot reach ${value} of its peers`,
  },
  {
    alert: 'RabbitMQMemoryAlarm',
    check: 'alarms',
    severity: 'critical',
    for: '0s',
    expr: `${node('alarms_memory_used_watermark')} == 1`,
    summary: `${nodeName} has a memory alarm, which blocks publishers`,
  },
  {
    alert: 'RabbitMQDiskAlarm',
    check: 'alarms',
    severity: 'critical',
    for: '0s',
    expr: `${node('alarms_free_disk_space_watermark')} == 1`,
    summary: `${nodeName} has a disk alarm, which blocks publishers`,
  },
];

interface Measure extends Pick<Rule, 'alert' | 'summary'> {
  /** The value in the unit of the threshold. */
  of(series: Series): string;
}

/** Undefined where no single metric of RabbitMQ gives the value. */
const measures: Readonly<Record<ThresholdName, Measure | undefined>> = {
  memory: {
    alert: 'RabbitMQMemoryHigh',
    of: ({ percent }) => percent('process_resident_memory_bytes', 'resident_memory_limit_bytes'),
    summary: `${nodeName} uses ${value} % of its memory limit`,
  },
  disk: {
    alert: 'RabbitMQDiskLow',
    of: ({ node }) => `(${node('disk_space_available_bytes')} - ${node('disk_space_available_limit_bytes')}) / 1e6`,
    summary: `${nodeName} has ${value} MB of disk left until publishers are blocked`,
  },
  'file-descriptors': {
    alert: 'RabbitMQFileDescriptorsHigh',
    of: ({ percent }) => percent('process_open_fds', 'process_max_fds'),
    summary: `${nodeName} uses ${value} % of its file descriptors`,
  },
  'queue-length': {
    alert: 'RabbitMQQueueLong',
    of: ({ queue }) => queue('queue_messages'),
    summary: `${queueName} has ${value} messages`,
  },
  unacknowledged: {
    alert: 'RabbitMQUnacknowledgedHigh',
    of: ({ queue }) => queue('queue_messages_unacked'),
    summary: `${queueName} has ${value} unacknowledged messages`,
  },
  'connection-churn': {
    alert: 'RabbitMQConnectionChurn',
    of: ({ rate }) => rate('connections_opened_total'),
    summary: `${nodeName} has ${value} new connections a second`,
  },
  'channel-churn': {
    alert: 'RabbitMQChannelChurn',
    of: ({ rate }) => rate('channels_opened_total'),
    summary: `${nodeName} has ${value} new channels a second`,
  },
  unroutable: undefined,
  dropped: undefined,
  unconsumed: undefined,
  stalled: undefined,
  requeued: undefined,
  hoarded: undefined,
  'channel-limit': undefined,
  certificates: undefined,
  clock: undefined,
};

function thresholdRules(check: ThresholdName, series: Series, health: Settings['health']): readonly Rule[] {
  const measure = measures[check];
  if (measure === undefined) return [];
  const limits = resolveThreshold(check, health[check]?.value);
  const passes = thresholds[check].worse === 'more' ? '>' : '<';
  return (['warning', 'critical'] as const)
    .filter((level) => limits[level] !== undefined && (level === 'critical' || limits.warning !== limits.critical))
    .map((severity) => ({ ...measure, check, severity, expr: `${measure.of(series)} ${passes} ${limits[severity]}` }));
}

/** A rule without series never fires, which would look like a healthy cluster. */
function missingDataRules({ up, node, queue }: Series, hasQueueRules: boolean): readonly Rule[] {
  const common = { check: 'metrics', severity: 'warning', for: '5m' } as const;
  const ofNodes = {
    ...common,
    alert: 'RabbitMQMetricsMissing',
    expr: `absent(${up}) or (${up} == 1 unless ${node('resident_memory_limit_bytes')})`,
    summary: 'job {{ $labels.job }} has no node metrics of {{ $labels.cluster }}: check its targets, labels and path',
  };
  const ofQueues = {
    ...common,
    alert: 'RabbitMQQueueMetricsMissing',
    expr: `max by (cluster) (${node('queues')}) > 0 unless on (cluster) ${queue('queue_messages')}`,
    summary: '{{ $labels.cluster }} has no metrics per queue: generate the scrape configuration with --queue-metrics',
  };
  return hasQueueRules ? [ofNodes, ofQueues] : [ofNodes];
}

/** A JSON string is also a valid string in YAML and PromQL. */
const quoted = (text: string): string => JSON.stringify(text);
