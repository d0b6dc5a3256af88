import { listFeatureFlags } from '../../api/feature-flags.js';
import { runningVersion } from '../../checks/node-queries.js';
import { isDrained } from '../../checks/views.js';
import { compareVersions } from '../../cluster/capabilities.js';
import { TimedOut, Unavailable } from '../../errors.js';
import type { NodeContext } from '../node-context.js';
import { hasReachedPhase } from '../node-facts.js';
import { Paused } from '../paused.js';
import type { Step } from '../step.js';
import { checkQuorumSafe } from './await-quorum.js';
import { checkPeersHealthy } from './others-are-well.js';

/**
 * Puts the node into maintenance mode: clients and leaders move to other nodes. The state that its peers see decides
 * success, because the exit code may be 69 after a complete drain (facts §1.9).
 */
export const drain: Step = {
  state: 'drain',
  applies: canDrain,
  isDone: (facts) => hasReachedPhase(facts, 'drained'),
  perform: async (context) => {
    for (const attempt of [1, 2]) {
      // Check again, because moving leaders takes time. Not on the retry: a half-drained node no longer answers.
      if (attempt === 1) await context.wait(() => checkQuorumSafe(context));
      await context.engine.lock.check();
      const others = await checkPeersHealthy(context);
      if (others !== true) throw new Paused('drain', `not drained, because ${others}`, { node: context.member.name });
      const toolError = await runMaintenanceCommand(context, 'drain');
      if (await becomesDrained(context, attempt === 1 ? 5 : 30)) return;
      context.warn(
        `rabbitmq-upgrade drain ended, but the node is not drained${toolError === '' ? '' : `: ${toolError}`}`,
      );
    }
    throw new Paused('drain', `${context.member.name} could not be drained`, { node: context.member.name });
  },
};

/** Takes a drained node back into service. */
export async function revive(context: NodeContext): Promise<void> {
  const toolError = await runMaintenanceCommand(context, 'revive');
  await context.wait(
    async () => {
      const drained = await isDrained(context.member, context.peers);
      return drained ? `not revived yet${toolError === '' ? '' : `: ${toolError}`}` : true;
    },
    { timeout: 60 },
  );
}

/**
 * Maintenance mode needs 3.8.8, and a feature flag before 3.11. It also needs peers to take over clients and leaders
 * and to confirm the drain.
 */
export async function canDrain({ member, peers }: NodeContext): Promise<boolean> {
  if (peers.length === 0) return false;
  const version = await runningVersion(member).catch(() => '');
  if (version !== '' && compareVersions(version, '3.8.8') < 0) return false;
  if (version === '' || compareVersions(version, '3.11.0') >= 0) return true;
  const flags = await listFeatureFlags(member.node.api);
  return flags.some(({ name, state }) => name === 'maintenance_mode_status' && state === 'enabled');
}

/**
 * Runs the node tool and returns its error message, or '' on success. A lost connection or a timeout does not prove
 * failure either, so neither throws.
 */
export async function runMaintenanceCommand(context: NodeContext, command: 'drain' | 'revive'): Promise<string> {
  const { member, timeout, engine } = context;
  const options = { deadline: timeout * 1000, signal: engine.signal };
  try {
    const run = () => member.node.tool('rabbitmq-upgrade', [command], options);
    const { code, stderr } = await engine.stopwatch.waiting(run);
    return code === 0 ? '' : (stderr.trim().split('\n').at(-1) ?? `code ${code}`);
  } catch (error) {
    if (error instanceof Unavailable || error instanceof TimedOut) return error.message;
    throw error;
  }
}

export async function becomesDrained(context: NodeContext, seconds: number): Promise<boolean> {
  const { member, peers } = context;
  try {
    await context.wait(async () => (await isDrained(member, peers)) || 'the node is being drained', {
      timeout: Math.min(seconds, context.timeout),
    });
    return true;
  } catch (error) {
    if (error instanceof TimedOut) return false;
    throw error;
  }
}
