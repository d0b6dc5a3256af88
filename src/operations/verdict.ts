import type { Override } from './run-options.js';

/** The result of one check. A blocker stops the run before it changes anything. */
export interface Verdict {
  /** The check: `path`, `flags`, `quorum` … */
  readonly check: string;
  readonly level: 'ok' | 'warning' | 'blocker';
  readonly message: string;
  readonly node?: string;
  /** The option that turns this blocker into a warning. */
  readonly override?: Override;
  /** Whether waiting may help. A structural problem comes from the cluster's topology and does not go away. */
  readonly lasting?: 'structural' | 'transient';
}
