import { CheckFailed } from '../../errors.ts';
import { withErlangText } from '../../machines/packages/erlang-packages.ts';
import { hasTarget } from '../../machines/packages/package-manager.ts';
import { runJob } from '../../runs/engine/job.ts';
import { inspectNode } from '../../runs/engine/node-facts.ts';
import type { Step } from '../../runs/engine/node-turn.ts';
import { packagesText } from '../../runs/progress/words.ts';
import { checkBrokerDown } from '../../runs/rolling/stop-and-start.ts';

/** Installs exactly the staged packages while the broker is down. Journals the previous packages for a rollback. */
export const install: Step = {
  state: 'install',
  // Can be true before the broker stops, if the package was installed without a restart.
  isDone: (facts) => facts.onTarget,
  perform: async (context) => {
    const { member, plan, engine } = context;
    const candidate = plan.candidate ?? '';
    const { jobs } = await inspectNode(context);
    const before = await member.packages.installed();
    // An earlier attempt may have finished since the turn began, or between the two queries.
    if (hasTarget(before, plan) && (await inspectNode(context)).onTarget) return;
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
      member.packages.installArgv(candidate, plan.erlang),
      checkBrokerDown,
      jobs.install.state === 'running',
    );
    const after = await member.packages.installed();
    engine.emit({ event: 'packages', node: member.name, when: 'after', packages: after.packages });
    if (hasTarget(after, plan)) return;
    const [found, wanted] =
      after.version === candidate
        ? [packagesText(after.packages), withErlangText(candidate, plan.erlang)]
        : [after.version, candidate];
    throw new CheckFailed(`the package manager reported success, but ${member.name} has ${found}, not ${wanted}`, {
      node: member.name,
    });
  },
};
