import { printJson } from '../../api/json.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import type { Settings } from '../../queues/quorum/settings.ts';
import { intendedArgument } from '../../queues/rules/arguments.ts';
import type { MigrationRunPlan } from '../../runs/migration/options.ts';
import { type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.ts';

/** The command line of `change-queue`. */
export interface Change {
  readonly vhost: string;
  readonly name?: string | undefined;
  readonly pattern?: string | undefined;
  readonly queueType?: string | undefined;
  /** The arguments to add or change, as JSON text that keeps large numbers exact. */
  readonly set: string;
  readonly unset: readonly string[];
}

export interface ChangeRunOptions extends RunOptions {
  /** Absent in a run that takes up a change whose lock was removed. */
  readonly change?: Change;
}

export interface ChangePlan extends MigrationRunPlan {
  readonly options: ChangeRunOptions;
}

export interface ChangeFlags extends OperationFlags {
  readonly vhost: string | undefined;
  readonly pattern: RegExp | undefined;
  readonly 'queue-type': string | undefined;
  readonly set: readonly (readonly [key: string, value: unknown])[];
  readonly unset: readonly string[];
}

/** Throws UsageError. */
export function changeOptionsOf(flags: ChangeFlags, [name]: readonly string[]): ChangeRunOptions {
  const { vhost = '/', pattern, 'queue-type': queueType, unset } = flags;
  if (name === undefined && pattern === undefined)
    throw new UsageError('missing name of the queue', {
      hint: 'Give QUEUE or --pattern. For a run in progress: status, resume, abort',
    });
  if (name !== undefined && pattern !== undefined)
    throw new UsageError('a queue and --pattern cannot be used together');
  const keys = [...flags.set.map(([key]) => key), ...unset];
  if (keys.length === 0 && queueType === undefined)
    throw new UsageError('no change was given', { hint: 'Add --set KEY=VALUE, --unset KEY or --queue-type TYPE.' });
  const repeated = keys.find((key, at) => keys.indexOf(key) < at);
  if (repeated !== undefined) throw new UsageError(`the argument ${repeated} is given twice`);
  if (keys.includes('x-queue-type'))
    throw new UsageError('x-queue-type has its own option', {
      hint: 'Use --queue-type classic or --queue-type quorum.',
    });
  const set: Settings = Object.fromEntries(flags.set);
  const ignored = Object.keys(set).find(intendedArgument);
  if (ignored !== undefined)
    throw new UsageError(`the broker ignores ${ignored}`, { hint: `Did you mean ${intendedArgument(ignored)}?` });
  const change = { vhost, name, pattern: pattern?.source, queueType, set: printJson(set), unset };
  return { ...runOptionsOf('change-queue', flags), change };
}
