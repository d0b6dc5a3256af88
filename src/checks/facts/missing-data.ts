import type { Overview } from '../../api/overview.ts';
import { type CheckName, joinNames, type Outcome, outcome } from '../finding.ts';

export { hiddenVhosts } from '../../cluster/visibility.ts';

export const hiddenVhostsReason = (names: readonly string[]): string =>
  `the user has no access to the virtual host${names.length === 1 ? '' : 's'} ${joinNames(names)}`;

/** Marks the checks as not checked, if there are `hidden` virtual hosts. */
export const notCheckedIn = (hidden: readonly string[], checks: readonly CheckName[]): Outcome =>
  outcome(
    [],
    hidden.length === 0 ? [] : checks.map((check) => ({ check, reason: hiddenVhostsReason(hidden), hidden })),
  );

/** The reason for both `management.disable_stats` and `management_agent.disable_metrics_collector`. */
export const statisticsOff = 'the management statistics are off';

export const queueWithoutStatistics = 'a queue that is down or new has no statistics';

export const whyNoRates = ({ disable_stats: isOff }: Overview): string =>
  isOff === true ? statisticsOff : 'the setting management.rates_mode is none';
