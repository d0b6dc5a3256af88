import { NotPermitted } from '../errors.ts';
import { type ManagementApi, path } from './management-api.ts';
import { columnList, expectList, expectObject } from './shapes.ts';

/**
 * A member of the cluster. Every field after `being_drained` comes from the statistics. It is absent, which means
 * unknown, if they are off, or if the member is down or has just started.
 */
export interface ClusterNode {
  readonly name?: string;
  /** `disc` or `ram`. */
  readonly type?: string;
  readonly running?: boolean;
  readonly being_drained?: boolean;
  readonly os_pid?: string;
  /** Since 4.3; same as in the node's overview. */
  readonly erlang_version?: string;
  readonly rabbitmq_version?: string;
  /** Uptime in ms. */
  readonly uptime?: number;
  readonly processors?: number;
  readonly partitions?: readonly string[];
  readonly enabled_plugins?: readonly string[];
  readonly applications?: readonly Readonly<Record<string, unknown>>[];
  readonly config_files?: readonly string[];
  readonly log_files?: readonly string[];
  readonly db_dir?: string;
  readonly net_ticktime?: number;
  /** Bytes. */
  readonly mem_used?: number;
  readonly mem_limit?: number;
  readonly mem_alarm?: boolean;
  readonly mem_calculation_strategy?: string;
  readonly disk_free?: number;
  readonly disk_free_limit?: number;
  readonly disk_free_alarm?: boolean;
  readonly fd_used?: number;
  readonly fd_total?: number;
  readonly sockets_used?: number;
  readonly sockets_total?: number;
  readonly proc_used?: number;
  readonly proc_total?: number;
  readonly run_queue?: number;
  /** Per second. */
  readonly connection_created_details?: { readonly rate?: number };
  readonly channel_created_details?: { readonly rate?: number };
  readonly [column: string]: unknown;
}

/** All nodes of the cluster, running or not. Needs the tag monitoring. */
export async function listNodes(api: ManagementApi, columns?: readonly string[]): Promise<readonly ClusterNode[]> {
  // Names need no statistics, so the response is immediate.
  const onlyNames = columns?.every((column) => column === 'name') === true;
  const query = { columns: columnList(columns), ...(onlyNames && { disable_stats: true }) };
  return expectList<ClusterNode>(api, await api.request('GET', path`nodes`, { query })).map(withoutPlaceholders);
}

/** Like `listNodes`, but empty for a user without the tag monitoring. */
export const nodesIfPermitted = (api: ManagementApi, columns: readonly string[]): Promise<readonly ClusterNode[]> =>
  listNodes(api, columns).catch((error: unknown) => {
    if (error instanceof NotPermitted) return [];
    throw error;
  });

/** A node that cannot measure something reports a word instead of the number: `disk_free_monitoring_disabled`. */
const withoutPlaceholders = (row: ClusterNode): ClusterNode =>
  Object.fromEntries(Object.entries(row).filter(([key, value]) => !(typeof value === 'string' && measured.has(key))));

const measured: ReadonlySet<string> = new Set([
  'mem_used',
  'mem_limit',
  'disk_free',
  'disk_free_limit',
  'fd_used',
  'fd_total',
]);

/**
 * Fetches a node by name (`rabbit@mq1`) with its `memory` breakdown in bytes, through whichever node `api` talks to.
 * Throws NotFound; up to 3.x, ApiUnavailable (HTTP 500).
 */
export async function getNodeWithMemory(api: ManagementApi, name: string): Promise<ClusterNode> {
  return expectObject(api, await api.request('GET', path`nodes/${name}`, { query: { memory: true } }));
}

/** A node's login counters for one protocol and, if listed by source, for one address and user. */
export interface AuthAttempts {
  readonly remote_address?: string;
  readonly username?: string;
  readonly protocol?: string;
  readonly auth_attempts?: number;
  readonly auth_attempts_failed?: number;
  readonly auth_attempts_succeeded?: number;
}

/** Returns a node's login counters. Needs the tag monitoring. Throws NotFound before 3.8.10. */
export async function listAuthAttempts(
  api: ManagementApi,
  node: string,
  bySource: boolean,
): Promise<readonly AuthAttempts[]> {
  const target = bySource ? path`auth/attempts/${node}/source` : path`auth/attempts/${node}`;
  return expectList(api, await api.request('GET', target));
}

/** Resets the counters, including those by source. Throws NotFound before 3.8.10. */
export async function resetAuthAttempts(api: ManagementApi, node: string): Promise<void> {
  await api.request('DELETE', path`auth/attempts/${node}`);
}

/**
 * Returns the environment of every application as Erlang prints it (rabbit_mgmt_wm_environment, since 3.10.13). Throws
 * NotFound on versions without it.
 */
export async function getEffectiveConfiguration(api: ManagementApi): Promise<string> {
  return String(await api.request('GET', path`config/effective`, { asText: true }));
}

/** A node's version by its statistics. Needs the column applications. */
export function listedVersion({ applications }: ClusterNode): string | undefined {
  const version = (Array.isArray(applications) ? applications : []).find(({ name }) => name === 'rabbit')?.version;
  return typeof version === 'string' ? version : undefined;
}
