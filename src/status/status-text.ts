import { printFloat } from '../format/erlang/print-leaves.ts';
import { alarmLine } from './cluster-status-format.ts';
import { listenerLine } from './listeners.ts';
import { bytesPerUnit, type MemoryUnit, memoryCategories, type NodeStatus } from './node-status.ts';

/** An unknown line is undefined. */
type Lines = readonly (string | undefined)[];
type Amount = (bytes: number | undefined) => string | undefined;

/** Formats the status as `rabbitmqctl status` does, without the lines whose values are unknown. */
export function statusText(node: string, status: NodeStatus, unit: MemoryUnit): string {
  const { processes, file_descriptors: files, totals, tags } = status;
  const amount: Amount = (bytes) =>
    bytes === undefined ? undefined : `${unit === 'bytes' ? bytes : rounded(bytes / bytesPerUnit[unit], 4)} ${unit}`;
  const sections: Readonly<Record<string, Lines | undefined>> = {
    Runtime: [
      line('OS PID', status.pid),
      line('OS', status.os),
      line('Uptime (seconds)', status.uptime),
      line('Is under maintenance?', status.is_under_maintenance),
      line('Product name', status.product_name || undefined),
      line('Product version', status.product_version || undefined),
      line('RabbitMQ version', status.rabbitmq_version),
      line('RabbitMQ release series support status', status.release_series_support_status),
      line('Node name', node),
      line('Erlang configuration', status.erlang_version),
      line('Crypto library', status.crypto_lib_version),
      line('Erlang processes', processes.used, ` used, ${processes.limit} limit`),
      line('Scheduler run queue', status.run_queue),
      line('Cluster heartbeat timeout (net_ticktime)', status.net_ticktime),
    ],
    Plugins: [
      line('Enabled plugin file', status.enabled_plugin_file),
      'Enabled plugins:\n',
      ...bullets(status.active_plugins ?? []),
    ],
    'Data directory': [
      line('Node data directory', status.data_directory),
      line('Raft data directory', status.raft_data_directory),
    ],
    'Config files': bullets(status.config_files),
    'Log file(s)': bullets(status.log_files),
    Alarms: orNone(status.alarms.map(alarmLine)),
    Tags: tags && orNone(tags.map(({ items }) => items.join(': '))),
    Memory: memoryLines(status, amount),
    'File Descriptors': files && [
      line('Total', files.total_used, `, limit: ${files.total_limit}`),
      line('Sockets', files.sockets_used, `, limit: ${files.sockets_limit}`),
    ],
    'Free Disk Space': [
      line('Low free disk space watermark', amount(status.disk_free_limit)),
      line('Free disk space', amount(status.disk_free)),
    ],
    Totals: totals && [
      line('Connection count', totals.connection_count),
      line('Queue count', totals.queue_count),
      line('Virtual host count', totals.virtual_host_count),
    ],
    Listeners: orNone(status.listeners.map(listenerLine)),
  };
  return Object.entries(sections)
    .flatMap(([title, lines]) => (lines === undefined ? [] : [[`${title}\n`, ...known(lines)].join('\n')]))
    .join('\n\n');
}

function memoryLines(status: NodeStatus, amount: Amount): Lines {
  const { memory, vm_memory_high_watermark_setting: setting } = status;
  const strategy = memory.strategy ?? status.vm_memory_calculation_strategy;
  const share = setting?.relative && `${printFloat(setting.relative.value, 25)} of available memory`;
  const label = setting === undefined ? '' : ` setting: ${share ?? amount(setting.absolute)},`;
  const parts = memoryCategories(memory);
  return [
    line('Total memory used', amount(memory.total?.[String(strategy)])),
    line('Calculation strategy', strategy),
    line(`Memory high watermark${label} computed to`, amount(status.vm_memory_high_watermark_limit)),
    ...(parts.length === 0 ? [] : ['']),
    ...parts.map(({ name, bytes, share }) => `${name}: ${amount(bytes)} (${rounded(share * 100, 2)} %)`),
  ];
}

/** As Elixir prints a rounded float: 0.0, 0.05, 1.0e-4. */
const rounded = (value: number, digits: number): string => printFloat(Number(value.toFixed(digits)), 25);

const line = (label: string, value: unknown, rest = ''): string | undefined =>
  value === undefined ? undefined : `${label}: ${String(value)}${rest}`;

const bullets = (items: readonly string[] | undefined): Lines => items?.map((item) => ` * ${item}`) ?? [undefined];

const orNone = (lines: Lines): Lines => (lines.length === 0 ? ['(none)'] : lines);

/** An empty list of files has no line at all. */
const known = (lines: Lines): Lines => (lines.length === 0 ? [] : orNone(lines.filter((text) => text !== undefined)));
