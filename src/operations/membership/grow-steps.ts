import { commandToType } from '../../advice.js';
import type { Engine } from '../engine.js';
import type { NodeContext } from '../node-context.js';
import type { Step } from '../step.js';
import { changeReplicas } from './change-replicas.js';
import type { JoinFacts } from './join-steps.js';
import { listUnsyncedMirrors } from './mirrors-there.js';
import { ReplicaLag } from './replica-lag.js';
import { isReplicated, listAllCopies, listCopiesOn, type QueueCopies } from './replicas.js';

/** Selects the quorum queues and streams that need a replica on a node. */
export type ReplicaFilter = (queue: QueueCopies) => boolean;

/** The extra steps that give a joining node its replicas. */
export const growSteps = (wanted: (engine: Engine) => ReplicaFilter): readonly Step<JoinFacts>[] => [
  { state: 'grow', isDone: () => false, perform: (context) => addReplicas(context, wanted(context.engine)) },
  { state: 'await-sync', isDone: () => false, perform: awaitSync },
];

/** Selects the queues with a replica on the node. */
export const hasReplicaOn =
  (node: string): ReplicaFilter =>
  ({ members }) =>
    members.includes(node);

/** Adds replicas to the node until none is missing: a queue may be declared at any time. */
export async function addReplicas(context: NodeContext, wanted: ReplicaFilter): Promise<void> {
  const { engine } = context;
  let lastError = '';
  await engine.lock.check();
  const poll = async (): Promise<true | string> => {
    const missing = await findMissingReplicas(context, wanted);
    if (missing.length === 0) return true;
    lastError = (await changeReplicas(context, 'add', missing))[0]?.message ?? lastError;
    return `${missing.length} replica${missing.length === 1 ? '' : 's'} to add${lastError === '' ? '' : `: ${lastError}`}`;
  };
  // Queue members reported over HTTP are up to 5 s old.
  await context.wait(poll, { every: 3000, times: 2 });
}

/** Returns the wanted queues that lack a replica on the node, according to a peer. Throws API errors. */
export async function findMissingReplicas(
  { member, engine }: NodeContext,
  wanted: ReplicaFilter,
): Promise<readonly QueueCopies[]> {
  const copies = await engine.fromPeers(member, listAllCopies);
  return copies.filter((queue) => isReplicated(queue) && wanted(queue) && !queue.members.includes(member.name));
}

/** Waits until all replicas on the node are up and have reached the position that their leaders had at the first check. */
export async function awaitSync(context: NodeContext): Promise<void> {
  const { member, engine } = context;
  const lag = new ReplicaLag(member);
  const poll = async (): Promise<true | string> => {
    const copies = (await engine.fromPeers(member, (peer) => listCopiesOn(member.name, peer))).filter(isReplicated);
    const offline = copies.filter(({ online }) => !online.includes(member.name));
    if (offline.length > 0) return `the replica of ${offline[0]?.name} is not online yet`;
    const behind = await engine.fromPeers(member, (peer) => lag.describe(copies, peer));
    if (behind !== undefined) return behind;
    const { syncing: filling, manual: left } = await engine.fromPeers(member, (peer) =>
      listUnsyncedMirrors(member.name, peer),
    );
    if (filling.length > 0) return `mirrors of ${filling.join(', ')} are synchronising`;
    if (left.length > 0) unsynchronised = left;
    return true;
  };
  let unsynchronised: readonly string[] = [];
  await context.wait(poll, { every: 2000, times: 2 });
  if (unsynchronised.length === 0) return;
  context.warn(
    `these mirrors on the node need manual synchronisation: ${unsynchronised.join(', ')}. For each: ${commandToType('sync_queue', ['NAME'])}`,
  );
}
