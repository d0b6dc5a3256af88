import { listQueues, type Queue } from '../../api/queues.js';
import type { AskedMember } from '../member.js';

/** A queue or stream and the nodes that have a copy of it. */
export interface Copies {
  readonly name: string;
  readonly vhost: string;
  readonly type: string;
  readonly messages: number;
  /** The nodes that have a copy, and those whose copy is online. */
  readonly members: readonly string[];
  readonly online: readonly string[];
}

/** Returns a queue's display name. */
export const titleOf = ({ name, vhost }: Pick<Copies, 'name' | 'vhost'>): string =>
  vhost === '/' ? name : `${name} in ${vhost}`;

/** Returns the queues and streams with a copy on the node, according to `via`. Throws API errors. */
export const copiesOn = async (node: string, via: AskedMember): Promise<readonly Copies[]> =>
  (await allCopies(via)).filter(({ members }) => members.includes(node));

/** Returns all queues and streams, according to `via`. Throws API errors. */
export const allCopies = async (via: AskedMember): Promise<readonly Copies[]> =>
  copiesIn(await listQueues(via.node.api, undefined, columns));

/** Converts queues listed with `columns`. Skips exclusive queues, which disappear with their clients. */
export const copiesIn = (queues: readonly Queue[]): readonly Copies[] =>
  queues.filter(({ exclusive }) => exclusive !== true).map(copiesOf);

const columns = [
  ...['type', 'node', 'leader', 'members', 'online', 'state', 'exclusive', 'messages'],
  'synchronised_slave_nodes',
];

/** Quorum queues and streams: they have replicas that a node can be given. */
export const isReplicated = ({ type }: Copies): boolean => type !== 'classic';

/** An unsynchronised mirror of a classic queue does not count as a copy. */
function copiesOf(queue: Queue): Copies {
  const { name = '', vhost = '', type = 'classic', node, members, online, messages = 0 } = queue;
  const told = { name, vhost, type, messages };
  if (type !== 'classic') return { ...told, members: members ?? [], online: online ?? [] };
  const mirrors = Array.isArray(queue.synchronised_slave_nodes) ? queue.synchronised_slave_nodes.map(String) : [];
  const copies = node === undefined ? [] : [node, ...mirrors.filter((other) => other !== node)];
  return { ...told, members: copies, online: copies };
}

/** Returns the smallest majority of `count`. */
export const majorityOf = (count: number): number => Math.floor(count / 2) + 1;
