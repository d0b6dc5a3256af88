import { isDrained } from '../../checks/views.js';
import { CliError } from '../../errors.js';
import type { NodeContext } from '../engine/node-context.js';
import type { Step, Turn, TurnFailure } from '../engine/node-turn.js';
import { nodeConditions } from '../engine/node-turn.js';
import { awaitMirrors, awaitQuorum } from '../steps/await-replicas.js';
import { drain, moveLeaders, verifyDrain } from '../steps/drain.js';
import { checkPeersHealthy } from '../steps/peer-health.js';

interface DrainFacts {
  readonly drained: boolean;
}

/**
 * Before draining, checks that the lock is still held and the other nodes are healthy. Alarms do not block: draining
 * may be the remedy.
 */
const gate: Step<DrainFacts> = {
  state: 'gate',
  isDone: ({ drained }) => drained,
  perform: async (context) => {
    await context.engine.lock.check();
    await context.wait(() => checkPeersHealthy(context));
  },
};

const untilDrained = (step: Step): Step<DrainFacts> => ({ ...step, isDone: ({ drained }) => drained });

/** The turn that drains a node and leaves it drained. */
export const drainTurn: Turn<DrainFacts> = {
  steps: [
    gate,
    ...[awaitQuorum, awaitMirrors, moveLeaders, drain].map(untilDrained),
    { ...verifyDrain, isDone: () => false },
  ],
  look: async ({ member, peers }: NodeContext) => ({ drained: await isDrained(member, peers) }),
  isBegun: ({ drained }) => drained,
  touchesIn: 'drain',
  stopped: describeDrainState,
};

/** Describes the node's state without reviving it: the operator wants it drained rather than in service. */
async function describeDrainState({ context, mark }: TurnFailure<DrainFacts>): Promise<string> {
  const { state, member, peers } = context;
  if (state !== 'drain' && state !== 'verify-drain') return nodeConditions[state];
  try {
    if (await isDrained(member, peers)) return nodeConditions['verify-drain'];
    mark('to-do');
    return 'the node is in service and not drained';
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return nodeConditions[state];
  }
}
