import type { Verdict } from '../../checks/preflight/verdict.ts';
import { packageSystems } from '../../machines/packages/package-systems.ts';
import { unfinishedRun } from '../../runs/records/journal.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { commandOnMachine } from '../../text/advice.ts';

/**
 * Warns if the local journal has an unfinished upgrade whose lock is gone but whose package holds remain. A restart
 * releases the holds of earlier restarts itself.
 */
export function leftoverHoldWarnings(stateDirectory: string, plan: Plan): readonly Verdict[] {
  const { cluster, members, nodes } = plan;
  const before =
    unfinishedRun(stateDirectory, { kind: 'upgrade', supersededBy: 'upgrade-all-at-once' }, { cluster, members }) ??
    unfinishedRun(stateDirectory, { kind: 'upgrade-all-at-once', supersededBy: 'upgrade' }, { cluster, members });
  if (before === undefined || before.plan.options.hold) return [];
  const wasFree = new Set(before.plan.nodes.filter(({ held }) => !held).map(({ name }) => name));
  const names = nodes.filter(({ name, held }) => held && wasFree.has(name)).map(({ name }) => name);
  if (names.length === 0) return [];
  const releases = Object.entries(packageSystems).map(([name, { unholdArgv }], index) =>
    commandOnMachine(index === 0 ? 'each of these machines' : `machines with ${name}`, unholdArgv),
  );
  const problem = `run ${before.run} never finished and left rabbitmq-server held on ${names.join(', ')}. This run leaves it held, too`;
  const advice = `Release the hold ${releases.reduce((all, one) => `${all}, or ${one}`)}`;
  return [{ check: 'lock', level: 'warning', problem, separator: '. ', advice }];
}
