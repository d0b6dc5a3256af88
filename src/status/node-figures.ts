// What the node tool reports in place of the HTTP API when the management statistics are off.

import type { ClusterNode } from '../api/nodes.ts';
import type { Listener } from '../api/overview.ts';
import { asRecord } from '../api/shapes.ts';
import type { Node } from '../cluster/cluster.ts';
import { listenerOfTool, queryTool } from '../cluster/discovery.ts';
import { CheckFailed } from '../errors.ts';

export type NodeFigures = Pick<
  ClusterNode,
  | 'mem_used'
  | 'mem_limit'
  | 'os_pid'
  | 'disk_free'
  | 'disk_free_limit'
  | 'db_dir'
  | 'config_files'
  | 'log_files'
  | 'enabled_plugins'
>;

/**
 * Returns the memory and disk figures of a running node, in bytes, its paths and its plugins. It omits file descriptors:
 * the tool counts only some of them, and prints 0 on 4.0. Throws the node tool's errors.
 */
export async function figuresByTool(node: Node): Promise<NodeFigures> {
  const status = asRecord(await queryTool(node, 'rabbitmqctl', 'status'));
  const { total, strategy } = asRecord(status.memory);
  const figures = {
    mem_used: asRecord(total)[strategy === 'legacy' ? 'erlang' : String(strategy)],
    mem_limit: status.vm_memory_high_watermark_limit,
    disk_free: status.disk_free,
    disk_free_limit: status.disk_free_limit,
  };
  const { data_directory: directory, config_files: configs, log_files: logs, active_plugins: plugins } = status;
  return {
    ...Object.fromEntries(Object.entries(figures).filter(([, value]) => typeof value === 'number')),
    ...(typeof status.pid === 'number' && { os_pid: String(status.pid) }),
    ...(typeof directory === 'string' && { db_dir: directory }),
    ...(Array.isArray(configs) && { config_files: configs.map(String) }),
    ...(Array.isArray(logs) && { log_files: logs.map(String) }),
    // The tool also lists the libraries that plugins need.
    ...(Array.isArray(plugins) && { enabled_plugins: plugins.map(String).filter((name) => name.startsWith('rabbit')) }),
  };
}

/** Returns the listeners of all running nodes. Throws the node tool's errors. */
export async function clusterListenersByTool(node: Node): Promise<readonly Listener[]> {
  const { listeners } = asRecord(await queryTool(node, 'rabbitmqctl', 'cluster_status'));
  const rows = Object.values(asRecord(listeners)).flat();
  if (rows.length === 0) throw new CheckFailed(`rabbitmqctl cluster_status on ${node.name} lists no listeners`);
  return rows.map(listenerOfTool);
}
