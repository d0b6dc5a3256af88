import { CheckFailed } from '../errors.js';
import { type RecordedRun, recordedRuns } from './journal.js';
import type { Plan } from './plan.js';
import { commandOf, mayBeStopped, type RunKind } from './run-kind.js';

/**
 * The last run of this cluster and kind, as this machine remembers it, if that is not over. An earlier one that never ended is
 * closed by it: a run begins only where no other one has the lock. Undefined when there is none.
 */
export function unfinishedRun(
  state: string,
  kind: RunKind,
  { cluster, members }: { readonly cluster: string; readonly members: readonly string[] },
): RecordedRun | undefined {
  // A stop ends what a start was at, and the other way about.
  const isAlike = ({ options }: Plan) => options.kind === kind || (mayBeStopped(kind) && mayBeStopped(options.kind));
  const last = runsOf(state, cluster, members).findLast(({ plan }) => isAlike(plan) && !isDataRestore(plan));
  return last?.plan.options.kind === kind && !isOver(last) ? last : undefined;
}

/** It has no lock, and no turn of a node to go on with: typed once more it finds what is done. */
export const isDataRestore = ({ options }: Plan): boolean => options.restores?.includes('data') === true;

/** Runs of this cluster, oldest first. */
export function runsOf(state: string, cluster: string, members: readonly string[]): readonly RecordedRun[] {
  return recordedRuns(state).filter((run) => isOfCluster(run, cluster, members));
}

/** Nothing to go on with. Throws CheckFailed. */
export function noRun(kind: RunKind, hint: string): never {
  throw new CheckFailed(`there is no ${commandOf[kind]} of this cluster to go on with`, { hint });
}

/** By its members, because the same cluster may be called by another name or node. */
function isOfCluster({ plan }: RecordedRun, cluster: string, members: readonly string[]): boolean {
  return members.length === 0 ? plan.cluster === cluster : plan.members.some((name) => members.includes(name));
}

function isOver({ events }: RecordedRun): boolean {
  const last = events.findLast(({ event }) => event === 'ended');
  return last?.event === 'ended' && last.outcome !== 'paused';
}
