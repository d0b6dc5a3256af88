import { commandToType } from '../../advice.js';
import { raisedAlarms } from '../../checks/resources.js';
import { viewFrom } from '../../checks/views.js';
import { compareVersions } from '../../cluster/capabilities.js';
import { isUpgrade } from '../../cluster/runs/run-kind.js';
import { CheckFailed, CliError, TimedOut } from '../../errors.js';
import { rabbitVersion } from '../../ssh/packages/package-manager.js';
import { hasReachedPhase } from '../engine/node-facts.js';
import { checkPeersHealthy, type NodeContext, type Step } from '../engine/node-turn.js';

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
export async function assertNoDowngrade({ member, plan, engine }: NodeContext): Promise<void> {
  if (!isUpgrade(engine.plan.options.kind) || plan.candidate === undefined) return;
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

/** Lets the node work for a while before the next turn, and checks that the cluster stays healthy. */
export const soak: Step = {
  state: 'soak',
  applies: ({ engine }) => engine.plan.options.soak > 0,
  isDone: () => false,
  perform: async (context) => {
    const { engine } = context;
    const uptimes = new Map<string, number>();
    const end = engine.clock.now() + engine.plan.options.soak * 1000;
    await engine.stopwatch.waiting(async () => {
      for (let left = engine.plan.options.soak; left > 0; left = Math.ceil((end - engine.clock.now()) / 1000)) {
        engine.emit({ event: 'waiting', node: context.member.name, state: 'soak', reason: `${left} s to go` });
        await engine.clock.sleep(Math.min(5, left) * 1000, engine.signal);
        await assertHealthy(context);
        await assertNoRestart(context, uptimes);
      }
    });
  },
};

/** Seconds that a problem must last. One failed request or a brief alarm must not stop an unattended run. */
const toleranceSeconds = 60;

async function assertHealthy(context: NodeContext): Promise<void> {
  const { engine, member } = context;
  const node = member.name;
  let problem = '';
  const ask = async () => {
    const [alarms, others] = await Promise.all([raisedAlarms(member), checkPeersHealthy(context)]);
    return others === true ? alarms.length === 0 || alarms.join(', ') : others;
  };
  const report = (reason: string) => {
    problem = reason;
    engine.emit({ event: 'waiting', node, state: 'soak', reason });
  };
  try {
    await context.wait(ask, { timeout: toleranceSeconds, report });
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
    throw new CheckFailed(
      `the cluster was healthy at first, but a problem has lasted ${toleranceSeconds} s: ${problem}`,
      {
        node,
        cause: error,
      },
    );
  }
  if (problem !== '') context.warn(`temporary problem: ${problem}`);
}

/** Detects a crash loop, in which a broker may be back within a minute. `uptimes` holds each node's last reported uptime. */
async function assertNoRestart({ member }: NodeContext, uptimes: Map<string, number>): Promise<void> {
  const views = await viewFrom(member).catch((error: unknown) => {
    // The node answered a moment ago. The next poll shows whether the failure lasts.
    if (error instanceof CliError) return [];
    throw error;
  });
  for (const { name, uptime } of views) {
    if (uptime === undefined) continue;
    if (uptime < (uptimes.get(name) ?? 0)) {
      throw new CheckFailed(`the cluster was healthy at first, but ${name} has restarted since`, { node: member.name });
    }
    uptimes.set(name, uptime);
  }
}
