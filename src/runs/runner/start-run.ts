import { commandOnMachine } from '../../advice.js';
import type { Verdict } from '../../checks/preflight/verdict.js';
import type { LockRecord } from '../../cluster/runs/lock-record.js';
import type { RunNodes } from '../../cluster/runs/member.js';
import { isUpgrade } from '../../cluster/runs/run-kind.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { counted } from '../../format/prose.js';
import type { RunConsole } from '../engine/engine.js';
import { openEngine } from '../engine/open-engine.js';
import type { PlanResult } from '../engine/procedure.js';
import { readBlockingLock } from '../lock/read-lock.js';
import { lockedBy } from '../lock/run-lock.js';
import { openRunNodes } from '../nodes/open-run-nodes.js';
import { blockersIn, planJson, planText } from '../progress/plan-text.js';
import { openRenderer } from '../progress/renderer.js';
import { runTextsOf } from '../progress/run-texts.js';
import { exitCodeOf, type RunEvent, type RunResult } from '../records/event.js';
import { newRunId, unfinishedRun } from '../records/journal.js';
import { nothingToDo, type Plan } from '../records/plan.js';
import { restartTrialVerdicts, triesWhilePlanning } from '../../operations/rolling-restart/trial.js';
import { missingTrialWarnings, trialVerdicts } from '../trial/upgrade-trial.js';
import { checkReplacementIsNew } from '../../operations/replace-node/procedure.js';
import { execute } from './execute.js';
import { lockMachine } from './lock-machine.js';
import { procedureOf } from './procedures.js';

/**
 * Plans a run, prints the plan, asks for confirmation and executes it. Changes nothing if there is a blocker or the
 * user declines. Resolves to the exit code. Throws Locked if another run holds the lock, UsageError if it cannot
 * prompt, and any error of the survey.
 */
export async function startRun(console: RunConsole, options: RunOptions): Promise<number> {
  const { cluster, stateDirectory, clock } = console;
  const runNodes = await openRunNodes(cluster, options);
  const machineLock = await lockMachine(console, options.kind);
  try {
    // Check the lock before the survey: a node that another run took out of service is not a fault to repair.
    const held = await readBlockingLock(cluster, options);
    if (held !== undefined) throw lockedBy(held);
    const procedure = procedureOf(options.kind);
    const planned = await withRestartTrial(
      console,
      runNodes,
      await procedure.plan(cluster, runNodes, options, console.signal),
    );
    const { plan, verdicts: found } = planned;
    const earlier = [
      ...leftoverHoldWarnings(stateDirectory, plan),
      ...(await checkReplacementIsNew(stateDirectory, cluster, plan)),
    ];
    const verdicts = [...earlier, ...found];
    const run = newRunId(clock.now());
    const early = earlyResult(plan, verdicts);
    // A blocked run never reaches the state `trial`, and its plan should show every blocker.
    const triesNow = options.trial === true && (early === undefined ? planned.triesFirst : early.outcome === 'blocked');
    if (early !== undefined && !triesNow) return endWithoutRunning(console, run, plan, verdicts, early);
    const shown = await (triesNow ? withTrial : withTrialWarnings)(console, runNodes, { ...planned, verdicts });
    const blocked = earlyResult(plan, shown.verdicts);
    if (blocked !== undefined) return endWithoutRunning(console, run, shown.plan, shown.verdicts, blocked);
    console.print(`${planText(shown.plan, shown.verdicts)}\n`);
    if (!(await console.confirm(runTextsOf(options.kind).question(plan))))
      return endWithoutRunning(console, run, plan, [], declined);
    const chosen = console.person ? await procedure.choose?.(plan, (question) => console.confirm(question)) : undefined;
    const ended = await runPlan(console, run, runNodes, { plan: chosen ?? plan, verdicts });
    return exitCodeOf(ended, console.detailedExitCodes);
  } finally {
    machineLock.release();
  }
}

