import { commandToType } from '../../advice.js';
import { raisedAlarms } from '../../checks/alarms.js';
import { compareVersions } from '../../cluster/capabilities.js';
import { CheckFailed } from '../../errors.js';
import { rabbitVersion } from '../../ssh/packages/package-version.js';
import type { NodeContext } from '../node-context.js';
import { hasReachedPhase } from '../node-facts.js';
import type { Step } from '../step.js';
import { checkPeersHealthy } from './others-are-well.js';

/** Checks before a node is changed: this run holds the lock, all other members are healthy, and there is no alarm. */
export const gate: Step = {
  state: 'gate',
  // Bringing back a node that is down can only help.
  isDone: (facts) => hasReachedPhase(facts, 'stopping'),
  perform: async (context) => {
    await context.engine.lock.check();
    await assertNoDowngrade(context);
    await context.wait(() => checkPeersAndAlarms(context));
  },
};

/** The node may have been upgraded further during a long pause of this run. */
async function assertNoDowngrade({ member, plan, engine }: NodeContext): Promise<void> {
  if (engine.plan.options.kind !== 'upgrade' || plan.candidate === undefined) return;
  const { rabbitmq, version } = await member.packages.installed();
  if (compareVersions(rabbitmq, rabbitVersion(plan.candidate)) <= 0) return;
  throw new CheckFailed(`${member.name} has ${version}, and this run would install ${plan.candidate}: a downgrade`, {
    node: member.name,
    hint: `The cluster is already past the target of this run. Abort the run: ${commandToType('rolling-upgrade', ['abort'])}`,
  });
}

async function checkPeersAndAlarms(context: NodeContext): Promise<true | string> {
  const [others, alarms] = await Promise.all([
    checkPeersHealthy(context),
    context.engine.fromPeers(context.member, raisedAlarms),
  ]);
  if (others !== true) return others;
  return alarms.length === 0 ? true : alarms.join(', ');
}
