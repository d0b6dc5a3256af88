import { isDrained } from '../../checks/facts/views.ts';
import type { NodeState } from '../../cluster/stored-runs/state-name.ts';
import { CliError } from '../../errors.ts';
import { type NodeContext, nodeConditions, type Turn } from '../engine/node-turn.ts';
import { revive } from '../steps/drain.ts';
import { type LeaveFacts, leaveSteps, readLeaveFacts } from './leave-steps.ts';

const drainedIn: readonly NodeState[] = ['grow', 'gate', 'drain', 'verify-drain', 'shrink', 'stop-app'];

/** The turn of a member that leaves. */
export const leaveTurn: Turn<LeaveFacts> = {
  steps: leaveSteps,
  look: readLeaveFacts,
  isBegun: ({ isMember, drained }) => !isMember || drained,
  touchesIn: 'shrink',
  drainedIn,
  stopped: async ({ context, facts }) =>
    facts?.runs !== false && drainedIn.includes(context.state)
      ? reviveIfDrained(context)
      : nodeConditions[context.state],
};

/** A paused run watches nothing, so it leaves no node drained. */
async function reviveIfDrained(context: NodeContext): Promise<string> {
  const { member, peers, state } = context;
  try {
    if (!(await isDrained(member, peers)))
      return state === 'gate' || state === 'grow'
        ? nodeConditions[state]
        : `the node is still a member${state === 'stop-app' ? ', and may be stopped' : ''}; ${replicas}`;
    await revive(context);
    return `the node was drained and is back in service; ${replicas}`;
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    context.warn(`${member.name} may still be drained, and could not be revived: ${error.message}`);
    return nodeConditions.shrink;
  }
}

const replicas = 'some replicas may have been removed from it';
