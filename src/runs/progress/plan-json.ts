import { asRecord } from '../../api/shapes.ts';
import { toStored, type Verdict } from '../../checks/preflight/verdict.ts';
import type { planAnswer } from '../../output/answers/operations.ts';
import { asReport, type Report } from '../../output/report.ts';
import { redactArguments } from '../../ssh/redact.ts';
import type { Plan } from '../records/plan.ts';

export type PlanReport = Report<typeof planAnswer>;

/** Returns the answer of `plan`. `own` has the fields that only this operation plans. Any other field stays internal. */
export function planJson(plan: Plan, verdicts: readonly Verdict[], own?: PlanReport): PlanReport {
  const { nodes, absent, alreadyDone, members, membersUnknown, toDo, afterwards, way, keeps, putStamp } = plan;
  const programs = Object.entries(plan.options)
    .filter(([name, value]) => name === 'commands' || asRecord(value).argv !== undefined)
    .map(([name, value]) => [name, value && redactPrograms(value)]);
  const options: object = { ...plan.options, ...Object.fromEntries(programs) };
  const work = { nodes, absent, alreadyDone, members, membersUnknown, toDo, afterwards, way, keeps, putStamp };
  const shared: PlanReport = asReport({ ...planOutline(plan, verdicts), ...work, options });
  return { ...shared, ...own };
}

export const planOutline = ({ cluster, details }: Plan, verdicts: readonly Verdict[]) => ({
  version: 1,
  blocked: verdicts.some(({ level }) => level === 'blocker'),
  cluster,
  details,
  verdicts: verdicts.map(toStored),
});

/** Every list in a hook or in the custom commands is an argv. */
const redactPrograms = (programs: object): object =>
  Object.fromEntries(
    Object.entries(programs).map(([key, value]) => [key, Array.isArray(value) ? redactArguments(value) : value]),
  );
