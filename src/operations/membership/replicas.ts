import { listQueues, type Queue } from '../../api/queues.js';
import type { QueryableMember } from '../member.js';

/** A queue or stream and the nodes that have a copy of it. */
export interface QueueCopies {
  readonly name: string;
  readonly vhost: string;
  readonly type: string;
  readonly messages: number;
  /** The nodes that have a copy, and those whose copy is online. */
  readonly members: readonly string[];
  readonly online: readonly string[];
}

/** Returns a queue's display name. */
export const queueTitle = ({ name, vhost }: Pick<QueueCopies, 'name' | 'vhost'>): string =>
  vhost === '/' ? name : `${name} in ${vhost}`;

/** Returns the queues and streams with a copy on the node, according to `via`. Throws API errors. */
export const listCopiesOn = async (node: string, via: QueryableMember): Promise<readonly QueueCopies[]> =>
  (await listAllCopies(via)).filter(({ members }) => members.includes(node));

/** Returns all queues and streams, according to `via`. Throws API errors. */
export const listAllCopies = async (via: QueryableMember): Promise<readonly QueueCopies[]> =>
  copiesIn(await listQueues(via.node.api, undefined, columns));

/** Converts queues listed with `columns`. Skips exclusive queues, which disappear with their clients. */
export const copiesIn = (queues: readonly Queue[]): readonly QueueCopies[] =>
  queues.filter(({ exclusive }) => exclusive !== true).map(toQueueCopies);

const columns = [
  ...['type', 'node', 'leader', 'members', 'online', 'state', 'exclusive', 'messages'],
  'synchronised_slave_nodes',
];

/** Quorum queues and streams: they have replicas that a node can be given. */
export const isReplicated = ({ type }: QueueCopies): boolean => type !== 'classic';

/** An unsynchronised mirror of a classic queue does not count as a copy. */
function toQueueCopies(queue: Queue): QueueCopies {
  const { name = '', vhost = '', type = 'classic', node, members, online, messages = 0 } = queue;
  const base = { name, vhost, type, messages };
  if (type !== 'classic') return { ...base, members: members ?? [], online: online ?? [] };
  const mirrors = Array.isArray(queue.synchronised_slave_nodes) ? queue.synchronised_slave_nodes.map(String) : [];
  const copies = node === undefined ? [] : [node, ...mirrors.filter((other) => other !== node)];
  return { ...base, members: copies, online: copies };
}

/** Returns the smallest majority of `count`. */
export const majorityOf = (count: number): number => Math.floor(count / 2) + 1;
