import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import { intendedArgument } from '../../queues/rules/arguments.ts';
import type { GivenChange } from '../../run-options/queues.ts';
import { type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.ts';

/** The command line of `change-queue`. */
export type Change = NonNullable<RunOptions['change']>;

export type ChangeFlags = OperationFlags & GivenChange;

/** Throws UsageError. */
export function changeOptionsOf(flags: ChangeFlags, names: readonly string[]): RunOptions {
  const [name] = names;
  const { pattern, 'queue-type': queueType, set = [], unset = [] } = flags;
  if (name === undefined && pattern === undefined)
    throw new UsageError('missing name of the queue', {
      hint: 'Give QUEUE or --pattern. For a run in progress: status, resume, abort',
    });
  if (name !== undefined && pattern !== undefined)
    throw new UsageError('a queue and --pattern cannot be used together');
  const keys = [...set.map(([key]) => key), ...unset];
  if (keys.length === 0 && queueType === undefined)
    throw new UsageError('no change was given', { hint: 'Add --set KEY=VALUE, --unset KEY or --queue-type TYPE.' });
  const repeated = keys.find((key, at) => keys.indexOf(key) < at);
  if (repeated !== undefined) throw new UsageError(`the argument ${repeated} is given twice`);
  if (keys.includes('x-queue-type'))
    throw new UsageError('x-queue-type has its own option', {
      hint: 'Use --queue-type classic or --queue-type quorum.',
    });
  const ignored = set.map(([key]) => key).find(intendedArgument);
  if (ignored !== undefined)
    throw new UsageError(`the broker ignores ${ignored}`, { hint: `Did you mean ${intendedArgument(ignored)}?` });
  return runOptionsOf('change-queue', flags, names);
}
