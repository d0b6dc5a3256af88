import { CheckFailed } from '../../errors.ts';
import type { ToolNode } from '../../queues/ask-queues.ts';
import { script } from '../../ssh/script.ts';
import { decodeObjectKey } from '../../text/object-key.ts';

/** A replica that is not known to have its leader's position. Positions count log entries. */
export interface LaggingReplica {
  /** Identifies the queue in the cluster. */
  readonly key: string;
  readonly vhost: string;
  readonly name: string;
  readonly type: 'quorum' | 'stream';
  /** What the replica has written; undefined if it does not run. */
  readonly position: number | undefined;
  /** The leader's position; undefined if there is no leader. */
  readonly target: number | undefined;
}

export interface ReplicaComparison {
  readonly lagging: readonly LaggingReplica[];
  /** No replica of a quorum queue is in its initial sync. False also if the node could not tell. */
  readonly isSynchronised: boolean;
}

/**
 * Compares all replicas on a node with their leaders, in one call of the node tool. Throws the errors of `Node.tool`,
 * and CheckFailed, also if the node knows of fewer replicas than `expected`.
 */
export async function compareReplicas(node: ToolNode, expected = 0): Promise<ReplicaComparison> {
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', replicaQuestion()], {
    quiet: true,
    deadline: 120_000,
  });
  if (code !== 0 || !/^replicas_compared$/m.test(stdout)) {
    throw new CheckFailed(`the replicas on ${node.name} could not be compared with their leaders (code ${code})`, {
      node: node.name,
      hint: stderr.trim(),
    });
  }
  const compared = Number(/^compared (\d+)$/m.exec(stdout)?.[1] ?? 0);
  if (compared < expected)
    throw new CheckFailed(`${node.name} knows only ${compared} of its ${expected} replicas`, { node: node.name });
  return comparisonIn(stdout);
}

export const replicaQuestion = (): string =>
  script('runs/rolling/scripts/replica-lag.erl').replace(/\n\s*/g, ' ').trim();

/** Reads the answer to `replicaQuestion`. The line about the initial sync follows the replicas, so it shows that none is missing. */
export function comparisonIn(stdout: string): ReplicaComparison {
  const lines = [...stdout.matchAll(/^behind (\S+) (\S+) (\S+) (\S+)$/gm)];
  const lagging = lines.map(([, module, key = '', position, target]): LaggingReplica => {
    const type = module === 'rabbit_stream_queue' ? 'stream' : 'quorum';
    return { key, ...decodeObjectKey(key), type, position: positionOf(position), target: positionOf(target) };
  });
  return { lagging, isSynchronised: /^initial_sync_done$/m.test(stdout) };
}

const positionOf = (word = ''): number | undefined => (/^\d+$/.test(word) ? Number(word) : undefined);
