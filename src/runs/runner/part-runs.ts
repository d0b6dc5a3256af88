// Starts, resumes and aborts the runs that are parts of another run. That run has the machine's lock and the user's
// confirmation.

import { messageOf } from '../../checks/finding.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { LockRecord } from '../../cluster/stored-runs/lock-record.ts';
import type { RunKind } from '../../cluster/stored-runs/run-kind.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { ClusterState } from '../../cluster/stored-runs/state-name.ts';
import { Defect } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { lines } from '../../text/advice.ts';
import { consentTo, liftAccepted } from '../engine/consent.ts';
import { type Engine, Paused, type RunConsole } from '../engine/engine.ts';
import { openEngine } from '../engine/open-engine.ts';
import type { OperationSpec } from '../engine/operation-spec.ts';
import type { Abort, PlanResult } from '../engine/procedure.ts';
import { isPlanMissing } from '../lock/run-lock.ts';
import { checkEndedLinks } from '../planning/ended-links.ts';
import { blockersIn, planText } from '../progress/plan-text.ts';
import { type RunResult, verdictEvent } from '../records/event.ts';
import { newRunId, recordedRuns } from '../records/journal.ts';
import { nothingToDo, type Plan } from '../records/plan.ts';
import { programsOf } from '../records/withheld-programs.ts';
import { planAbort, rollBackAndRelease } from './abort-run.ts';
import type { ChangedOptions } from './changed-options.ts';
import { confirmPrograms, findResumableRun, notePrograms, type ResumableRun } from './resumable-run.ts';
import { continueRun } from './resume-run.ts';
import { runPlan } from './start-run.ts';

export interface NewPart {
  readonly cluster: Cluster;
  readonly options: RunOptions;
  /** The state of the way, and the seconds for which it waits for blockers to pass. */
  readonly state: ClusterState;
  readonly timeout: number;
  /** The findings that `resume --accept` has accepted for this step. */
  readonly accepted: Plan['accepted'];
  /** Compares the plan of the part with what the operator has confirmed. */
  readonly compare?: (plan: Plan) => readonly Verdict[];
}

/** Checks, prints and executes a part without asking. Throws Locked, and the errors of its survey. */
export async function startPart(whole: Engine, part: NewPart): Promise<RunResult> {
  const { cluster, options, accepted } = part;
  const lift = (verdict: Verdict) => liftAccepted(accepted, verdict);
  const spec = partSpec(whole.spec, options.kind);
  const runNodes = await spec.nodes(cluster, options);
  const checked = await planWhenSettled(whole, part, async () => {
    const found = await spec.procedure.plan(cluster, runNodes, options);
    const ofLinks = await checkEndedLinks(cluster, spec, runNodes, found.plan);
    return { ...found, verdicts: [...found.verdicts, ...ofLinks, ...(part.compare?.(found.plan) ?? [])].map(lift) };
  });
  const plan = accepted?.length ? { ...checked.plan, accepted } : checked.plan;
  const { tryPlan } = spec.procedure;
  const tries = tryPlan !== undefined && !checked.verdicts.some(isBlocker);
  const tried = tries ? await whole.withConsole((console) => tryPlan(console, runNodes, plan)) : [];
  const verdicts = [...checked.verdicts, ...tried.map(lift)];
  const blockers = blockersIn(verdicts).length;
  if (blockers > 0) {
    for (const verdict of verdicts.filter(isBlocker)) whole.emit(verdictEvent(verdict));
    // This step has no journal yet, so the offer repeats what was accepted for it before.
    const consent = consentTo(verdicts);
    const accept = consent && { ...consent, findings: [...new Set([...(accepted ?? []), ...consent.findings])] };
    const hint = lines(
      'This step has changed nothing. Remove the blockers above and resume, which repeats the checks.',
      accept && `To accept the blockers that have an override, for this step only: ${whole.commands('accept').resume}`,
    );
    const message = `the checks found ${counted(blockers, 'blocker')}`;
    return { outcome: 'blocked', message, hint, ...(accept && { accept }) };
  }
  if (nothingToDo(plan)) return { outcome: 'nothing-to-do', message: 'it is already done' };
  await whole.lock.check();
  return whole.withConsole((console) => {
    // Without the plan, the run itself shows the new warnings.
    if (!console.look.isBrief)
      console.print(`\n${planText(spec, plan, console.screen.warnings?.add(verdicts) ?? verdicts)}\n`);
    return runPlan({ ...console, cluster }, spec, newRunId(console.clock.now()), runNodes, { plan, verdicts });
  });
}

function partSpec(whole: OperationSpec, kind: RunKind): OperationSpec {
  const spec = whole.parts?.find((part) => part.kind === kind);
  if (spec === undefined) throw new Defect(`${whole.kind} declares no part of the kind ${kind}`);
  return spec;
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
  for (const begun = clock.now(); ;) {
    const waitedMs = clock.now() - begun;
    const planned = await plan();
    signal.throwIfAborted();
    const blockers = planned.verdicts.filter(isBlocker);
    const mayPass = waitedMs < statisticsLagMs || blockers.every(({ lasting }) => lasting === 'transient');
    const [first] = blockers;
    if (first === undefined || !mayPass || waitedMs >= timeout * 1000) return planned;
    emit({ event: 'waiting', state, reason: `${first.check}: ${messageOf(first).split('\n')[0]}` });
    await stopwatch.waiting(() => clock.sleep(5000, signal));
  }
}

/** Continues the part that has the lock. One that died before it stored its plan ends as `aborted`. */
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
async function findPart({ plan, spec, run }: Engine, console: RunConsole, held: LockRecord) {
  const events = recordedRuns(console.stateDirectory).find((one) => one.run === run)?.events ?? [];
  const given = events.findLast((event) => event.event === 'override' && event.findings !== undefined);
  const { timeouts, overrides } = plan.options;
  const changed: ChangedOptions = {
    timeouts,
    programs: Object.fromEntries(programsOf(plan.options).map(({ option, argv }) => [option, argv])),
    consent:
      given?.event === 'override' && plan.accepted?.length
        ? { override: given.override, findings: plan.accepted }
        : undefined,
    overrides: overrides.filter((one) => !plan.way?.overrides.includes(one)),
  };
  return { ...(await findResumableRun(console, partSpec(spec, held.kind), true, changed)), changed };
}

async function abortOf(console: RunConsole, found: ResumableRun): Promise<Abort> {
  const { spec, run, plan } = found;
  const engine = openEngine(console, spec, run, plan, await spec.nodes(console.cluster, plan.options, plan.members));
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
