// Starts, resumes and aborts the runs that are parts of another run. That run has the machine's lock and the user's
// confirmation.

import type { Verdict } from '../../checks/preflight/verdict.js';
import type { Cluster } from '../../cluster/cluster.js';
import type { LockRecord } from '../../cluster/runs/lock-record.js';
import { counted } from '../../format/prose.js';
import { type Engine, Paused, type RunConsole } from '../engine/engine.js';
import { openEngine } from '../engine/open-engine.js';
import type { Abort, PlanResult } from '../engine/procedure.js';
import { isPlanMissing } from '../lock/run-lock.js';
import { openRunNodes } from '../nodes/open-run-nodes.js';
import { blockersIn, planText } from '../progress/plan-text.js';
import type { RunResult } from '../records/event.js';
import { newRunId } from '../records/journal.js';
import { nothingToDo } from '../records/plan.js';
import type { NewPart } from '../../operations/upgrade-via/part-options.js';
import { planAbort, rollBackAndRelease } from './abort-run.js';
import type { ChangedOptions } from './changed-options.js';
import { procedureOf } from './procedures.js';
import { confirmPrograms, findResumableRun, notePrograms, type ResumableRun } from './resumable-run.js';
import { continueRun } from './resume-run.js';
import { runPlan } from './start-run.js';

export async function startPart(whole: Engine, part: NewPart): Promise<RunResult> {
  const { cluster, options } = part;
  const runNodes = await openRunNodes(cluster, options);
  const planned = await planWhenSettled(whole, part, async () => {
    const found = await procedureOf(options.kind).plan(cluster, runNodes, options);
    return { ...found, verdicts: [...found.verdicts, ...(part.compare?.(found.plan) ?? [])] };
  });
  const { plan, verdicts } = planned;
  const blockers = blockersIn(verdicts).length;
  if (blockers > 0) {
    for (const verdict of verdicts.filter(isBlocker)) whole.emit({ event: 'verdict', ...verdict });
    const options = new Set(
      verdicts.filter(isBlocker).flatMap(({ override }) => (override ? `--allow-${override}` : [])),
    );
    const hint = [
      'This step has changed nothing. Remove the blockers above and resume, which repeats the checks.',
      ...(options.size > 0 ? [`To override blockers for this step only, resume with ${[...options].join(' ')}.`] : []),
    ];
    return { outcome: 'blocked', message: `the checks found ${counted(blockers, 'blocker')}`, hint: hint.join('\n') };
  }
  if (nothingToDo(plan)) return { outcome: 'nothing-to-do', message: 'it is already done' };
  await whole.lock.check();
  return whole.withConsole((console) => {
    console.print(`\n${planText(plan, verdicts)}\n`);
    return runPlan({ ...console, cluster }, newRunId(console.clock.now()), runNodes, planned);
  });
}

const isBlocker = ({ level }: Verdict): boolean => level === 'blocker';

/** The statistics are up to 10 s old, so any blocker may stem from the step before. */
const statisticsLagMs = 15_000;

/** Repeats the checks while waiting can end their blockers: replicas lag behind the step before. */
async function planWhenSettled(
  { clock, signal, stopwatch, emit }: Engine,
  { state, timeout }: NewPart,
  plan: () => Promise<PlanResult>,
): Promise<PlanResult> {
  for (const begun = clock.now(); ; ) {
    const waitedMs = clock.now() - begun;
    const planned = await plan();
    signal.throwIfAborted();
    const blockers = planned.verdicts.filter(isBlocker);
    const mayPass = waitedMs < statisticsLagMs || blockers.every(({ lasting }) => lasting === 'transient');
    const [first] = blockers;
    if (first === undefined || !mayPass || waitedMs >= timeout * 1000) return planned;
    emit({ event: 'waiting', state, reason: `${first.check}: ${first.message.split('\n')[0]}` });
    await stopwatch.waiting(() => clock.sleep(5000, signal));
  }
}

export function resumePart(whole: Engine, held: LockRecord, cluster: Cluster): Promise<RunResult> {
  return whole.withConsole(async (lent) => {
    const console = { ...lent, cluster };
    const found = await findPart(whole, console, held);
    if (!isPlanMissing(found.plan)) return continueRun(console, found, found.changed);
    await (await abortOf(console, found)).go();
    return { outcome: 'aborted', message: 'it had changed nothing' };
  });
}

export async function planPartAbort(whole: Engine, held: LockRecord, cluster: Cluster): Promise<Abort> {
  const { lines, go } = await whole.withConsole(async (lent) => {
    const console = { ...lent, cluster };
    const found = await findPart(whole, console, held);
    if (!(await confirmPrograms(console, found)))
      throw new Paused('lock', `the programs of run ${held.run} were not allowed`);
    return abortOf(console, found);
  });
  return { lines, go: () => whole.withConsole(go) };
}

/** The process has the lock of the whole, so it may take over the part, unless another process is working on that. */
async function findPart({ plan }: Engine, console: RunConsole, held: LockRecord) {
  const { timeouts, overrides } = plan.options;
  const changed: ChangedOptions = {
    timeouts,
    overrides: overrides.filter((one) => !plan.way?.overrides.includes(one)),
  };
  return { ...(await findResumableRun(console, held.kind, true, changed)), changed };
}

async function abortOf(console: RunConsole, found: ResumableRun): Promise<Abort> {
  const { run, plan } = found;
  const engine = openEngine(console, run, plan, await openRunNodes(console.cluster, plan.options));
  const abort = await planAbort(engine, false);
  const go = async () => {
    try {
      await engine.lock.take(plan);
      notePrograms(engine, found);
      await rollBackAndRelease(engine, abort, false);
      return { message: `run ${run} was aborted` };
    } finally {
      engine.close();
    }
  };
  return { lines: abort.lines, go };
}
