import { asUnknown } from '../../errors.ts';
import { type AnsweringNode, answering, type Snapshot } from '../facts/snapshot.ts';
import { type QueueId, queueName } from '../finding.ts';

/**
 * A queue that is being declared or deleted lacks its leader and replicas for a moment. Returns those of `first` that
 * `look` finds again, and all of them if it fails, or if a node that is down explains them.
 */
export async function stillThere<Queue extends QueueId>(
  { nodes, sleep }: Snapshot,
  first: readonly Queue[],
  look: (member: AnsweringNode) => Promise<readonly QueueId[]>,
): Promise<readonly Queue[]> {
  const [member] = answering(nodes);
  if (first.length === 0 || sleep === undefined || !member?.view.every(({ running }) => running)) return first;
  await sleep(500);
  const again = (await look(member).catch(asUnknown)) ?? first;
  const names = new Set(again.map(({ vhost, name }) => queueName(vhost, name)));
  return first.filter(({ vhost, name }) => names.has(queueName(vhost, name)));
}
