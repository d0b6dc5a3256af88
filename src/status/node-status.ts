import { type ClusterNode, getNodeWithMemory } from '../api/nodes.ts';
import { getFullOverview, type Overview } from '../api/overview.ts';
import type { Node } from '../cluster/cluster.ts';
import type { Properties, Term } from '../format/erlang/term.ts';
import type { Alarm } from './cluster-status.ts';
import { alarmLine } from './cluster-status-format.ts';
import { listenerJson, listenerLine } from './listeners.ts';
import { getAlarms } from './node-check.ts';

/** The part of rabbitmqctl's `status` JSON that is available over HTTP. Amounts are in bytes. */
export interface NodeStatus {
  readonly node: ClusterNode;
  readonly overview: Overview;
  readonly alarms: readonly Alarm[];
  readonly memory: Readonly<Record<string, unknown>>;
}

/** Sends three parallel requests, all to the node itself. */
export async function gatherNodeStatus(node: Node): Promise<NodeStatus> {
  const [overview, details, alarms] = await Promise.all([
    getFullOverview(node.api),
    getNodeWithMemory(node.api, node.name),
    getAlarms(node.api),
  ]);
  const memory = typeof details.memory === 'object' && details.memory !== null ? details.memory : {};
  return { node: details, overview, alarms, memory: memory as Readonly<Record<string, unknown>> };
}

/** Builds the JSON object of `status` from the fields available over HTTP. */
export function nodeStatusJson({ node, overview, alarms, memory }: NodeStatus): Properties {
  const fields = {
    pid: node.os_pid === undefined ? undefined : Number(node.os_pid),
    uptime: node.uptime === undefined ? undefined : Math.floor(node.uptime / 1000),
    is_under_maintenance: node.being_drained,
    rabbitmq_version: overview.rabbitmq_version,
    erlang_version: overview.erlang_full_version,
    release_series_support_status: overview.release_series_support_status,
    processes: { used: node.proc_used, limit: node.proc_total },
    run_queue: node.run_queue,
    net_ticktime: node.net_ticktime,
    active_plugins: node.enabled_plugins,
    data_directory: node.db_dir,
    config_files: node.config_files,
    log_files: node.log_files,
    alarms: alarms.map((alarm) => ({ ...alarm, type: 'resource_limit' })),
    memory,
    vm_memory_calculation_strategy: node.mem_calculation_strategy,
    vm_memory_high_watermark_limit: node.mem_limit,
    file_descriptors: { total_used: node.fd_used, total_limit: node.fd_total },
    disk_free: node.disk_free,
    disk_free_limit: node.disk_free_limit,
    listeners: (overview.listeners ?? [])
      .filter((listener) => listener.node === node.name)
      .map(listenerJson(overview.rabbitmq_version ?? '')),
  };
  return withoutUndefined(fields) as Properties;
}

/** Recursively omits unknown fields rather than printing a possibly wrong value. */
function withoutUndefined(value: unknown): Term {
  if (Array.isArray(value)) return value.map(withoutUndefined);
  if (typeof value !== 'object' || value === null) return value as Term;
  const entries = Object.entries(value).filter(([, field]) => field !== undefined);
  return Object.fromEntries(entries.map(([key, field]) => [key, withoutUndefined(field)]));
}

export type MemoryUnit = keyof typeof bytesPerUnit;

/** Bytes in a unit, as rabbitmq_cli `core/memory.ex` counts them. */
export const bytesPerUnit = {
  bytes: 1,
  kb: 1e3,
  kib: 2 ** 10,
  mb: 1e6,
  mib: 2 ** 20,
  gb: 1e9,
  gib: 2 ** 30,
  tb: 1e12,
  tib: 2 ** 40,
} as const;

