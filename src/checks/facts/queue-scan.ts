import { definitionColumns, type Queue, queueItems, queueItemsWithDown } from '../../api/queues.ts';
import { CliError, Interrupted } from '../../errors.ts';
import { countMessages } from '../../queues/message-counts.ts';
import { objectKey } from '../../text/object-key.ts';
import type { AnsweringNode } from './snapshot.ts';

export interface ScannedQueue {
  readonly queue: Queue;
  /** If false, the queue may lack its mirrors, and any counts come from the queue itself. */
  readonly hasStatistics: boolean;
}

/**
 * Visits each queue that the user may see once. Streams the list, because a cluster may have 100,000 queues. Those
 * without statistics are asked for their totals. Resolves to the definitions and policies of all. Throws the API errors
 * of the first list.
 */
export async function scanQueues(
  { node, overview }: AnsweringNode,
  apiOnly: boolean,
  visit: (one: ScannedQueue) => void,
  moreColumns: readonly string[] = [],
  onlyVhost?: string,
): Promise<readonly Queue[]> {
  const areOff = overview.disable_stats === true;
  const uncounted = new Map<string, Queue>();
  const definitions: Queue[] = [];
  const list = areOff && overview.enable_queue_totals ? queueItemsWithDown : queueItems;
  for await (const batch of list(node.api, onlyVhost, [...new Set([...columns, ...moreColumns])])) {
    for (const queue of batch) {
      definitions.push(definitionOf(queue));
      const isCounted = queue.messages !== undefined;
      if (isCounted || isOutOfService(queue)) visit({ queue, hasStatistics: isCounted && !areOff });
      else uncounted.set(objectKey(queue), queue);
    }
  }
  const complete = (more: Queue) => {
    const queue = uncounted.get(objectKey(more));
    if (queue !== undefined) uncounted.set(objectKey(queue), { ...queue, ...more });
  };
  try {
    if (uncounted.size > 0 && (areOff || definitions.length <= maxQueuesToAsk))
      for await (const batch of queueItems(node.api, onlyVhost, totalsColumns)) batch.forEach(complete);
    // The totals have no count for a stream.
    if (areOff && !apiOnly && [...uncounted.values()].some(isStream))
      for (const { vhost, name, messages } of await countMessages(node.api, { only: isStream, node }))
        if (messages !== undefined) complete({ vhost, name, messages });
  } catch (error) {
    // One queue that hangs blocks the totals. The caller reports the queues that are left without a count.
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
  }
  for (const queue of uncounted.values()) visit({ queue, hasStatistics: false });
  return definitions;
}

const definitionOf = (queue: Queue): Queue =>
  Object.fromEntries(keptColumns.filter((column) => column in queue).map((column) => [column, queue[column]]));

const keptColumns = [...definitionColumns, 'operator_policy'];
const totalsColumns = ['state', 'policy', 'messages', 'messages_unacknowledged'];
const columns = [...totalsColumns, ...keptColumns, 'leader', 'node', 'slave_nodes', 'synchronised_slave_nodes'];

/** The totals wake every queue. A large cluster nearly always has a new queue, which is not worth that. */
const maxQueuesToAsk = 5000;

const isStream = ({ type }: Queue): boolean => type === 'stream';

export const isOutOfService = ({ state = '' }: Queue): boolean =>
  ['down', 'minority', 'stopped', 'crashed', 'terminated'].includes(state);
