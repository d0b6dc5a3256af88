import { askNode, knowsToolOutput, type Question } from '../cluster/ask-node.ts';
import type { Node } from '../cluster/cluster.ts';
import { Atom, Float, type Properties, type Term, Tuple } from '../format/erlang/term.ts';
import { type Result, rawText, value } from '../format/result.ts';
import { tableCell } from '../format/table-cell.ts';
import { hasFeature } from '../versions/capabilities.ts';
import type { Alarm } from './cluster-status.ts';
import { listenerJson } from './listeners.ts';
import { type MemoryUnit, type NodeStatus, statusJson } from './node-status.ts';
import { statusText } from './status-text.ts';

interface StatusRequest extends Pick<Question, 'timeout' | 'signal'> {
  readonly format: 'text' | 'json' | 'erlang';
  readonly unit: MemoryUnit;
  /** Precedes any output but JSON. */
  readonly heading: string;
}

/** The answer of `status` without the node tool. Returns undefined and throws like `askNode`. */
export async function statusOnNode(
  node: Node,
  { format, unit, heading, ...limits }: StatusRequest,
): Promise<Result | undefined> {
  const source =
    format === 'erlang'
      ? { expression: 'unicode:characters_to_binary(io_lib:format("~p~n", [rabbit:status()]))' }
      : { file: 'status/scripts/status.erl' };
  const answer = await askNode(node, { ...source, ...limits, command: 'status' });
  if (answer === undefined || !knowsToolOutput(answer.version)) return undefined;
  const { version, term } = answer;
  if (format === 'erlang') return rawText(heading + String(term));
  const status = readStatus(fieldsOf(term), version);
  if (!isUsual(status)) return undefined;
  if (format === 'text') {
    const text = toolText(node.name, status, unit, version);
    return text === undefined ? undefined : value(heading + text);
  }
  const { tags } = status;
  const hasTagObject = tags !== undefined && tags.length > 0 && hasFeature(version, 'one_json_encoder');
  return value({ ...statusJson(status), ...(hasTagObject && { tags: fieldsOf(tags) }) });
}

function toolText(node: string, status: NodeStatus, unit: MemoryUnit, version: string): string | undefined {
  const { sockets_used: _, ...withoutSockets } = status.file_descriptors ?? {};
  const shown = {
    ...status,
    ...(hasFeature(version, 'status_links_to_support') && {
      release_series_support_status: 'see https://www.rabbitmq.com/release-information',
    }),
    ...(status.file_descriptors && !hasFeature(version, 'status_sockets') && { file_descriptors: withoutSockets }),
  };
  const text = statusText(node, shown, unit);
  if (!hasFeature(version, 'status_begins_with_tags')) return text;
  return status.tags?.length === 0 ? `[]\n${text}` : undefined;
}

/** The node tools have a text of their own, or crash, if a monitor has no value. They print other tags in other ways. */
function isUsual({ memory, vm_memory_high_watermark_setting: setting, tags = [], ...status }: NodeStatus): boolean {
  const amounts = [
    status.disk_free,
    status.disk_free_limit,
    status.vm_memory_high_watermark_limit,
    setting?.relative?.value ?? setting?.absolute,
    memory.total?.[String(status.vm_memory_calculation_strategy)],
  ];
  return (
    amounts.every((amount) => typeof amount === 'number') &&
    tags.every((tag) => tag instanceof Tuple && tag.items.every((item) => typeof item === 'string'))
  );
}

/** Converts what status.erl returns to the keys that this version's node tool has in JSON. */
function readStatus(all: Properties, version: string): NodeStatus {
  const [memory, watermark] = [fieldsOf(all.memory), fieldsOf(all.vm_memory_high_watermark)];
  const texts = (key: string) => itemsOf(all[key]).map(textOf);
  const last = (key: string) => itemsOf(all[key]).at(-1);
  const copied = ['pid', 'uptime', 'run_queue', 'is_under_maintenance', 'disk_free', 'disk_free_limit'];
  const converted =
    `product_name product_version rabbitmq_version enabled_plugin_file data_directory raft_data_directory
    vm_memory_calculation_strategy`.split(/\s+/);
  return {
    ...Object.fromEntries(copied.map((key) => [key, all[key]])),
    ...Object.fromEntries(converted.map((key) => [key, textOf(all[key])])),
    os: textOf(last('os')).replace(/^./, (first) => first.toUpperCase()),
    erlang_version: textOf(all.erlang_version).trimEnd(),
    crypto_lib_version: textOf(last('crypto_lib_info')),
    ...(hasFeature(version, 'status_support_in_json') && {
      release_series_support_status: (all.release_series_support_status ?? true) as string | boolean,
    }),
    processes: fieldsOf(all.processes),
    net_ticktime: last('kernel') as number,
    active_plugins: texts('active_plugins'),
    config_files: texts('config_files'),
    log_files: texts('log_files'),
    alarms: itemsOf(all.alarms).map((alarm) => {
      const [type, resource, node = ''] = itemsOf(alarm).map(textOf);
      return { type, resource: resource as Alarm['resource'], node };
    }),
    ...(hasFeature(version, 'status_tags') && { tags: itemsOf(all.tags) as readonly Tuple[] }),
    memory: { ...memory, strategy: textOf(memory.strategy), total: fieldsOf(memory.total) as Record<string, number> },
    vm_memory_high_watermark_setting:
      watermark.relative instanceof Float
        ? { relative: watermark.relative }
        : { absolute: watermark.absolute as number },
    vm_memory_high_watermark_limit: all.vm_memory_limit as number,
    ...(hasFeature(version, 'status_file_descriptors') && { file_descriptors: fieldsOf(all.file_descriptors) }),
    totals: fieldsOf(all.totals),
    listeners: itemsOf(all.listeners).map((listener) => {
      const [, node, protocol, , address, port] = itemsOf(listener);
      // A Unix socket has {local, Path}.
      const [kind, path] = itemsOf(address);
      const ip_address = textOf(kind instanceof Atom ? path : address);
      return listenerJson(version)({ node: textOf(node), protocol: textOf(protocol), ip_address, port: Number(port) });
    }),
  };
}

const itemsOf = (term: Term | undefined): readonly Term[] =>
  term instanceof Tuple ? term.items : Array.isArray(term) ? term : [];

const fieldsOf = (list: Term | undefined): Properties =>
  Object.fromEntries(itemsOf(list).map((pair) => [textOf(itemsOf(pair)[0]), itemsOf(pair)[1] ?? null]));

/** A list is a list of characters. */
const textOf = (term: Term = ''): string => (Array.isArray(term) ? String.fromCodePoint(...term) : tableCell(term));
