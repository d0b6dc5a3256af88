// Converts what earlier releases stored, as it is read. A converted plan or record is stored again, so each conversion
// must leave its own result alone.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Override } from '../../cluster/stored-runs/run-options.ts';
import { relaxedCheckSetting } from '../../queues/quorum/redeclaration.ts';
import { settingFileName } from '../../text/advice.ts';
import type { RunEvent } from './event.ts';
import type { Plan } from './plan.ts';
import type { WayStep } from './way.ts';

/** Every new plan is stored with this, because 0.1.0 stored the same plan for jobs with other names. */
export const planMark = { jobsByNode: true } as const;

type StoredPlan = Plan & Partial<typeof planMark> & { readonly options: { readonly restores?: readonly string[] } };

/** Returns a stored plan in today's format. `directory` has the files of the run, if this machine began it. */
export function currentPlan(plan: StoredPlan, directory?: string): Plan {
  const { options, way, nodes, members, jobsByNode } = plan;
  const renamed = (names: readonly string[]) => names.flatMap((name) => currentOverride(name, plan));
  const hasOtherJobs =
    !jobsByNode && [...members, ...nodes.map(({ name }) => name)].some((name) => !/^rabbit@/.test(name));
  const finishedSteps = (way?.steps ?? [])
    .map((_, index) => index + 1)
    .filter((number) => directory && existsSync(join(directory, `restarted-in-step-${number}`)));
  return {
    ...plan,
    ...(finishedSteps.length > 0 && { finishedSteps }),
    options: { ...options, overrides: renamed(options.overrides) },
    ...(hasOtherJobs && { jobsNamedAfter: 'rabbit' }),
    ...(options.restores?.includes('data') && { offline: true }),
    ...(way && {
      way: { steps: way.steps.map(currentStep), overrides: renamed(way.overrides) },
    }),
  };
}

function currentStep(step: WayStep): WayStep {
  switch (step.state) {
    case 'relaxed-check':
      return { ...step, files: step.files ?? [settingFileName(relaxedCheckSetting)] };
    case 'migrate':
      // The operator has confirmed the defaults of that time.
      return { ...step, conversion: step.conversion ?? { defaultQueueType: 'quorum', deliveryLimit: 'default' } };
    case 'policies':
      return {
        ...step,
        policies: step.policies.map((one) => ({ ...one, replacements: one.replacements ?? [one.name] })),
      };
    default:
      return step;
  }
}

/** Returns the events of a run in today's format. */
export const currentEvents = (events: readonly RunEvent[], plan: Plan): readonly RunEvent[] =>
  events.flatMap((event): RunEvent[] =>
    event.event === 'override'
      ? currentOverride(event.override, plan).map((override) => ({ ...event, override }))
      : [event],
  );

/** `missing-messages` never allowed the stop of a node to delete messages, so an upgrade asks again at its migration. */
function currentOverride(name: string, { options }: Plan): Override[] {
  if (name !== 'missing-messages') return [name as Override];
  return options.kind === 'migrate-queues' ? ['message-loss'] : [];
}

/** The fields of a migration's record that its conversion reads. */
interface StoredMigration {
  readonly version?: number;
  readonly way: string;
  readonly done: readonly string[];
  readonly access?: object | undefined;
  readonly deleting?: readonly string[];
  readonly counted?: readonly number[] | undefined;
  readonly missing?: number;
  readonly arrived?: number | undefined;
}

/** Returns the record of a migration in today's format. */
export function currentMigration<Migration extends StoredMigration>(record: Migration): Migration {
  const { version, way, done, access, deleting, counted, missing = 0, arrived } = record;
  if (version !== undefined || way !== 'in-place') return record;
  // These runs did not note their deletions. To assume one would put a queue at risk that was never proven empty.
  if (done.includes('move-out') && !done.includes('replace') && access && !deleting)
    return { ...record, mayHaveDeleted: true };
  if (done.includes('move-in') && counted && arrived === undefined)
    return { ...record, arrived: counted.reduce((total, count) => total + count, 0) - missing };
  return record;
}
