import { asRecord } from '../../api/shapes.js';
import { runsAtLeast } from '../../checks/node-queries.js';
import { initialSyncPending } from '../../checks/quorum.js';
import { CheckFailed } from '../../errors.js';
import { parseToolJson } from '../../ssh/tool-json.js';
import type { Member, QueryableMember } from '../member.js';
import type { QueueCopies } from './replicas.js';

/**
 * Tracks whether a node's replicas have caught up with their leaders. Since 3.13 the node reports this for quorum
 * queues. For streams and older versions, compares log positions with the leader's position at the first query, because
 * followers of a busy queue always lag.
 */
export class ReplicaLag {
  readonly #member: Member;
  readonly #goals = new Map<string, number>();
  readonly #reached = new Set<string>();

  constructor(member: Member) {
    this.#member = member;
  }

  /** Describes a lagging replica; undefined if none lags. Throws the node tool's errors. */
  async describe(copies: readonly QueueCopies[], via: QueryableMember): Promise<string | undefined> {
    if (await initialSyncPending(this.#member)) return 'quorum queue replicas are still synchronising';
    const reportsInitialSync = await runsAtLeast(this.#member, '3.13.0');
    for (const queue of copies.filter(({ type }) => type === 'stream' || !reportsInitialSync)) {
      const key = `${queue.vhost}\0${queue.name}`;
      if (this.#reached.has(key)) continue;
      const { goal, own } = parseLogPositions(await fetchReplicaStatus(queue, via), this.#member.name);
      if (goal === undefined) return `${queue.name} has no leader`;
      const wanted = this.#goals.get(key) ?? goal;
      this.#goals.set(key, wanted);
      if (own === undefined || own < wanted)
        return `the replica of ${queue.name} is at position ${own ?? '?'} of ${wanted}`;
      this.#reached.add(key);
    }
    return undefined;
  }
}

async function fetchReplicaStatus({ name, vhost, type }: QueueCopies, { name: peer, node }: QueryableMember) {
  const [tool, command] =
    type === 'stream' ? ['rabbitmq-streams', 'stream_status'] : ['rabbitmq-queues', 'quorum_status'];
  const args = [command, name, '--vhost', vhost, '--formatter', 'json'];
  const { code, stdout, stderr } = await node.tool(tool, args, { quiet: true, deadline: 120_000 });
  const rows = parseToolJson(stdout);
  if (code === 0 && Array.isArray(rows)) return rows.map(asRecord);
  throw new CheckFailed(`${tool} ${command} ${name} failed on ${peer} with code ${code}`, {
    node: peer,
    hint: stderr.trim() || stdout.trim(),
  });
}

type ReplicaStatusRow = Readonly<Record<string, unknown>>;

/** Returns the positions of the leader and the node: the log index for quorum queues, the offset for streams. */
export function parseLogPositions(
  rows: readonly ReplicaStatusRow[],
  node: string,
): { readonly goal?: number; readonly own?: number } {
  const leader = rows.find((row) => ['leader', 'writer'].includes(String(row['Raft State'] ?? row.role)));
  const nodeRow = rows.find((row) => String(row['Node Name'] ?? row.node) === node);
  const goal = leader && numberIn(leader, ['Commit Index', 'committed_offset', 'committed_chunk_id']);
  const position =
    nodeRow && numberIn(nodeRow, ['Last Written', 'Last Log Index', 'Log Index', 'offset', 'committed_offset']);
  // An empty stream has no offset yet.
  return { ...(leader && { goal: goal ?? 0 }), ...(nodeRow && { own: position ?? 0 }) };
}

function numberIn(row: ReplicaStatusRow, keys: readonly string[]): number | undefined {
  const found = keys.map((key) => Number(row[key])).find((value) => Number.isFinite(value));
  return found;
}
