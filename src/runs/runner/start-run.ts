import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { LockRecord } from '../../cluster/stored-runs/lock-record.ts';
import type { RunNodes } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { counted } from '../../format/prose.ts';
import { isWindows } from '../../system/platform.ts';
import type { RunConsole } from '../engine/engine.ts';
import { openEngine } from '../engine/open-engine.ts';
import type { OperationSpec } from '../engine/operation-spec.ts';
import type { PlanResult } from '../engine/procedure.ts';
import { readBlockingLock } from '../lock/lock-kind.ts';
import { lockedBy } from '../lock/run-lock.ts';
import { checkEndedLinks } from '../planning/ended-links.ts';
import { checkPlanSize } from '../planning/plan-size.ts';
import { planJson } from '../progress/plan-json.ts';
import { blockersIn, planText } from '../progress/plan-text.ts';
import { openRenderer } from '../progress/renderer.ts';
import { planMark } from '../records/earlier-formats.ts';
import { exitCodeOf, type RunEvent, type RunResult, verdictEvent } from '../records/event.ts';
import { discardRun, newRunId } from '../records/journal.ts';
import { nothingToDo, type Plan } from '../records/plan.ts';
import { missingTrialWarnings, trialVerdicts } from '../trial/upgrade-trial.ts';
import { announceStart, execute, giveLockBack } from './execute.ts';
import { lockMachine } from './lock-machine.ts';
import { folderVerdicts, programVerdicts } from './this-system.ts';

/**
 * Plans a run, prints the plan, asks for confirmation and executes it. Changes nothing if there is a blocker or the
 * user declines. Resolves to the exit code. Throws Locked if another run holds the lock, UsageError if it cannot
 * prompt, and any error of the survey.
 */
export async function startRun(console: RunConsole, spec: OperationSpec, options: RunOptions): Promise<number> {
  const { cluster, clock } = console;
  const runNodes = await spec.nodes(cluster, options);
  const machineLock = await lockMachine(console, spec);
  try {
    // Check the lock before the survey: a node that another run took out of service is not a fault to repair.
    const held = await readBlockingLock(cluster, spec.lock, options);
    if (held !== undefined) throw lockedBy(held);
    const { procedure } = spec;
    const planned = await planRun(console, spec, runNodes, options);
    const { plan } = planned;
    const verdicts = [...((await procedure.checkEarlierRuns?.(console, plan)) ?? []), ...planned.verdicts];
    const run = newRunId(clock.now());
    const early = earlyResult(spec, plan, verdicts);
    // A blocked run never reaches the state `trial`, and its plan should show every blocker.
    const triesNow = options.trial === true && (early === undefined ? planned.triesFirst : early.outcome === 'blocked');
    if (early !== undefined && !triesNow) return endWithoutRunning(console, spec, run, plan, verdicts, early);
    const shown = await trialOf(spec, triesNow === true)(console, runNodes, { ...planned, verdicts });
    const blocked = earlyResult(spec, plan, shown.verdicts);
    if (blocked !== undefined) return endWithoutRunning(console, spec, run, shown.plan, shown.verdicts, blocked);
    console.print(`${planText(spec, shown.plan, shown.verdicts)}\n`);
    console.screen.warnings?.add(shown.verdicts);
    if (!(await console.confirm(spec.texts.question(plan))))
      return endWithoutRunning(console, spec, run, plan, [], declined);
    const chosen = console.person ? await procedure.choose?.(plan, (question) => console.confirm(question)) : undefined;
    const confirmed: Plan = console.yes ? { ...plan, options: { ...plan.options, yes: true } } : (chosen ?? plan);
    const ended = await runPlan(console, spec, run, runNodes, { plan: confirmed, verdicts });
    return exitCodeOf(ended, console.detailedExitCodes);
  } finally {
    machineLock.release();
  }
}

/** Takes the lock and executes a confirmed plan. Throws Locked. */
export async function runPlan(
  console: RunConsole,
  spec: OperationSpec,
  run: string,
  runNodes: RunNodes,
  { plan, verdicts }: PlanResult,
): Promise<RunResult> {
  const stored: Plan = { ...plan, ...planMark, ...(isWindows && { fromWindows: true }) };
  const engine = openEngine(console, spec, run, stored, runNodes);
  try {
    await engine.lock.take(engine.plan);
    try {
      for (const verdict of verdicts) engine.emit(verdictEvent(verdict));
      for (const override of plan.options.overrides) {
        engine.emit({ event: 'override', override, message: `--allow-${override} was given` });
      }
      announceStart(engine, false);
    } catch (error) {
      const failure = await giveLockBack(engine, error, false);
      discardRun(console.stateDirectory, run);
      throw failure;
    }
    return await execute(engine, false);
  } finally {
    engine.close();
  }
}

const declined: RunResult = { outcome: 'aborted', message: 'not confirmed, so nothing was changed' };

