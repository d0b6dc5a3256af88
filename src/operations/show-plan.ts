import type { RunConsole } from './console.js';
import type { LockRecord } from './lock-record.js';
import { readClusterLock } from './lock-seen.js';
import { checkReplacementIsNew } from './membership/both-members.js';
import { nothingToDo } from './nothing-to-do.js';
import { openRunNodes } from './open-parties.js';
import type { Verdict } from './preflight/verdict.js';
import { procedureOf } from './procedure-of.js';
import { planJson, planText } from './progress/plan-text.js';
import { lockedBy } from './run-lock.js';
import type { RunOptions } from './run-options.js';
import { leftoverHoldWarnings } from './unfinished.js';

/** Prints the plan and the preflight verdicts without changing anything. Resolves to 0, or 69 if there is a blocker. */
export async function showPlan(console: RunConsole, options: RunOptions, json: boolean): Promise<number> {
  const parties = await openRunNodes(console.cluster, options);
  const [{ held }, { plan, verdicts: found }] = await Promise.all([
    readClusterLock(console.cluster, options.kind),
    procedureOf(options.kind).plan(console.cluster, parties, options),
  ]);
  const { stateDirectory, cluster } = console;
  const before =
    held === undefined
      ? [...leftoverHoldWarnings(stateDirectory, plan), ...(await checkReplacementIsNew(stateDirectory, cluster, plan))]
      : [lockVerdict(held)];
  const verdicts = [...before, ...found];
  if (json) console.printJson(planJson(plan, verdicts));
  else console.print(planText(plan, verdicts));
  if (verdicts.some(({ level }) => level === 'blocker')) return 69;
  return nothingToDo(plan) && console.detailedExitCodes ? 2 : 0;
}

/** Reports a held lock as a blocker. A node that the holding run took out of service is not a fault to repair. */
function lockVerdict(held: LockRecord): Verdict {
  return { check: 'lock', level: 'blocker', message: lockedBy(held).message };
}
