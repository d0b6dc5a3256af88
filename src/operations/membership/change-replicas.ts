import type { QueueCopies } from '../../checks/survey/queue-copies.js';
import type { Member } from '../../cluster/runs/member.js';
import { toolWords } from '../../cluster/tool-words.js';
import { CliError } from '../../errors.js';
import type { NodeContext } from '../engine/node-turn.js';
import { runStepTool } from '../steps/node-tool.js';

/** A failed replica change, with the node tool's message. */
export interface ReplicaChangeFailure {
  readonly queue: QueueCopies;
  readonly message: string;
}

/**
 * Adds or deletes the node's replicas of these queues through a peer, and returns the failures. Only the queues' state
 * confirms success. Runs one command per queue, because `grow` and `shrink` would change all at once. Throws if no
 * machine is reachable.
 */
export async function changeReplicas(
  context: NodeContext,
  change: 'add' | 'delete',
  copies: readonly QueueCopies[],
): Promise<readonly ReplicaChangeFailure[]> {
  const { engine, member } = context;
  const tryOnPeer = (work: (peer: Member) => Promise<void>): Promise<string> =>
    engine.fromPeers(member, async (peer) => {
      try {
        await work(peer);
        return '';
      } catch (error) {
        // If the peer is unreachable, try the next one. A refusal says nothing about the others.
        if (error instanceof CliError && error.node === peer.name)
          return error.hint?.split('\n').at(-1) || error.message;
        throw error;
      }
    });
  const failures: ReplicaChangeFailure[] = [];
  for (const queue of copies) {
    engine.signal.throwIfAborted();
    const { name, vhost, type } = queue;
    const [tool, noun] = type === 'stream' ? ['rabbitmq-streams', 'replica'] : ['rabbitmq-queues', 'member'];
    const message = await tryOnPeer((peer) =>
      runStepTool(context, peer, tool, ...toolWords(`${change}_${noun}`, [name, member.name], { vhost })),
    );
    if (message !== '') failures.push({ queue, message });
  }
  return failures;
}
