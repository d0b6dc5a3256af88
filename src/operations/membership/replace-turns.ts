import { viewFrom } from '../../checks/views.js';
import type { Engine } from '../engine.js';
import type { NodeContext } from '../node-context.js';
import type { Turn } from '../node-turn.js';
import { Paused } from '../paused.js';
import { replacedNode } from '../run-options.js';
import type { Step } from '../step.js';
import { stateTruths } from '../tables/state-truths.js';
import { awaitSync, growAll, growSteps, lackingOf, thoseOn } from './grow-steps.js';
import { newcomerContext } from './join-retreat.js';
import { type JoinFacts, joinSteps, lookAtNewcomer } from './join-steps.js';
import { type LeaveFacts, leaveSteps, lookAtLeaver } from './leave-steps.js';

/** The new node joins and gets replicas of the leaving node's queues. */
export const joinTurnOf = (): Turn<JoinFacts> => ({
  steps: [...joinSteps, ...growSteps(({ plan }) => thoseOn(replacedNode(plan.options) ?? ''))],
  look: lookAtNewcomer,
  isBegun: ({ listed }) => listed,
  touchesIn: 'reset',
  stopped: async ({ context }) => stateTruths[context.state],
});

/** The old node leaves after a second check that the new node is running and has all its replicas. */
export const leaveTurnOf = (): Turn<LeaveFacts> => ({
  steps: [standIn, ...leaveSteps],
  look: lookAtLeaver,
  isBegun: ({ listed, drained }) => !listed || drained,
  touchesIn: 'shrink',
  stopped: async ({ context }) => stateTruths[context.state],
});

/** Checks again: a queue may have been declared meanwhile, or the new node may be gone. */
const standIn: Step<LeaveFacts> = {
  state: 'grow',
  isDone: ({ listed }) => !listed,
  perform: async (context) => {
    const { engine, member } = context;
    const fresh = engine.plan.nodes.find(({ name }) => name !== member.name);
    if (fresh === undefined) return;
    await context.wait(() => newOneRuns(engine, context, fresh.name));
    const newOne = newcomerContext(engine, fresh, 'grow');
    const wanted = thoseOn(member.name);
    if ((await lackingOf(newOne, wanted)).length === 0) return;
    await growAll(newOne, wanted);
    await awaitSync(newOne);
  },
};

async function newOneRuns(engine: Engine, { member }: NodeContext, fresh: string): Promise<true | string> {
  const views = await engine.fromPeers(member, viewFrom);
  const seen = views.find(({ name }) => name === fresh);
  if (seen === undefined) throw new Paused('grow', `${fresh} is no longer a member`, { node: fresh });
  return seen.running || `its replacement ${fresh} is down`;
}
