import { listQueues, type Queue } from '../../api/queues.js';
import { asRecord } from '../../api/shapes.js';
import type { AskedMember } from '../member.js';

/**
 * Whether the mirrors of a classic queue (before 4.0) are filled as soon as they are there. By default they are not: they
 * then lack what was in the queue before, until consumers have taken it or somebody has them synchronised.
 */
export const isFilledByItself = ({ effective_policy_definition: policy }: Queue): boolean =>
  asRecord(policy)['ha-sync-mode'] === 'automatic';

/** Whether a mirror lacks some of what its queue has. */
export const hasStaleMirror = ({ slave_nodes: all, synchronised_slave_nodes: synchronised }: Queue): boolean =>
  Array.isArray(all) && all.length > (Array.isArray(synchronised) ? synchronised.length : 0);

/** Whether its mirrors are being filled at this moment, or were 5 s ago; needs the columns state and sync_messages. */
export const isInFilling = ({ state = '', sync_messages: sent }: Queue): boolean =>
  // 3.13 says "running" of it all the same.
  state.includes('syncing') || sent !== undefined;

/** Queues whose mirrors are being filled, or will be by themselves: `VHOST\0NAME`. Throws what the API throws. */
export async function queuesInFilling({ node }: AskedMember): Promise<ReadonlySet<string>> {
  const queues = await listQueues(node.api, undefined, ['state', 'sync_messages', 'effective_policy_definition']);
  const filling = queues.filter((queue) => isInFilling(queue) || isFilledByItself(queue));
  return new Set(filling.map(({ vhost, name }) => `${vhost}\0${name}`));
}