/** Takes the lock and executes a confirmed plan. Throws Locked. */
export async function runPlan(
  console: RunConsole,
  run: string,
  runNodes: RunNodes,
  { plan, verdicts }: PlanResult,
): Promise<RunResult> {
  const engine = openEngine(console, run, { ...plan, jobsByNode: true }, runNodes);
  try {
    await engine.lock.take(engine.plan);
    for (const verdict of verdicts) engine.emit({ event: 'verdict', ...verdict });
    for (const override of plan.options.overrides) {
      engine.emit({ event: 'override', override, message: `--allow-${override} was given` });
    }
    return await execute(engine, false);
  } finally {
    engine.close();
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

/** Prints the plan and the preflight verdicts without changing anything. Resolves to 0, or 69 if there is a blocker. */
export async function showPlan(
  console: RunConsole,
  options: RunOptions,
  json: boolean,
  trial = false,
): Promise<number> {
  const runNodes = await openRunNodes(console.cluster, options);
  const [held, { plan, verdicts: found }] = await Promise.all([
    readBlockingLock(console.cluster, options),
    procedureOf(options.kind)
      .plan(console.cluster, runNodes, options, console.signal)
      .then((planned) => withRestartTrial(console, runNodes, planned))
      .then((planned) => (trial ? withTrial : withTrialWarnings)(console, runNodes, planned)),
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

/** Adds a warning for each node that will have no trial. */
async function withTrialWarnings({ signal }: RunConsole, { members }: RunNodes, planned: PlanResult) {
  const { plan, verdicts, firstHop = plan } = planned;
  const warnings = await missingTrialWarnings({ plan: firstHop, members, signal }, verdicts);
  return { plan, verdicts: [...verdicts, ...warnings] };
}

/** Adds the verdicts of a trial boot to a plan. */
async function withTrial(console: RunConsole, { members }: RunNodes, planned: PlanResult): Promise<PlanResult> {
  const { plan, verdicts, firstHop = plan } = planned;
  if (nothingToDo(plan) || triesWhilePlanning(plan.options)) return planned;
  console.print('Trying the new version in isolation on each node ...\n\n');
  const tried = await trialVerdicts(
    { cluster: console.cluster, signal: console.signal, members, plan: firstHop },
    (node, line) => console.print(`${node}: ${line}\n`),
  );
  const details = [
    ...(plan.details ?? []),
    'A trial downloads the packages to a temporary directory in memory on each node, and removes them again.',
    ...tried.filter(({ level }) => level === 'ok').map(({ node, message }) => `  ${node}: ${message}`),
  ];
  return { plan: { ...plan, details }, verdicts: [...verdicts, ...tried] };
}

/** A restart needs no download, so its trial is part of the plan, and a failure leaves no open run. */
async function withRestartTrial(console: RunConsole, { members }: RunNodes, planned: PlanResult): Promise<PlanResult> {
  const { plan, verdicts } = planned;
  if (nothingToDo(plan) || !triesWhilePlanning(plan.options)) return planned;
  console.print('Trying the settings in isolation on each node ...\n\n');
  const note = (node: string, line: string) => console.print(`${node}: ${line}\n`);
  return { plan, verdicts: [...verdicts, ...(await restartTrialVerdicts({ ...console, members, plan }, note))] };
}

/** Reports a held lock as a blocker. A node that the holding run took out of service is not a fault to repair. */
function lockVerdict(held: LockRecord): Verdict {
  return { check: 'lock', level: 'blocker', message: lockedBy(held).message };
}

/**
 * Warns if the local journal has an unfinished upgrade whose lock is gone but whose package holds remain. A restart
 * releases the holds of earlier restarts itself.
 */
export function leftoverHoldWarnings(stateDirectory: string, plan: Plan): readonly Verdict[] {
  const { cluster, members, options, nodes } = plan;
  if (!isUpgrade(options.kind)) return [];
  const before =
    unfinishedRun(stateDirectory, 'upgrade', { cluster, members }) ??
    unfinishedRun(stateDirectory, 'upgrade-all-at-once', { cluster, members });
  if (before === undefined || before.plan.options.hold) return [];
  const wasFree = new Set(before.plan.nodes.filter(({ held }) => !held).map(({ name }) => name));
  const names = nodes.filter(({ name, held }) => held && wasFree.has(name)).map(({ name }) => name);
  if (names.length === 0) return [];
  const message = `run ${before.run} never finished and left rabbitmq-server held on ${names.join(', ')}. This run leaves it held, too. Release the hold ${commandOnMachine('each of these machines', ['apt-mark', 'unhold', 'rabbitmq-server'])}, or ${commandOnMachine('machines with dnf', ['dnf', 'versionlock', 'delete', 'rabbitmq-server'])}`;
  return [{ check: 'lock', level: 'warning', message }];
}
