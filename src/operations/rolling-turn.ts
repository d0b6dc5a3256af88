import { CheckFailed, CliError } from '../errors.js';
import { stageAgain } from './before-nodes.js';
import { hasReachedPhase, inspectNode, type NodeFacts } from './node-facts.js';
import type { Turn, TurnFailure } from './node-turn.js';
import { awaitMirrors } from './steps/await-mirrors.js';
import { awaitQuorum } from './steps/await-quorum.js';
import { awaitCatchup, awaitRejoin } from './steps/await-rejoin.js';
import { backup } from './steps/backup.js';
import { CameBackEmpty } from './steps/came-back-empty.js';
import { drain, revive } from './steps/drain.js';
import { gate } from './steps/gate.js';
import { hookAfter, hookBefore } from './steps/hook.js';
import { install } from './steps/install.js';
import { moveLeaders } from './steps/move-leaders.js';
import { soak } from './steps/soak.js';
import { awaitBoot, start } from './steps/start.js';
import { proveDown, stop } from './steps/stop.js';
import { verifyDrain } from './steps/verify-drain.js';
import { nodeConditions } from './tables/state-truths.js';

/** The steps for each node of an upgrade or a restart. */
export const rollingTurn: Turn<NodeFacts> = {
  steps: [
    ...[gate, hookBefore, awaitQuorum, awaitMirrors, moveLeaders, drain, verifyDrain, stop, proveDown, backup, install],
    ...[start, awaitBoot, awaitRejoin, awaitCatchup, hookAfter, soak],
  ],
  look: inspectNode,
  isBegun: ({ phase }) => phase !== 'untouched',
  touchesIn: 'drain',
  prepare: async (facts, contextIn) => {
    // The node rebooted while it was being drained, or was drained again since.
    if (facts.phase === 'replaced' && facts.drained) await revive(contextIn('await-boot'));
    const isHalfWay = facts.phase !== 'untouched' && !facts.onTarget && facts.jobs.install.state !== 'running';
    if (isHalfWay) await stageAgain(contextIn('install'));
  },
  stopped: async (stop) => {
    const { error, facts, context } = stop;
    const { state } = context;
    const running = facts === undefined || !hasReachedPhase(facts, 'stopping');
    const drained = running && (facts?.phase === 'drained' || ['drain', 'verify-drain', 'stop'].includes(state));
    if (drained) return reviveIfItRuns(stop);
    // After a failed start the service was stopped, or systemd would retry forever.
    const failedStart = (state === 'start' && error instanceof CheckFailed) || error instanceof CameBackEmpty;
    return failedStart ? 'the node is stopped, with the package that was installed' : nodeConditions[state];
  },
};

/** Revives a drained node that still runs, so that a paused run does not keep it out of service. */
async function reviveIfItRuns({ context, mark }: TurnFailure<NodeFacts>): Promise<string> {
  const { member } = context;
  try {
    const now = await inspectNode(context);
    if (now.phase === 'drained') await revive(context);
    else if (now.phase !== 'untouched') return nodeConditions[context.state];
    mark('to-do');
    return now.phase === 'drained' ? 'the node was drained and is back in service' : 'the node is in service';
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    context.warn(`${member.name} may still be drained, and could not be revived: ${error.message}`);
    return nodeConditions['verify-drain'];
  }
}
