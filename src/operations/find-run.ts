import { CheckFailed } from '../errors.js';
import { type RecordedRun, recordedRuns } from './journal.js';
import type { Plan } from './plan.js';
import { commandOf, mayBeStopped, type RunKind } from './run-kind.js';

/**
 * Returns the latest locally recorded run of this cluster and kind if it is unfinished, otherwise undefined. It
 * supersedes earlier unfinished runs, because a run starts only when no other holds the lock.
 */
export function unfinishedRun(
  state: string,
  kind: RunKind,
  { cluster, members }: { readonly cluster: string; readonly members: readonly string[] },
): RecordedRun | undefined {
  // A stop supersedes an unfinished start, and vice versa.
  const isSameKind = ({ options }: Plan) => options.kind === kind || (mayBeStopped(kind) && mayBeStopped(options.kind));
  const last = runsOf(state, cluster, members).findLast(({ plan }) => isSameKind(plan) && !isDataRestore(plan));
  return last?.plan.options.kind === kind && !isFinished(last) ? last : undefined;
}

/** A data restore has no lock and no turn to resume: repeating the command detects the finished work. */
export const isDataRestore = ({ options }: Plan): boolean => options.restores?.includes('data') === true;

/** Runs of this cluster, oldest first. */
export function runsOf(state: string, cluster: string, members: readonly string[]): readonly RecordedRun[] {
  return recordedRuns(state).filter((run) => isOfCluster(run, cluster, members));
}

/** Throws CheckFailed because there is no run to continue. */
export function throwNoRun(kind: RunKind, hint: string): never {
  throw new CheckFailed(`there is no unfinished ${commandOf[kind]} of this cluster`, { hint });
}

/** Matches by members, because the same cluster may be addressed by another name or node. */
function isOfCluster({ plan }: RecordedRun, cluster: string, members: readonly string[]): boolean {
  return members.length === 0 ? plan.cluster === cluster : plan.members.some((name) => members.includes(name));
}

function isFinished({ events }: RecordedRun): boolean {
  const last = events.findLast(({ event }) => event === 'ended');
  return last?.event === 'ended' && last.outcome !== 'paused';
}
