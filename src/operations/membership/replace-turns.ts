import { viewFrom } from '../../checks/views.js';
import type { Engine } from '../engine.js';
import type { NodeContext } from '../node-context.js';
import type { Turn } from '../node-turn.js';
import { Paused } from '../paused.js';
import { replacedNode } from '../run-options.js';
import type { Step } from '../step.js';
import { nodeConditions } from '../tables/state-truths.js';
import { addReplicas, awaitSync, findMissingReplicas, growSteps, hasReplicaOn } from './grow-steps.js';
import { joiningNodeContext } from './join-retreat.js';
import { type JoinFacts, joinSteps, readJoinFacts } from './join-steps.js';
import { type LeaveFacts, leaveSteps, readLeaveFacts } from './leave-steps.js';

/** The new node joins and gets replicas of the leaving node's queues. */
export const newNodeTurn = (): Turn<JoinFacts> => ({
  steps: [...joinSteps, ...growSteps(({ plan }) => hasReplicaOn(replacedNode(plan.options) ?? ''))],
  look: readJoinFacts,
  isBegun: ({ isMember: listed }) => listed,
  touchesIn: 'reset',
  stopped: async ({ context }) => nodeConditions[context.state],
});

/** The old node leaves after a second check that the new node is running and has all its replicas. */
export const oldNodeTurn = (): Turn<LeaveFacts> => ({
  steps: [recheckReplacement, ...leaveSteps],
  look: readLeaveFacts,
  isBegun: ({ isMember: listed, drained }) => !listed || drained,
  touchesIn: 'shrink',
  stopped: async ({ context }) => nodeConditions[context.state],
});

/** Checks again: a queue may have been declared meanwhile, or the new node may be gone. */
const recheckReplacement: Step<LeaveFacts> = {
  state: 'grow',
  isDone: ({ isMember: listed }) => !listed,
  perform: async (context) => {
    const { engine, member } = context;
    const newNode = engine.plan.nodes.find(({ name }) => name !== member.name);
    if (newNode === undefined) return;
    await context.wait(() => checkNewNodeRunning(engine, context, newNode.name));
    const newNodeContext = joiningNodeContext(engine, newNode, 'grow');
    const wanted = hasReplicaOn(member.name);
    if ((await findMissingReplicas(newNodeContext, wanted)).length === 0) return;
    await addReplicas(newNodeContext, wanted);
    await awaitSync(newNodeContext);
  },
};

async function checkNewNodeRunning(engine: Engine, { member }: NodeContext, newNode: string): Promise<true | string> {
  const views = await engine.fromPeers(member, viewFrom);
  const seen = views.find(({ name }) => name === newNode);
  if (seen === undefined) throw new Paused('grow', `${newNode} is no longer a member`, { node: newNode });
  return seen.running || `its replacement ${newNode} is down`;
}
