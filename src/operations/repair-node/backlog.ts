import { backlogOf } from '../../checks/preflight/backlog.ts';
import type { Check } from '../../checks/preflight/verdict.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';

/** Blocks if the stop of the node would delete waiting messages. A node that answers nothing must still be repaired. */
export const brokenNodeBacklog =
  (member: Member): Check =>
  async (survey, options) =>
    acceptsLossOfData(options)
      ? []
      : (await backlogOf({ nodes: [member] })(survey, options)).filter(({ unchecked }) => !unchecked);

/** The blockers of these overrides name the messages of the node already. */
export const acceptsLossOfData = ({ overrides }: RunOptions): boolean =>
  overrides.includes('lost-changes') || overrides.includes('data-loss');
