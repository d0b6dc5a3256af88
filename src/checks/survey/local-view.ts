import { asRecord } from '../../api/shapes.js';
import type { Member } from '../../cluster/runs/member.js';
import { askNodeTool, askNodeToolOrThrow } from '../node-queries.js';

/** A node's own view of its cluster. */
export interface LocalClusterView {
  readonly members: readonly string[];
  /** The version of each running member. */
  readonly running: Readonly<Record<string, string>>;
  /** Nodes that it considers partitioned. */
  readonly partitioned: readonly string[];
}

/**
 * Uses the node tool, because a fresh installation may have no HTTP API yet. Throws CheckFailed if the application is
 * not running.
 */
export async function readLocalView(member: Member): Promise<LocalClusterView> {
  const { json } = await askNodeToolOrThrow(member, 'rabbitmqctl', 'cluster_status');
  const versions = Object.entries(asRecord(json.versions));
  return {
    members: [...new Set([...namesIn(json.disk_nodes), ...namesIn(json.ram_nodes)])].toSorted(),
    running: Object.fromEntries(versions.map(([name, version]) => [name, versionIn(version)])),
    partitioned: Object.keys(asRecord(json.partitions)),
  };
}

/** True if the RabbitMQ application is running, not just the Erlang runtime. Throws the node tool's errors. */
export const isApplicationRunning = async (member: Member): Promise<boolean> =>
  (await askNodeTool(member, 'rabbitmq-diagnostics', 'check_running')).code === 0;

const namesIn = (list: unknown): readonly string[] => (Array.isArray(list) ? list.map(String) : []);

/** `{"rabbitmq_version":"4.0.5"}`; 3.8.9 says it in a sentence. */
const versionIn = (value: unknown): string => {
  const text = typeof value === 'string' ? value : String(asRecord(value).rabbitmq_version ?? '');
  return /\d+\.\d+\.\d+/.exec(text)?.[0] ?? '';
};