/** Formats the sections of `rabbitmqctl status`, with the lines that the HTTP API has data for. */
export function nodeStatusText(status: NodeStatus, unit: MemoryUnit): string {
  const { node, overview } = status;
  const amount = (bytes: number): string => `${formatDecimal((bytes / bytesPerUnit[unit]) * 1e4, 1e4)} ${unit}`;
  const sections: readonly (readonly [string, readonly (string | undefined)[]])[] = [
    [
      'Runtime',
      [
        line('OS PID', node.os_pid),
        line('Uptime (seconds)', node.uptime === undefined ? undefined : Math.floor(node.uptime / 1000)),
        line('Is under maintenance?', node.being_drained),
        line('RabbitMQ version', overview.rabbitmq_version),
        line('RabbitMQ release series support status', overview.release_series_support_status),
        line('Node name', node.name),
        line('Erlang configuration', overview.erlang_full_version),
        node.proc_used === undefined ? undefined : `Erlang processes: ${node.proc_used} used, ${node.proc_total} limit`,
        line('Scheduler run queue', node.run_queue),
        line('Cluster heartbeat timeout (net_ticktime)', node.net_ticktime),
      ],
    ],
    ['Plugins', ['Enabled plugins:\n', ...bullets(node.enabled_plugins)]],
    ['Data directory', [line('Node data directory', node.db_dir)]],
    ['Config files', bullets(node.config_files)],
    ['Log file(s)', bullets(node.log_files)],
    ['Alarms', status.alarms.map(alarmLine)],
    ['Memory', memoryLines(status, amount)],
    ['File Descriptors', [node.fd_total === undefined ? undefined : `Total: ${node.fd_used}, limit: ${node.fd_total}`]],
    [
      'Free Disk Space',
      [
        node.disk_free_limit === undefined
          ? undefined
          : `Low free disk space watermark: ${amount(node.disk_free_limit)}`,
        node.disk_free === undefined ? undefined : `Free disk space: ${amount(node.disk_free)}`,
      ],
    ],
    ['Listeners', listenerLines(status)],
  ];
  return sections.map(([title, lines]) => `${title}\n\n${orNone(lines)}`).join('\n\n');
}

function memoryLines({ node, memory }: NodeStatus, amount: (bytes: number) => string): readonly (string | undefined)[] {
  const { total, strategy } = memory;
  const used = (typeof total === 'object' && total !== null ? (total as Record<string, number>) : {})[String(strategy)];
  const parts = memoryCategories(memory);
  return [
    used === undefined ? undefined : `Total memory used: ${amount(used)}`,
    line('Calculation strategy', strategy ?? node.mem_calculation_strategy),
    node.mem_limit === undefined ? undefined : `Memory high watermark computed to: ${amount(node.mem_limit)}`,
    ...(parts.length === 0 ? [] : ['']),
    ...parts.map(({ name, bytes, share }) => `${name}: ${amount(bytes)} (${formatDecimal(share * 1e4, 100)} %)`),
  ];
}

/** Rounds `scaled`, divides it by `divisor` and formats the result like an Elixir float: 0.0, not 0. */
export function formatDecimal(scaled: number, divisor: number): string {
  const rounded = Math.round(scaled) / divisor;
  return Number.isInteger(rounded) ? rounded.toFixed(1) : String(rounded);
}

const listenerLines = ({ node, overview }: NodeStatus): readonly string[] =>
  (overview.listeners ?? [])
    .filter((listener) => listener.node === node.name)
    .map(listenerLine(overview.rabbitmq_version ?? ''));

const line = (label: string, value: unknown): string | undefined =>
  value === undefined ? undefined : `${label}: ${String(value)}`;

const bullets = (items: readonly string[] | undefined): readonly string[] => (items ?? []).map((item) => ` * ${item}`);

function orNone(lines: readonly (string | undefined)[]): string {
  const known = lines.filter((text) => text !== undefined);
  return known.length === 0 ? '(none)' : known.join('\n');
}

/** One category of a node's memory use. */
export interface MemoryCategory {
  readonly name: string;
  readonly bytes: number;
  /** Fraction of the largest total; the shares may add up to more than 1 (rabbitmq_cli `core/memory.ex`). */
  readonly share: number;
}

/** The categories of a node's `memory`, as HTTP gives it, the largest first. */
export function memoryCategories(memory: Readonly<Record<string, unknown>>): readonly MemoryCategory[] {
  const { total, strategy: _, ...categories } = memory;
  const totals = typeof total === 'object' && total !== null ? Object.values(total as Record<string, number>) : [];
  const largestTotal = Math.max(...totals, 1);
  return Object.entries(categories)
    .flatMap(([name, bytes]) => (typeof bytes === 'number' ? [{ name, bytes, share: bytes / largestTotal }] : []))
    .toSorted((one, other) => other.bytes - one.bytes);
}
