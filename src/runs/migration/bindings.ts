// Reads, records and adds the bindings of a migration's queues.

import { allGiven } from '../../api/given.ts';
import { type Binding, hasVoidValue, listBindings } from '../../api/topology.ts';
import { joinNames } from '../../checks/finding.ts';
import { CheckFailed } from '../../errors.ts';
import { bindingText, readRoutes, voidAdvice, voidBindings, voidProblem } from '../../queues/rules/routes.ts';
import { lacking } from '../vhosts/bindings.ts';
import type { MigrationRun } from './migration-run.ts';
import { isTemporary, temporaryName } from './plan/record.ts';
import { isLeased } from './plan/targets.ts';
import type { PlannedQueue } from './plan/vhost-plan.ts';

/** Records the current bindings of the queues that are about to be deleted, and returns them. Throws CheckFailed for a void value. */
export async function saveBindings(run: MigrationRun, queues: readonly PlannedQueue[]): Promise<readonly Binding[]> {
  const names = new Set(queues.map(({ name }) => name));
  const isOwn = ({ destination = '', destination_type }: Binding) =>
    destination_type === 'queue' && names.has(destination);
  const all = await explicitBindings(run, run.record.vhost);
  const current = all.filter(isOwn);
  if (current.some((binding) => hasVoidValue(binding.arguments))) {
    const lost = voidBindings(await readRoutes(run.api, run.record.vhost))
      .filter(isOwn)
      .map(bindingText);
    if (lost.length > 0)
      throw new CheckFailed(`${voidProblem}: ${joinNames(lost)}`, { hint: `Abort this run. ${voidAdvice}` });
  }
  // Since its bindings were saved, a queue may have passed them to its relay, or have expired with its clients out.
  const inUse = new Set(all.map(({ destination }) => destination));
  const mayLack = (queue: PlannedQueue) =>
    inUse.has(temporaryName(queue.name, 'relay')) || (isLeased(queue) && run.record.access !== undefined);
  const incomplete = new Set<unknown>(queues.filter(mayLack).map(({ name }) => name));
  const saved = run.record.bindings ?? [];
  const own = [
    ...current,
    ...lacking(
      current,
      saved.filter((binding) => isOwn(binding) && incomplete.has(binding.destination)),
    ),
  ];
  await run.save({ bindings: [...saved.filter((binding) => !isOwn(binding)), ...own] });
  return own;
}

/** Lists the bindings without those of the default exchange and of temporary exchanges. */
export async function explicitBindings({ api, lists }: MigrationRun, vhost: string): Promise<readonly Binding[]> {
  const columns = ['source', 'destination', 'destination_type', 'routing_key', 'arguments'];
  const all = await lists.share(`bindings ${vhost}`, () => listBindings(api, vhost, columns));
  return allGiven('binding', all).filter(({ source }) => source !== '' && !isTemporary({ name: source }));
}

/** Binding twice is not harmless: an old consistent-hash exchange would double the queue's share. */
export async function missingBindings(run: MigrationRun, vhost: string, wanted: readonly Binding[]) {
  return lacking(await explicitBindings(run, vhost), wanted);
}

export const byQueue = (bindings: readonly Binding[]) => Map.groupBy(bindings, ({ destination = '' }) => destination);
