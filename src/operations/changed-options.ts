import { type OperationFlags, overridesOf, timeoutsOf } from './asked-options.js';
import type { RunEvent } from './event.js';
import type { Plan } from './plan.js';
import type { Override, RunOptions } from './run-options.js';
import { withoutQueues } from './take-baseline.js';

/** The run options that `resume` and `abort` may change. */
export type ChangedOptions = Pick<RunOptions, 'timeouts' | 'overrides'>;

export const nothingChanged: ChangedOptions = { timeouts: {}, overrides: [] };

/** Reads the changed options from the flags. Throws UsageError for an unknown state. */
export const changedOptionsOf = (flags: Partial<OperationFlags>): ChangedOptions => ({
  timeouts: timeoutsOf(flags['state-timeout'] ?? {}),
  overrides: overridesOf(flags),
});

/** Options that are fixed when a run is planned, with their defaults. */
const fixedOptions: Partial<OperationFlags> = {
  ...{ to: undefined, nodes: undefined, canary: undefined, soak: undefined, 'backup-dir': undefined },
  ...{ 'cold-backup': false, 'hook-before': undefined, 'hook-after': undefined, 'hook-on': 'local' },
  ...{ packages: 'auto', 'install-command': undefined, 'stage-command': undefined, 'stop-command': undefined },
  ...{ 'start-command': undefined, 'version-command': undefined, 'commands-on': 'node', hold: false },
  ...{ 'parallel-stage': 5, 'feature-flags': 'ask', khepri: false, 'sync-mirrors': false, 'with-replicas': false },
};

/** Returns the given options that have no effect on `resume` or `abort`, such as `--soak`. */
export const fixedOptionsIn = (flags: Partial<OperationFlags>): readonly string[] =>
  Object.entries(fixedOptions).flatMap(([name, defaultValue]) => {
    const value = flags[name as keyof OperationFlags];
    return value === undefined || value === defaultValue ? [] : [`--${name}`];
  });

/**
 * Applies the option changes of earlier `resume` calls (from the journal) and of this call to the plan. Drops from the
 * baseline the queues that the operator confirmed as deleted on purpose.
 */
export function withChangedOptions(plan: Plan, events: readonly RunEvent[], changed: ChangedOptions): Plan {
  const { options } = plan;
  const timeouts = events.map((event) => (event.event === 'note' ? event.timeouts : undefined));
  const overrides = events.flatMap((event) =>
    event.event === 'override' && event.queues === undefined ? [event.override as Override] : [],
  );
  const accepted = events.flatMap((event) => (event.event === 'override' ? (event.queues ?? []) : []));
  const gone = accepted.map(({ vhost, name }) => `${vhost}\0${name}`);
  return {
    ...plan,
    ...(plan.baseline !== undefined && { baseline: withoutQueues(plan.baseline, gone) }),
    options: {
      ...options,
      timeouts: Object.assign({}, options.timeouts, ...timeouts, changed.timeouts) as RunOptions['timeouts'],
      overrides: [...new Set([...options.overrides, ...overrides, ...changed.overrides])],
    },
  };
}
