import { unfinishedRun } from './find-run.js';
import type { Plan } from './plan.js';
import type { Verdict } from './preflight/verdict.js';

/**
 * Warns if the local journal has an unfinished upgrade whose lock is gone but whose package holds remain. Other kinds
 * of run leave nothing on a node that the checks would miss.
 */
export function leftoverHoldWarnings(stateDirectory: string, plan: Plan): readonly Verdict[] {
  const { cluster, members, options, nodes } = plan;
  if (options.kind !== 'upgrade') return [];
  const before = unfinishedRun(stateDirectory, 'upgrade', { cluster, members });
  if (before === undefined || before.plan.options.hold) return [];
  const wasFree = new Set(before.plan.nodes.filter(({ held }) => !held).map(({ name }) => name));
  const names = nodes.filter(({ name, held }) => held && wasFree.has(name)).map(({ name }) => name);
  if (names.length === 0) return [];
  const message = `run ${before.run} never finished and left rabbitmq-server held on ${names.join(', ')}. This run leaves it held, too. To release the hold, run there: apt-mark unhold rabbitmq-server, or dnf versionlock delete rabbitmq-server`;
  return [{ check: 'lock', level: 'warning', message }];
}
