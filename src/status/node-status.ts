import { getNodeWithMemory } from '../api/nodes.ts';
import { getFullOverview } from '../api/overview.ts';
import type { Node } from '../cluster/cluster.ts';
import { type Float, isProperties, type Properties, type Term, type Tuple } from '../format/erlang/term.ts';
import type { Alarm } from './cluster-status.ts';
import { listenerJson, type ShownListener } from './listeners.ts';
import { getAlarms } from './node-check.ts';

type Some<Key extends string, Value> = { readonly [Name in Key]?: Value | undefined };

type Figure = 'pid' | 'uptime' | 'run_queue' | 'net_ticktime';
type Size = 'disk_free' | 'disk_free_limit' | 'vm_memory_high_watermark_limit';
type Version = 'os' | 'product_name' | 'product_version' | 'rabbitmq_version' | 'erlang_version' | 'crypto_lib_version';
type Setting = 'enabled_plugin_file' | 'data_directory' | 'raft_data_directory' | 'vm_memory_calculation_strategy';

/** The JSON of rabbitmqctl's `status`. Sizes are in bytes. HTTP has only a part of it. */
export interface NodeStatus
  extends Some<Figure | Size, number>,
    Some<Version | Setting, string>,
    Some<'active_plugins' | 'config_files' | 'log_files', readonly string[]> {
  readonly is_under_maintenance?: boolean | undefined;
  readonly release_series_support_status?: string | boolean | undefined;
  readonly processes: Some<'used' | 'limit', number>;
  readonly alarms: readonly (Alarm & Some<'type', string>)[];
  /** Pairs of key and value. */
  readonly tags?: readonly Tuple[];
  /** The other keys are categories. */
  readonly memory: Some<'strategy', string> & Some<'total', Readonly<Record<string, number>>>;
  readonly vm_memory_high_watermark_setting?: { readonly relative?: Float; readonly absolute?: number };
  readonly file_descriptors?: Some<`${'total' | 'sockets'}_${'used' | 'limit'}`, number>;
  readonly totals?: Some<`${'connection' | 'queue' | 'virtual_host'}_count`, number>;
  readonly listeners: readonly ShownListener[];
}

/** Sends three parallel requests, all to the node itself. */
export async function statusOverHttp({ api, name }: Node): Promise<NodeStatus> {
  const [overview, node, alarms] = await Promise.all([
    getFullOverview(api),
    getNodeWithMemory(api, name),
    getAlarms(api),
  ]);
  const memory = typeof node.memory === 'object' && node.memory !== null ? node.memory : {};
  return {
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
}

export const statusJson = (status: NodeStatus): Properties => withoutUndefined(status) as Properties;

/** Recursively omits unknown fields rather than printing a possibly wrong value. */
function withoutUndefined(value: unknown): Term {
  if (Array.isArray(value)) return value.map(withoutUndefined);
  if (!isProperties(value as Term)) return value as Term;
  const entries = Object.entries(value as object).filter(([, field]) => field !== undefined);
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

/** Rounds `scaled`, divides it by `divisor` and formats the result like an Elixir float: 0.0, not 0. */
export function formatDecimal(scaled: number, divisor: number): string {
  const rounded = Math.round(scaled) / divisor;
  return Number.isInteger(rounded) ? rounded.toFixed(1) : String(rounded);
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
