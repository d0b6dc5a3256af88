import type { Queue } from '../../api/queues.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import { type Baseline, takeBaseline } from '../../checks/survey/baseline.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { asUnknown, CliError } from '../../errors.ts';
import { lines } from '../../text/advice.ts';
import type { PlanResult } from '../engine/procedure.ts';
import { nothingToDo, type Plan } from '../records/plan.ts';

/** Gives a plan the result of `readBaseline`. Without a baseline a run could not notice a loss, so it is blocked. */
export function withBaseline<P extends Plan>(
  planned: PlanResult<P>,
  read: Baseline | CliError | undefined,
  adjust = (baseline: Baseline) => baseline,
): PlanResult<P> {
  const { plan, verdicts } = planned;
  if (read === undefined) return planned;
  if (!(read instanceof CliError)) return { ...planned, plan: { ...plan, baseline: adjust(read) } };
  // Another blocker mostly names the cause, such as a node that is down.
  if (nothingToDo(plan) || verdicts.some(({ level }) => level === 'blocker')) return planned;
  const blocker: Verdict = {
    check: 'baseline',
    level: 'blocker',
    unchecked: true,
    lasting: 'transient',
    problem: `the state of the cluster could not be recorded for the comparison after the run: ${read.message}`,
    advice: lines(read.hint, 'Repeat the command when every member answers.'),
  };
  return { ...planned, verdicts: [...verdicts, blocker] };
}

/** Resolves to the baseline, or to the error that prevented it. */
export const readBaseline = (
  cluster: Cluster,
  members: readonly Member[],
  surveyed?: readonly Queue[],
): Promise<Baseline | CliError> =>
  takeBaseline(cluster, members, surveyed).catch((error: CliError) => asUnknown(error) ?? error);
