import { commandToType } from '../../advice.js';
import type { Engine } from '../engine.js';
import type { NodeContext } from '../node-context.js';
import type { Step } from '../step.js';
import { changeReplicas } from './change-replicas.js';
import type { JoinFacts } from './join-steps.js';
import { mirrorsThere } from './mirrors-there.js';
import { ReplicaLag } from './replica-lag.js';
import { allCopies, type Copies, copiesOn, isReplicated } from './replicas.js';

/** Selects the quorum queues and streams that need a replica on a node. */
export type Wanted = (of: Copies) => boolean;

/** The extra steps that give a joining node its replicas. */
export const growSteps = (wanted: (engine: Engine) => Wanted): readonly Step<JoinFacts>[] => [
  { state: 'grow', isDone: () => false, perform: (context) => growAll(context, wanted(context.engine)) },
  { state: 'await-sync', isDone: () => false, perform: awaitSync },
];

/** Selects the queues with a replica on the node. */
export const thoseOn =
  (node: string): Wanted =>
  ({ members }) =>
    members.includes(node);

/** Adds replicas to the node until none is missing: a queue may be declared at any time. */
export async function growAll(context: NodeContext, wanted: Wanted): Promise<void> {
  const { engine } = context;
  let said = '';
  await engine.lock.check();
  const ask = async (): Promise<true | string> => {
    const left = await lackingOf(context, wanted);
    if (left.length === 0) return true;
    said = (await changeReplicas(context, 'add', left))[0]?.said ?? said;
    return `${left.length} replica${left.length === 1 ? '' : 's'} to add${said === '' ? '' : `: ${said}`}`;
  };
  // Queue members reported over HTTP are up to 5 s old.
  await context.wait(ask, { every: 3000, times: 2 });
}

/** Returns the wanted queues that lack a replica on the node, according to a peer. Throws API errors. */
export async function lackingOf({ member, engine }: NodeContext, wanted: Wanted): Promise<readonly Copies[]> {
  const copies = await engine.fromPeers(member, allCopies);
  return copies.filter((of) => isReplicated(of) && wanted(of) && !of.members.includes(member.name));
}

/** Waits until all replicas on the node are up and have reached the position that their leaders had at the first check. */
export async function awaitSync(context: NodeContext): Promise<void> {
  const { member, engine } = context;
  const lag = new ReplicaLag(member);
  const ask = async (): Promise<true | string> => {
    const copies = (await engine.fromPeers(member, (peer) => copiesOn(member.name, peer))).filter(isReplicated);
    const out = copies.filter(({ online }) => !online.includes(member.name));
    if (out.length > 0) return `the replica of ${out[0]?.name} is not online yet`;
    const behind = await engine.fromPeers(member, (peer) => lag.of(copies, peer));
    if (behind !== undefined) return behind;
    const { filling, left } = await engine.fromPeers(member, (peer) => mirrorsThere(member.name, peer));
    if (filling.length > 0) return `mirrors of ${filling.join(', ')} are synchronising`;
    if (left.length > 0) unsynchronised = left;
    return true;
  };
  let unsynchronised: readonly string[] = [];
  await context.wait(ask, { every: 2000, times: 2 });
  if (unsynchronised.length === 0) return;
  context.warn(
    `these mirrors on the node need manual synchronisation: ${unsynchronised.join(', ')}. For each: ${commandToType('sync_queue', ['NAME'])}`,
  );
}
