import { type AskedOptions, overridesOf, timeoutsOf } from './asked-options.js';
import type { RunEvent } from './event.js';
import type { Plan } from './plan.js';
import type { Override, RunOptions } from './run-options.js';
import { withoutQueues } from './take-baseline.js';

/** What `resume` and `abort` may change of the options that a run was planned with. */
export type ChangedOptions = Pick<RunOptions, 'timeouts' | 'overrides'>;

export const nothingChanged: ChangedOptions = { timeouts: {}, overrides: [] };

/** As they were typed. Throws UsageError for a state that does not exist. */
export const changedOptionsOf = (flags: Partial<AskedOptions>): ChangedOptions => ({
  timeouts: timeoutsOf(flags['state-timeout'] ?? {}),
  overrides: overridesOf(flags),
});

/** Options that are fixed when a run is planned, with their values where they are not given. */
const fixedOptions: Partial<AskedOptions> = {
  ...{ to: undefined, nodes: undefined, canary: undefined, soak: undefined, 'backup-dir': undefined },
  ...{ 'cold-backup': false, 'hook-before': undefined, 'hook-after': undefined, 'hook-on': 'local' },
  ...{ packages: 'auto', 'install-command': undefined, 'stage-command': undefined, 'stop-command': undefined },
  ...{ 'start-command': undefined, 'version-command': undefined, 'commands-on': 'node', hold: false },
  ...{ 'parallel-stage': 5, 'feature-flags': 'ask', khepri: false, 'sync-mirrors': false, 'with-replicas': false },
};

/** Those that were given to `resume` or `abort`, where they change nothing: `--soak`. */
export const fixedOptionsIn = (flags: Partial<AskedOptions>): readonly string[] =>
  Object.entries(fixedOptions).flatMap(([name, usual]) => {
    const value = flags[name as keyof AskedOptions];
    return value === undefined || value === usual ? [] : [`--${name}`];
  });

/**
 * The plan with the options that earlier calls of `resume` changed, by the journal, and with those that change now; without
 * the queues of which the operator has said that they were deleted on purpose.
 */
export function withChangedOptions(plan: Plan, events: readonly RunEvent[], now: ChangedOptions): Plan {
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
      timeouts: Object.assign({}, options.timeouts, ...timeouts, now.timeouts) as RunOptions['timeouts'],
      overrides: [...new Set([...options.overrides, ...overrides, ...now.overrides])],
    },
  };
}
