import { asRecord } from '../../api/shapes.ts';
import {
  commandOfRun,
  heartbeatIntervalMs,
  isDeadHere,
  type LockRecord,
} from '../../cluster/stored-runs/lock-record.ts';
import { commandOf } from '../../cluster/stored-runs/run-kind.ts';
import { CheckFailed, Interrupted, Locked, UsageError } from '../../errors.ts';
import { visible } from '../../format/visible.ts';
import { commandHere, commandInSh, commandToType, lines } from '../../text/advice.ts';
import { hideSecrets } from '../../text/hide-secrets.ts';
import { type Consent, lastOffer } from '../engine/consent.ts';
import type { Engine, RunConsole } from '../engine/engine.ts';
import type { OperationSpec } from '../engine/operation-spec.ts';
import { isPlanMissing, lockedBy } from '../lock/run-lock.ts';
import { runCommands } from '../progress/run-commands.ts';
import {
  newRunId,
  type RecordedRun,
  recordedRuns,
  throwNoRun,
  unfinishedRun,
  withProgress,
} from '../records/journal.ts';
import type { Plan } from '../records/plan.ts';
import { digestOf, programOptions, programsOf } from '../records/withheld-programs.ts';
import { refuseNewerNotes } from '../steps/application-notes.ts';
import { type ChangedOptions, nothingChanged, withChangedOptions } from './changed-options.ts';
import { claimWithLock, claimWithoutLock } from './status.ts';
import { withLocalPaths } from './this-system.ts';

export interface ResumableRun {
  readonly spec: OperationSpec;
  readonly run: string;
  /** Includes the progress known to this machine. */
  readonly plan: Plan;
  /** Describes the hooks and custom commands of a plan that does not come from the local journal. */
  readonly programs?: readonly string[];
  /** The digests of the programs that the stored plan withholds. `plan` has those that were given again. */
  readonly digests?: Plan['withheld'];
  /** Describes the local paths of another system that `plan` has replaced. */
  readonly moved?: readonly string[];
  /** What `resume --accept` accepts. `plan` includes it. */
  readonly consent?: Consent | undefined;
}

/**
 * Returns the run to resume, after ensuring that no other process owns it. `adopted` is the plan of unfinished work that
 * the cluster records without a lock; it gets a new run. Throws like `resumeRun`.
 */
export async function findResumableRun(
  console: RunConsole,
  spec: OperationSpec,
  takeOver: boolean,
  changed = nothingChanged,
  adopted?: Plan,
): Promise<ResumableRun> {
  const { cluster, stateDirectory } = console;
  const { names, held } = await spec.lock.read(cluster);
  const updatePlan = (plan: Plan, recorded: RecordedRun | undefined, lock: LockRecord | undefined) => {
    refuseOtherRun(console, plan);
    if (recorded !== undefined) refuseNewerNotes(stateDirectory, recorded.run, plan);
    const events = recorded?.events ?? [];
    const consent = changed.accepts ? lastOffer(events) : changed.consent;
    const updated = withChangedOptions(withProgress(plan, recorded, lock), events, { ...changed, consent });
    return { ...withLocalPaths(spec, updated), consent };
  };
  if (held === undefined) {
    if (adopted !== undefined) return { spec, run: newRunId(console.clock.now()), plan: adopted };
    const recorded = unfinishedRun(stateDirectory, spec, { cluster: cluster.name, members: names });
    if (recorded === undefined)
      return throwNoRun(spec.kind, spec.texts.noRun?.() ?? 'The history subcommand lists past runs.');
    if (!takeOver && (await claimWithoutLock(console, spec, recorded)) === 'gone') throw missingLockError(recorded);
    return { spec, run: recorded.run, ...updatePlan(recorded.plan, recorded, undefined) };
  }
  if (held.kind !== spec.kind) throw lockedBy(held);
  const recorded = recordedRuns(stateDirectory).find(({ run }) => run === held.run);
  if (!takeOver && claimWithLock(held, recorded) !== 'ours') throw lockedBy(held);
  if (takeOver) await assertOwnerGone(console, spec, held);
  const stored = recorded?.plan ?? (await spec.lock.readPlan(console.cluster, held));
  const { plan, moved, consent } = updatePlan(stored, recorded, held);
  return {
    spec,
    run: held.run,
    plan,
    moved,
    consent,
    digests: stored.withheld,
    ...(recorded === undefined && { programs: describePrograms(spec, withLocalPaths(spec, stored).plan) }),
  };
}

function describePrograms({ programs }: OperationSpec, plan: Plan): readonly string[] {
  return [...programsOf(plan.options), ...(programs?.(plan) ?? [])].flatMap(({ option, argv, where }) =>
    argv ? [describeProgram(option, argv, where)] : [],
  );
}

const describeProgram = (option: string, argv: readonly string[], where: string | undefined): string =>
  visible(
    `--${option}, on ${where === 'local' ? `this machine: ${commandHere(argv)}` : `the nodes: ${commandInSh(argv)}`}`,
  );

