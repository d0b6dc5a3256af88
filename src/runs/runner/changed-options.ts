import { withoutQueues } from '../../checks/survey/baseline.ts';
import type { Override, RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { definedFields } from '../../run-options/declare.ts';
import { switchHookOf } from '../../run-options/queues.ts';
import { lines } from '../../text/advice.ts';
import { andMore } from '../../text/first-few.ts';
import { objectKey } from '../../text/object-key.ts';
import type { Consent } from '../engine/consent.ts';
import type { Engine } from '../engine/engine.ts';
import type { OperationSpec } from '../engine/operation-spec.ts';
import { type OperationFlags, overridesOf } from '../options/operation-flags.ts';
import type { RunEvent } from '../records/event.ts';
import { changeRecordedPlan } from '../records/journal.ts';
import type { Plan } from '../records/plan.ts';
import { type Programs, programOptions, withPrograms } from '../records/withheld-programs.ts';

/** The run options that `resume` and `abort` may change. */
export interface ChangedOptions extends Pick<RunOptions, 'timeouts' | 'overrides' | 'hookSwitch'> {
  /** The hooks and custom commands that a take-over was given. */
  readonly programs?: Programs;
  /** --accept was given. */
  readonly accepts?: boolean;
  /** What it accepts, once the run is found. */
  readonly consent?: Consent | undefined;
}

export const nothingChanged: ChangedOptions = { timeouts: {}, overrides: [] };

/** Reads the changed options from the flags. */
export const changedOptionsOf = (flags: OperationFlags & Programs, takeOver: boolean): ChangedOptions => ({
  timeouts: flags['state-timeout'] ?? {},
  overrides: overridesOf(flags),
  accepts: flags.accept === true,
  ...definedFields({ hookSwitch: switchHookOf(flags['hook-switch']) }),
  ...(takeOver && { programs: definedFields(Object.fromEntries(programOptions.map((name) => [name, flags[name]]))) }),
});

/** Returns the given options that have no effect on `resume` or `abort`, such as `--soak`. */
export function ignoredOnResume({ resumeReads = [] }: OperationSpec, given: readonly string[]): readonly string[] {
  const read = ['state-timeout', 'accept', 'take-over', 'detailed-exit-codes', 'progress', ...resumeReads];
  if (given.includes('take-over')) read.push(...programOptions, 'hook-on', 'commands-on');
  return given.filter((name) => !read.includes(name) && !name.startsWith('allow-')).map((name) => `--${name}`);
}

/**
 * Applies the option changes of earlier `resume` calls (from the journal) and of this call to the plan. Drops from the
 * baseline the queues that the operator confirmed as deleted on purpose.
 */
export function withChangedOptions(stored: Plan, events: readonly RunEvent[], changed: ChangedOptions): Plan {
  const plan = withGivenPrograms(stored, changed);
  const { options } = plan;
  const timeouts = events.map((event) => (event.event === 'note' ? event.timeouts : undefined));
  const journaled = events.flatMap((event) =>
    event.event === 'override' && (event.queues ?? event.findings) === undefined ? [event.override as Override] : [],
  );
  // What an earlier `resume` allowed for one hop must not cover the later ones. The run of that hop has kept it.
  const overrides = plan.way?.overrides ?? [...options.overrides, ...journaled];
  const accepted = events.flatMap((event) => (event.event === 'override' ? (event.queues ?? []) : []));
  const gone = accepted.map(objectKey);
  const earlier = plan.way
    ? []
    : [plan.accepted, ...events.map((one) => (one.event === 'override' ? one.findings : []))];
  const findings = [...new Set([...earlier, changed.consent?.findings].flatMap((some) => some ?? []))];
  return {
    ...plan,
    ...((findings.length > 0 || plan.accepted) && { accepted: findings }),
    ...(plan.baseline !== undefined && { baseline: withoutQueues(plan.baseline, gone) }),
    options: {
      ...options,
      timeouts: Object.assign({}, options.timeouts, ...timeouts, changed.timeouts) as RunOptions['timeouts'],
      overrides: [...new Set([...overrides, ...changed.overrides])],
    },
  };
}

function withGivenPrograms(stored: Plan, { programs, hookSwitch }: ChangedOptions): Plan {
  const plan = withPrograms(stored, { ...programs, 'hook-switch': hookSwitch?.argv });
  return hookSwitch ? { ...plan, options: { ...plan.options, hookSwitch } } : plan;
}

/** Journals the changed options for later calls of `resume`. */
export function journalChangedOptions(engine: Engine, changed: ChangedOptions): void {
  const { timeouts, overrides, accepts, consent, hookSwitch, programs = {} } = changed;
  if (hookSwitch || Object.keys(programs).length > 0)
    changeRecordedPlan(engine.file, (plan) => withGivenPrograms(plan, changed));
  const limits = Object.entries(timeouts).map(([state, seconds]) => `${state}=${seconds}`);
  if (limits.length > 0) {
    engine.emit({ event: 'note', message: `--state-timeout ${limits.join(',')} was given to resume`, timeouts });
  }
  for (const override of overrides) {
    engine.emit({ event: 'override', override, message: `--allow-${override} was given to resume` });
  }
  if (consent !== undefined) {
    const { override, findings } = consent;
    const shown = [...findings.slice(0, 10).map((one) => `  ${one}`), ...andMore(findings.length - 10, '  ')];
    engine.emit({
      event: 'override',
      override,
      findings,
      message: lines('you have accepted these findings, and the run pauses again for any other:', ...shown),
    });
  } else if (accepts) {
    const message =
      '--accept accepts nothing, because the last pause that this machine has recorded offered nothing to accept. The run checks again, and pauses for what it finds.';
    engine.emit({ event: 'warning', message });
  }
}
