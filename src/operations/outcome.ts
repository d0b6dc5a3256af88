import type { RunOutcome } from './event.js';
import type { RunResult } from './execute.js';

const codes: Readonly<Record<RunOutcome, number>> = {
  done: 0,
  'nothing-to-do': 0,
  blocked: 69,
  paused: 75,
  aborted: 76,
};

/** Returns the exit code of a run (docs/rolling-upgrade.md). `detailed` distinguishes `nothing-to-do` from `done`. */
export function exitCodeOf({ outcome, reason }: Pick<RunResult, 'outcome' | 'reason'>, detailed: boolean): number {
  if (outcome === 'nothing-to-do' && detailed) return 2;
  return reason === 'interrupted' ? 130 : codes[outcome];
}
