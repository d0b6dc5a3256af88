import { listQueues, type Queue } from '../../api/queues.js';
import type { AskedMember } from '../member.js';

/** A queue or stream as far as it matters who has a copy of it. */
export interface Copies {
  readonly name: string;
  readonly vhost: string;
  readonly type: string;
  readonly messages: number;
  /** Who has a copy, and who of them is up with it. */
  readonly members: readonly string[];
  readonly online: readonly string[];
}

/** As a person is told of it. */
export const titleOf = ({ name, vhost }: Pick<Copies, 'name' | 'vhost'>): string =>
  vhost === '/' ? name : `${name} in ${vhost}`;

/** All that have a copy on a node, as this member tells. Throws what the API throws. */
export const copiesOn = async (node: string, via: AskedMember): Promise<readonly Copies[]> =>
  (await allCopies(via)).filter(({ members }) => members.includes(node));

/** All queues and streams, as this member tells. Throws what the API throws. */
export const allCopies = async (via: AskedMember): Promise<readonly Copies[]> =>
  copiesIn(await listQueues(via.node.api, undefined, columns));

/** The same of queues that were listed with these columns. Exclusive queues go with their clients. */
export const copiesIn = (queues: readonly Queue[]): readonly Copies[] =>
  queues.filter(({ exclusive }) => exclusive !== true).map(copiesOf);

const columns = [
  ...['type', 'node', 'leader', 'members', 'online', 'state', 'exclusive', 'messages'],
  'synchronised_slave_nodes',
];

/** Quorum queues and streams: they have replicas that a node can be given. */
export const isReplicated = ({ type }: Copies): boolean => type !== 'classic';

/** Of a classic queue a mirror that is not synchronised is none. */
function copiesOf(queue: Queue): Copies {
  const { name = '', vhost = '', type = 'classic', node, members, online, messages = 0 } = queue;
  const told = { name, vhost, type, messages };
  if (type !== 'classic') return { ...told, members: members ?? [], online: online ?? [] };
  const mirrors = Array.isArray(queue.synchronised_slave_nodes) ? queue.synchronised_slave_nodes.map(String) : [];
  const copies = node === undefined ? [] : [node, ...mirrors.filter((other) => other !== node)];
  return { ...told, members: copies, online: copies };
}

/** More than half of so many. */
export const majorityOf = (count: number): number => Math.floor(count / 2) + 1;
