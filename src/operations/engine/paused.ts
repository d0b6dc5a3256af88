import type { StateName } from '../../cluster/runs/state-name.js';
import { CliError, type ErrorFacts } from '../../errors.js';

/** Why a run stopped where it did: the state, or `canary`, `interrupted`, `lock`. */
export type PauseReason = StateName | 'canary' | 'interrupted' | 'lock';

/** A run stopped and can continue: nothing is lost, and `resume` inspects the cluster again. */
export class Paused extends CliError {
  readonly defaultExitCode = 75;
  readonly reason: PauseReason;

  constructor(reason: PauseReason, message: string, facts: ErrorFacts = {}) {
    super(message, facts);
    this.reason = reason;
  }
}

/** The run has ended; `message` describes the state of the cluster. */
export class Aborted extends CliError {
  readonly defaultExitCode = 76;
}
