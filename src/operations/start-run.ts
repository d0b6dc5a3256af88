import { counted } from '../format/prose.js';
import type { RunConsole } from './console.js';
import type { RunEvent } from './event.js';
import { execute, type RunResult } from './execute.js';
import { readClusterLock } from './lock-seen.js';
import { checkReplacementIsNew } from './membership/both-members.js';
import { nothingToDo } from './nothing-to-do.js';
import { openEngine } from './open-engine.js';
import { openRunNodes } from './open-parties.js';
import { exitCodeOf } from './outcome.js';
import type { Plan } from './plan.js';
import type { Verdict } from './preflight/verdict.js';
import { procedureOf } from './procedure-of.js';
import { runTextsOf } from './progress/course-text.js';
import { planText } from './progress/plan-text.js';
import { openRenderer } from './progress/renderer.js';
import { blockersIn } from './progress/verdict-text.js';
import { lockMachine } from './resume-run.js';
import { newRunId } from './run-id.js';
import { lockedBy } from './run-lock.js';
import type { RunOptions } from './run-options.js';
import { leftoverHoldWarnings } from './unfinished.js';

/**
 * Plans a run, prints the plan, asks for confirmation and executes it. Changes nothing if there is a blocker or the
 * user declines. Resolves to the exit code. Throws Locked if another run holds the lock, UsageError if it cannot
 * prompt, and any error of the survey.
 */
export async function startRun(console: RunConsole, options: RunOptions): Promise<number> {
  const { cluster, stateDirectory, clock } = console;
  const parties = await openRunNodes(cluster, options);
  const machineLock = await lockMachine(console, options.kind);
  try {
    // Check the lock before the survey: a node that another run took out of service is not a fault to repair.
    const { held } = await readClusterLock(cluster, options.kind);
    if (held !== undefined) throw lockedBy(held);
    const procedure = procedureOf(options.kind);
    const { plan, verdicts: found } = await procedure.plan(cluster, parties, options);
    const earlier = [
      ...leftoverHoldWarnings(stateDirectory, plan),
      ...(await checkReplacementIsNew(stateDirectory, cluster, plan)),
    ];
    const verdicts = [...earlier, ...found];
    const run = newRunId(clock.now());
    const early = earlyResult(plan, verdicts);
    if (early !== undefined) return endWithoutRunning(console, run, plan, verdicts, early);
    console.print(`${planText(plan, verdicts)}\n`);
    if (!(await console.confirm(runTextsOf(options.kind).question(plan))))
      return endWithoutRunning(console, run, plan, [], declined);
    const chosen = console.person ? await procedure.choose?.(plan, (question) => console.confirm(question)) : undefined;
    const engine = openEngine(console, run, { ...(chosen ?? plan), jobsByNode: true }, parties);
    try {
      await engine.lock.take(engine.plan);
      for (const verdict of verdicts) engine.emit({ event: 'verdict', ...verdict });
      for (const override of options.overrides) {
        engine.emit({ event: 'override', override, message: `--allow-${override} was given` });
      }
      return exitCodeOf(await execute(engine, false), console.detailedExitCodes);
    } finally {
      engine.close();
    }
  } finally {
    machineLock.release();
  }
}

const declined: RunResult = { outcome: 'aborted', message: 'not confirmed, so nothing was changed' };

/** Returns the outcome if the run is blocked or has nothing to do. */
function earlyResult(plan: Plan, verdicts: readonly Verdict[]): RunResult | undefined {
  const blockers = blockersIn(verdicts).length;
  if (blockers > 0) {
    return { outcome: 'blocked', message: `the checks found ${counted(blockers, 'blocker')}` };
  }
  if (nothingToDo(plan)) {
    return { outcome: 'nothing-to-do', message: runTextsOf(plan.options.kind).nothing(plan) };
  }
  return undefined;
}

/** Prints the plan and the outcome of a run that never started. Writes no journal. */
function endWithoutRunning(
  console: RunConsole,
  run: string,
  plan: Plan,
  verdicts: readonly Verdict[],
  ended: RunResult,
): number {
  if (verdicts.length > 0) console.print(planText(plan, verdicts));
  const renderer = openRenderer(console.renderer, console.screen, console.clock, console.look);
  const stamp = () => ({ version: 1 as const, time: new Date(console.clock.now()).toISOString(), run });
  const nodes = Object.fromEntries(plan.nodes.map(({ name, standing }) => [name, standing]));
  const events: RunEvent[] = [
    ...(console.renderer === 'ndjson'
      ? verdicts.map((verdict) => ({ ...stamp(), event: 'verdict' as const, ...verdict }))
      : []),
    { ...stamp(), event: 'ended', ...ended, nodes, seconds: 0, waited: 0 },
  ];
  for (const event of events) renderer.event(event);
  renderer.close();
  return exitCodeOf(ended, console.detailedExitCodes);
}