/**
 * Makes sure that the operator has given the withheld programs again, and asks if they differ. An abort runs no hook.
 * Throws UsageError.
 */
export async function requirePrograms(
  console: RunConsole,
  { run, plan, digests }: ResumableRun,
  action: 'resume' | 'abort',
  { programs: given = {} }: ChangedOptions,
): Promise<void> {
  const programs = programsOf(plan.options);
  const unplanned = Object.keys(given).find((name) => !programs.some(({ option }) => option === name));
  if (unplanned !== undefined && !isPlanMissing(plan))
    throw new UsageError(`run ${run} began without --${unplanned}`, {
      hint: 'Repeat the command without that option.',
    });
  const missing = programOptions.filter(
    (name) => plan.withheld?.[name] && (action === 'resume' || !name.startsWith('hook-')),
  );
  if (missing.length > 0) {
    const command = runCommands(commandOfRun(plan.options), console.address)[action];
    const options = missing.map((name) => `--${name}`);
    throw new UsageError(`run ${run} began with ${options.join(', ')}, which a take-over must give again`, {
      hint: `The cluster does not store these programs, because they may contain secrets. Nothing was changed.\nReplace PROGRAM in: ${command} --take-over ${options.map((option) => `${option} PROGRAM`).join(' ')}`,
    });
  }
  const others = programs.filter((one) => digests?.[one.option] && digests[one.option] !== digestOf(one, run));
  if (others.length === 0) return;
  const list = others.map(({ option, argv, where }) => `  ${describeProgram(option, argv, where)}`);
  if (
    !(await console.confirm(lines(`Run ${run} began with other programs than these:`, ...list, 'Use these instead?')))
  )
    throw new UsageError('not confirmed, so nothing was changed');
}

/** Asks before a stored plan's programs run. Call it before inspecting a node, which runs the version command. */
export async function confirmPrograms(console: RunConsole, { run, programs = [] }: ResumableRun): Promise<boolean> {
  if (programs.length === 0) return true;
  const lines = [`The stored plan of run ${visible(run)} has these programs:`, ...programs.map((line) => `  ${line}`)];
  // Without a terminal the question becomes an error, which hides whatever looks like a secret.
  const text = lines.join('\n');
  if (!console.person && hideSecrets(text) !== text)
    lines.push(
      'Parts of these programs are hidden. Run this command on a terminal to read them before you allow them.',
    );
  if (await console.confirm([...lines, 'Allow them to run?'].join('\n'))) return true;
  console.print('Nothing was changed: the run is still open.\n');
  return false;
}

/** Shows and journals a stored plan's programs, even if the run skipped the question, and its replaced paths. */
export function notePrograms(engine: Engine, { programs = [], moved = [] }: ResumableRun): void {
  for (const message of moved) engine.emit({ event: 'warning', message });
  for (const line of programs) engine.emit({ event: 'note', message: `the stored plan has ${line}` });
}

/** The local journal is stale: the cluster may have changed a lot since that run. */
function missingLockError({ run, plan }: RecordedRun): CheckFailed {
  return new CheckFailed(`the lock of run ${run} is gone from the cluster`, {
    hint: `Another account or machine ended the run, or the lock was removed, which can happen when a network partition heals. Start a new run. Only if you are certain that the run is unfinished: ${commandToType(commandOf[plan.options.kind], ['resume'], { 'take-over': true })}`,
  });
}

/** Throws Locked if the owner's heartbeat counter still increases. This is independent of clock differences. */
async function assertOwnerGone(
  { cluster, clock, signal }: RunConsole,
  spec: OperationSpec,
  held: LockRecord,
): Promise<void> {
  if (held.paused || isDeadHere(held)) return;
  await clock.sleep(heartbeatIntervalMs * 2.5, signal).catch((error: unknown) => {
    throw signal.aborted ? new Interrupted('interrupted: nothing was changed', { cause: error }) : error;
  });
  const { held: now, failure } = await spec.lock.read(cluster);
  // The owner may have stopped the cluster meanwhile.
  if (failure !== undefined) throw failure;
  if (now === undefined || now.beat === held.beat) return;
  throw new Locked(`run ${held.run} is still active: ${held.owner.user} on ${held.owner.host} is running it`, {
    hint: 'Stop that process first (it pauses at a resumable point), then take over.',
  });
}

/** Throws UsageError if -p or --to names something else than the open run. Each operation stores them in a part of its own. */
function refuseOtherRun({ address }: RunConsole, { options }: Plan): void {
  const part = asRecord(Object.values(options).find((one) => asRecord(one).vhost !== undefined));
  for (const [option, given] of Object.entries(address?.named ?? {})) {
    const own = part[option];
    if (given === undefined || own === undefined || given === own || given === part.into) continue;
    throw new UsageError(`the open run has --${option} "${own}", not "${given}", so nothing was changed`, {
      hint: `If you mean that run, repeat the command without --${option}.`,
    });
  }
}
