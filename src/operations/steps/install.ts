import { CheckFailed } from '../../errors.js';
import { runJob } from '../job.js';
import { inspectNode } from '../node-facts.js';
import type { Step } from '../step.js';
import { checkBrokerDown } from './stop.js';

/** Installs exactly the staged packages while the broker is down. Journals the previous packages for a rollback. */
export const install: Step = {
  state: 'install',
  applies: ({ engine }) => engine.plan.options.kind === 'upgrade',
  // Can be true before the broker stops, if the package was installed without a restart.
  isDone: (facts) => facts.onTarget,
  perform: async (context) => {
    const { member, plan, engine } = context;
    const candidate = plan.candidate ?? '';
    const { jobs } = await inspectNode(context);
    const before = await member.packages.installed();
    // An earlier attempt may have finished since the turn began, or between the two queries.
    if (before.version === candidate && (await inspectNode(context)).onTarget) return;
    engine.emit({
      event: 'packages',
      node: member.name,
      when: 'before',
      packages: before.packages,
      changes: plan.changes,
    });
    // A machine that was rebooted meanwhile has started the broker again.
    await runJob(
      context,
      'install',
      member.packages.installArgv(candidate),
      checkBrokerDown,
      jobs.install.state === 'running',
    );
    const after = await member.packages.installed();
    engine.emit({ event: 'packages', node: member.name, when: 'after', packages: after.packages });
    if (after.version === candidate) return;
    throw new CheckFailed(
      `the package manager reported success, but ${member.name} has ${after.version}, not ${candidate}`,
      { node: member.name },
    );
  },
};
