import { raisedAlarms } from '../../checks/alarms.js';
import { viewFrom } from '../../checks/views.js';
import { CheckFailed, CliError, TimedOut } from '../../errors.js';
import type { NodeContext } from '../node-context.js';
import type { Step } from '../step.js';
import { checkPeersHealthy } from './others-are-well.js';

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