/** Returns the outcome if the run is blocked or has nothing to do. */
function earlyResult(spec: OperationSpec, plan: Plan, verdicts: readonly Verdict[]): RunResult | undefined {
  const blockers = blockersIn(verdicts).length;
  if (blockers > 0) {
    return { outcome: 'blocked', message: `the checks found ${counted(blockers, 'blocker')}` };
  }
  if (nothingToDo(plan)) {
    return { outcome: 'nothing-to-do', message: spec.texts.nothing(plan) };
  }
  return undefined;
}

/** Prints the plan and the outcome of a run that never started. Writes no journal. */
function endWithoutRunning(
  console: RunConsole,
  spec: OperationSpec,
  run: string,
  plan: Plan,
  verdicts: readonly Verdict[],
  ended: RunResult,
): number {
  if (verdicts.length > 0) console.print(planText(spec, plan, verdicts));
  const renderer = openRenderer(console.renderer, console.screen, console.clock, console.look);
  const stamp = () => ({ version: 1 as const, time: new Date(console.clock.now()).toISOString(), run });
  const nodes = Object.fromEntries(plan.nodes.map(({ name, standing }) => [name, standing]));
  const events: RunEvent[] = [
    ...(console.renderer === 'ndjson' ? verdicts.map((verdict) => ({ ...stamp(), ...verdictEvent(verdict) })) : []),
    { ...stamp(), event: 'ended', ...ended, nodes, seconds: 0, waited: 0 },
  ];
  for (const event of events) renderer.event(event);
  renderer.close();
  return exitCodeOf(ended, console.detailedExitCodes);
}

/** Prints the plan and the preflight verdicts without changing anything. Resolves to 0, or 69 if there is a blocker. */
export async function showPlan(
  console: RunConsole,
  spec: OperationSpec,
  options: RunOptions,
  json: boolean,
  trial = false,
): Promise<number> {
  const runNodes = await spec.nodes(console.cluster, options);
  const [held, { plan, verdicts: found }] = await Promise.all([
    readBlockingLock(console.cluster, spec.lock, options),
    planRun(console, spec, runNodes, options).then((planned) => trialOf(spec, trial)(console, runNodes, planned)),
  ]);
  const before =
    held === undefined ? ((await spec.procedure.checkEarlierRuns?.(console, plan)) ?? []) : [lockVerdict(held)];
  const verdicts = [...before, ...found];
  if (json) console.printJson((spec.planJson ?? planJson)(plan, verdicts));
  else console.print(planText(spec, plan, verdicts));
  if (verdicts.some(({ level }) => level === 'blocker')) return 69;
  return nothingToDo(plan) && console.detailedExitCodes ? 2 : 0;
}

async function planRun(
  console: RunConsole,
  spec: OperationSpec,
  runNodes: RunNodes,
  options: RunOptions,
): Promise<PlanResult> {
  const { procedure } = spec;
  const planned = await procedure.plan(console.cluster, runNodes, options, console.signal, console.note);
  const ofLinks = await checkEndedLinks(console.cluster, spec, runNodes, planned.plan);
  const tried = (await procedure.tryPlan?.(console, runNodes, planned.plan)) ?? [];
  const local = [...(await programVerdicts({ options })), ...folderVerdicts(options, console.stateDirectory)];
  const ofSize = await checkPlanSize(console.cluster, planned.plan);
  return { ...planned, verdicts: [...planned.verdicts, ...ofLinks, ...ofSize, ...tried, ...local] };
}

/** Chooses what a plan says about the trial of a new version. */
function trialOf({ procedure }: OperationSpec, triesNow: boolean): typeof withTrial {
  if (procedure.tryPlan !== undefined) return async (_console, _nodes, planned) => planned;
  return triesNow ? withTrial : withTrialWarnings;
}

/** Adds a warning for each node that will have no trial. */
async function withTrialWarnings({ signal }: RunConsole, { members }: RunNodes, planned: PlanResult) {
  const { plan, verdicts, firstHop = plan } = planned;
  const warnings = await missingTrialWarnings({ plan: firstHop, members, signal }, verdicts);
  return { plan, verdicts: [...verdicts, ...warnings] };
}

/** Adds the verdicts of a trial boot to a plan. */
async function withTrial(console: RunConsole, { members }: RunNodes, planned: PlanResult): Promise<PlanResult> {
  const { plan, verdicts, firstHop = plan } = planned;
  if (nothingToDo(plan)) return planned;
  console.print('Trying the new version in isolation on each node ...\n\n');
  const tried = await trialVerdicts(
    { cluster: console.cluster, signal: console.signal, members, plan: firstHop },
    (node, line) => console.print(`${node}: ${line}\n`),
  );
  const details = [
    ...(plan.details ?? []),
    'A trial downloads the packages to a temporary directory in memory on each node, and removes them again.',
    ...tried.filter(({ level }) => level === 'ok').map(({ node, problem }) => `  ${node}: ${problem}`),
  ];
  return { plan: { ...plan, details }, verdicts: [...verdicts, ...tried] };
}

/** Reports a held lock as a blocker. A node that the holding run took out of service is not a fault to repair. */
function lockVerdict(held: LockRecord): Verdict {
  return { check: 'lock', level: 'blocker', problem: lockedBy(held).message };
}
