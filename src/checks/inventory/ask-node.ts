import { requireConnection } from '../../cluster/tool-connection.ts';
import { CheckFailed } from '../../errors.ts';
import type { ToolNode } from '../../queues/ask-queues.ts';
import { script } from '../../ssh/script.ts';
import { decodeObjectKey } from '../../text/object-key.ts';
import { withOtherGroups } from './raft-groups.ts';

/** The kinds of differences, with the meaning of their `detail`. */
export type Kind =
  /** A replica of a quorum queue or of the stream coordinator has no process or no data. Its directory, if any. */
  | 'dead'
  /** A replica of a quorum queue runs, but does not follow its leader. Its directory. */
  | 'stuck'
  /** The stream's id. */
  | 'dead_stream'
  /** A classic queue has no process. The id of its last one. */
  | 'dead_queue'
  /** A replica runs for a quorum queue that is deleted, or that has removed it. Its directory. */
  | 'left_replica'
  /** The name is the stream's id. */
  | 'left_stream'
  /** The id of the process. */
  | 'left_queue'
  /** No member has a copy of the queue. A former member that had one. */
  | 'homeless'
  /** These still count a replica on a former member. That node. */
  | 'former_replica'
  | 'former_stream'
  | 'former_coordinator'
  /** The cluster's stream coordinator lacks the node, which has one of its own, or none yet. */
  | 'own_coordinator'
  | 'not_coordinating'
  /** The node does not vote in Khepri. Its Raft state. */
  | 'khepri'
  /** A `RaftGroup` has a majority, but lacks the replica of a member, or counts a former member. That node. */
  | 'group_gap'
  | 'former_group'
  /** It has no majority; with `group_alone`, because all others are former members. The missing nodes, with commas. */
  | 'group_down'
  | 'group_alone'
  /** The node does not see all members, so it has compared only its replicas of quorum queues. */
  | 'partial';

/** A lasting difference between what is declared and what a node runs. */
export interface Difference {
  readonly kind: Kind;
  /** Empty for the parts of RabbitMQ itself, which are listed like queues, as in its own checks. */
  readonly vhost: string;
  readonly name: string;
  readonly detail: string;
  /** The dead replica has a process but no data, so RabbitMQ counts it towards the majority. */
  readonly isEmpty?: true;
}

const question = withOtherGroups(script('checks/inventory/scripts/compare-node.erl'));

/** Asks a node in one call of its node tool. Throws CheckFailed and the errors of `Node.tool`. */
export async function askDifferences(node: ToolNode): Promise<readonly Difference[]> {
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', question], {
    quiet: true,
    deadline: 60_000,
  });
  requireConnection(node.name, { code, stderr });
  if (code !== 0 || !/^replicas_asked$/m.test(stdout)) {
    const why = /^not_in_service$/m.test(stdout) ? ', because it is drained, stopped or still booting' : '';
    throw new CheckFailed(`${node.name} does not report which of its replicas run${why}`, {
      node: node.name,
      hint: stderr.trim(),
    });
  }
  return [...stdout.matchAll(/^([a-z_]+) ([\w+/=]+) (\S*)$/gm)].map(([, kind, key = '', detail = '']) => ({
    ...(kind === 'empty' ? ({ kind: 'dead', isEmpty: true } as const) : { kind: kind as Kind }),
    ...decodeObjectKey(key),
    detail,
  }));
}

export const streamCoordinator = { vhost: '', name: 'rabbit_stream_coordinator' };
export const isStreamCoordinator = ({ vhost, name }: Difference): boolean =>
  vhost === streamCoordinator.vhost && name === streamCoordinator.name;

/** The differences that `repair-node` mends. Throws like `askDifferences`. */
export const listRepairable = async (node: ToolNode): Promise<readonly Difference[]> =>
  (await askDifferences(node)).filter(({ kind }) =>
    ['dead', 'stuck', 'own_coordinator', 'left_replica'].includes(kind),
  );
