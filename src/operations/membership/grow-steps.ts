import { commandToType } from '../../advice.js';
import type { Engine } from '../engine.js';
import type { NodeContext } from '../node-context.js';
import type { Step } from '../step.js';
import { changeReplicas } from './change-replicas.js';
import type { JoinFacts } from './join-steps.js';
import { mirrorsThere } from './mirrors-there.js';
import { ReplicaLag } from './replica-lag.js';
import { allCopies, type Copies, copiesOn, isReplicated } from './replicas.js';

/** Of which quorum queues and streams a node is to have a replica. */
export type Wanted = (of: Copies) => boolean;

/** What a node that joins has to do beside joining, to have replicas of its own. */
export const growSteps = (wanted: (engine: Engine) => Wanted): readonly Step<JoinFacts>[] => [
  { state: 'grow', isDone: () => false, perform: (context) => growAll(context, wanted(context.engine)) },
  { state: 'await-sync', isDone: () => false, perform: awaitSync },
];

/** All that a node has a replica of. */
export const thoseOn =
  (node: string): Wanted =>
  ({ members }) =>
    members.includes(node);

/** Gives the node a replica of all that it is to have one of; a queue may be declared at any moment. */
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
  // What HTTP tells of members is up to 5 s old.
  await context.wait(ask, { every: 3000, times: 2 });
}

/** What the node has no replica of and is to have one, as another member tells. Throws what the API throws. */
export async function lackingOf({ member, engine }: NodeContext, wanted: Wanted): Promise<readonly Copies[]> {
  const copies = await engine.fromPeers(member, allCopies);
  return copies.filter((of) => isReplicated(of) && wanted(of) && !of.members.includes(member.name));
}

/** All replicas there are up, and have what their leaders had when it began to look. */
export async function awaitSync(context: NodeContext): Promise<void> {
  const { member, engine } = context;
  const lag = new ReplicaLag(member);
  const ask = async (): Promise<true | string> => {
    const copies = (await engine.fromPeers(member, (peer) => copiesOn(member.name, peer))).filter(isReplicated);
    const out = copies.filter(({ online }) => !online.includes(member.name));
    if (out.length > 0) return `the replica of ${out[0]?.name} is not up there yet`;
    const behind = await engine.fromPeers(member, (peer) => lag.of(copies, peer));
    if (behind !== undefined) return behind;
    const { filling, left } = await engine.fromPeers(member, (peer) => mirrorsThere(member.name, peer));
    if (filling.length > 0) return `mirrors of ${filling.join(', ')} are being filled`;
    if (left.length > 0) unsynchronised = left;
    return true;
  };
  let unsynchronised: readonly string[] = [];
  await context.wait(ask, { every: 2000, times: 2 });
  if (unsynchronised.length === 0) return;
  context.warn(
    `mirrors there are not synchronised, and will not be by themselves: ${unsynchronised.join(', ')}. For each: ${commandToType('sync_queue', ['NAME'])}`,
  );
}
