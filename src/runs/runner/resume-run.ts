import { messageOf } from '../../checks/finding.ts';
import { commandOfRun } from '../../cluster/stored-runs/lock-record.ts';
import { commandOf } from '../../cluster/stored-runs/run-kind.ts';
import { CheckFailed } from '../../errors.ts';
import { commandToType, lines } from '../../text/advice.ts';
import type { RunConsole } from '../engine/engine.ts';
import { openEngine } from '../engine/open-engine.ts';
import type { OperationSpec } from '../engine/operation-spec.ts';
import { isPlanMissing } from '../lock/run-lock.ts';
import { runCommands } from '../progress/run-commands.ts';
import { exitCodeOf, type RunResult } from '../records/event.ts';
import { recordedRuns } from '../records/journal.ts';
import type { Plan } from '../records/plan.ts';
import { type ChangedOptions, journalChangedOptions, nothingChanged } from './changed-options.ts';
import { announceStart, execute, giveLockBack } from './execute.ts';
import { lockMachine } from './lock-machine.ts';
import {
  confirmPrograms,
  findResumableRun,
  notePrograms,
  type ResumableRun,
  requirePrograms,
} from './resumable-run.ts';
import { folderVerdicts, programVerdicts } from './this-system.ts';

/**
 * Resumes a paused, interrupted or killed run from the cluster's actual state. With `takeOver`, also resumes another
 * machine's run from the cluster lock. Resolves to the exit code. Throws CheckFailed if there is no run, Locked if its
 * owner is alive.
 */
export async function resumeRun(
  console: RunConsole,
  spec: OperationSpec,
  takeOver: boolean,
  changed = nothingChanged,
  adopted?: Plan,
): Promise<number> {
  const machineLock = await lockMachine(console, spec);
  try {
    const found = await findResumableRun(console, spec, takeOver, changed, adopted);
    assertPlanStored(found, takeOver);
    await requirePrograms(console, found, 'resume', changed);
    // Its parts repeat the checks of the whole.
    if (found.plan.way !== undefined) {
      const recorded = recordedRuns(console.stateDirectory).find(({ run }) => run === found.run);
      console.screen.warnings?.recall(recorded?.events ?? []);
    }
    await assertProgramsStart(found, takeOver);
    const ended = await continueRun(console, found, changed);
    const { options } = found.plan;
    if (ended.outcome === 'done' && options.partOf !== undefined) {
      const { resume } = runCommands(commandOfRun(options), console.address);
      console.print(`This was step ${options.partOf.step} of run ${options.partOf.run}. To go on: ${resume}\n`);
    }
    return exitCodeOf(ended, console.detailedExitCodes);
  } finally {
    machineLock.release();
  }
}

/** Takes the lock of a run whose owner is gone, and executes the rest of its plan. Throws Locked. */
export async function continueRun(
  console: RunConsole,
  found: ResumableRun,
  changed: ChangedOptions,
): Promise<RunResult> {
  // Scripts resume without --yes.
  if (console.person && !(await confirmPrograms(console, found)))
    return { outcome: 'paused', message: 'the programs of the stored plan were not allowed' };
  const { spec, run, plan } = found;
  const engine = openEngine(console, spec, run, plan, await spec.nodes(console.cluster, plan.options, plan.members));
  try {
    await engine.memberWatch.look();
    await engine.lock.take(plan);
    try {
      notePrograms(engine, found);
      for (const verdict of folderVerdicts(plan.options, console.stateDirectory))
        engine.emit({ event: 'warning', message: messageOf(verdict) });
      journalChangedOptions(engine, { ...changed, consent: found.consent });
      announceStart(engine, true);
    } catch (error) {
      throw await giveLockBack(engine, error, true);
    }
    return await execute(engine, true);
  } finally {
    engine.close();
  }
}

/** Throws CheckFailed before the run goes on, because the missing program may come after the stop of a node. */
async function assertProgramsStart({ run, plan }: ResumableRun, takeOver: boolean): Promise<void> {
  const [blocker] = await programVerdicts(plan);
  if (blocker === undefined) return;
  const type = (action: string) => commandToType(commandOfRun(plan.options), [action], { 'take-over': takeOver });
  throw new CheckFailed(`run ${run} cannot go on here: ${blocker.problem}`, {
    hint: lines(
      plan.options.hookSwitch && `If the hook has another path here: ${type('resume')} --hook-switch PROGRAM`,
      `Resume it on a machine that has this program, or abort it: ${type('abort')}`,
    ),
  });
}

/** Throws CheckFailed if the run never wrote its plan: it can only be aborted. */
function assertPlanStored({ run, plan }: ResumableRun, takeOver: boolean): void {
  if (!isPlanMissing(plan)) return;
  throw new CheckFailed(`run ${run} ended before it changed anything`, {
    hint: `Abort it before you start a new run: ${commandToType(commandOf[plan.options.kind], ['abort'], { 'take-over': takeOver })}`,
  });
}
