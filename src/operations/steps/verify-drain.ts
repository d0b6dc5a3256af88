import { path } from '../../api/management-api.js';
import { listQueues } from '../../api/queues.js';
import { expectList } from '../../api/shapes.js';
import { drainedNodes } from '../../checks/views.js';
import type { Member } from '../member.js';
import type { NodeContext } from '../node-context.js';
import { hasReachedPhase } from '../node-facts.js';
import type { Step } from '../step.js';
import { canDrain } from './drain.js';

/** Waits until a peer sees the node in maintenance mode, without clients and leading no quorum queue that has other members. */
export const verifyDrain: Step = {
  state: 'verify-drain',
  applies: canDrain,
  isDone: (facts) => hasReachedPhase(facts, 'stopping'),
  perform: (context) =>
    context.wait(() => context.engine.fromPeers(context.member, (peer) => checkDrainFromPeer(peer, context))),
};

interface Connection {
  readonly node?: string;
  readonly type?: string;
  readonly client_properties?: Readonly<Record<string, unknown>>;
}

/**
 * Drain keeps the internal connections of shovels and federation: direct or marked ones
 * (rabbit_networking:local_connections/0).
 */
const isClosedByDrain = ({ type, client_properties }: Connection): boolean =>
  type !== 'direct' && client_properties?.['ignore-maintenance'] !== true;

async function checkDrainFromPeer(peer: Member, { member }: NodeContext): Promise<true | string> {
  const [drained, connections, queues] = await Promise.all([
    drainedNodes(peer),
    peer.node.api.request('GET', path`connections`, { query: { columns: 'node,type,client_properties' } }),
    listQueues(peer.node.api, undefined, ['type', 'node', 'members']),
  ]);
  if (!drained.has(member.name)) return `${peer.name} does not see it drained`;
  const left = expectList<Connection>(peer.node.api, connections).filter(
    (connection) => connection.node === member.name && isClosedByDrain(connection),
  );
  if (left.length > 0) return `${left.length} connection${left.length === 1 ? '' : 's'} to close`;
  const led = queues.filter(
    ({ type, node, members = [] }) => type === 'quorum' && node === member.name && members.length > 1,
  );
  return led.length === 0
    ? true
    : `${led.length} quorum queue${led.length === 1 ? ' is' : 's are'} still led by this node`;
}
