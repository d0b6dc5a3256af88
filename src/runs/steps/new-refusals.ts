// Decides which refusals a run has caused. All times are in ms.
import { continuesAfter, lastTime, type Refusal } from '../../checks/applications/refusal.ts';
import type { ApplicationNotes } from './application-notes.ts';

/**
 * True if a new refusal pauses the run. It must have recurred since this process took up the run, because the
 * operator may have removed its cause during a pause.
 */
export const isRepeated = (refusal: Refusal, runResumed: number, stepEnded: number): boolean =>
  refusal.mayPass ? continuesAfter(refusal, stepEnded) : refusal.times.length > 1 && lastTime(refusal) > runResumed;

/** Returns the time at which a refusal counts as over: when its client has let two attempts pass. */
export function overAt(refusal: Refusal): number {
  const last = lastTime(refusal);
  const interval = last - (refusal.times.findLast((time) => time < last - 1000) ?? last);
  return last + Math.min(60_000, Math.max(10_000, 2 * interval));
}

/** Removes the times at which a migration itself kept the client out, and those before a change of arguments, which cures them. */
export function withoutLockOuts(refusal: Refusal, { lockOuts }: ApplicationNotes): Refusal {
  const isAboutAccess = refusal.code !== '406' && refusal.code !== '540';
  const ends = lockOuts
    .filter(({ vhost, changesArguments }) => (isAboutAccess || changesArguments) && (refusal.vhost ?? vhost) === vhost)
    .map(({ until = Number.POSITIVE_INFINITY }) => until);
  return { ...refusal, times: refusal.times.filter((time) => ends.every((end) => time > end)) };
}

export const isInClosedVhost = (name: string | undefined, { lockOuts }: ApplicationNotes): boolean =>
  lockOuts.some(({ vhost, until }) => vhost === name && until === undefined);
