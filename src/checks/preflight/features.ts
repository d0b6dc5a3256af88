import type { FeatureFlag } from '../../api/feature-flags.js';
import { isUpgrade } from '../../cluster/runs/run-kind.js';
import { checkStableFlags, enableFlagsText } from '../feature-flags.js';
import { runningVersions, sourceVersion, targetVersion } from '../survey/survey.js';
import { flagsRequiredBefore } from '../tables/features.js';
import { asBlocker, type Check, missingDataBlockers, type RunFinding, toVerdicts } from './verdict.js';

/** Checks that all stable feature flags, and those that the target version requires, are enabled. */
export const flags: Check = (survey, options) => {
  const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
  if (from === undefined) return [];
  const off = (survey.flags ?? []).filter(({ state }) => state === 'disabled');
  const required = to === undefined ? [] : flagsRequiredBefore(from, to);
  const missing = off.filter(({ name }) => required.includes(name ?? ''));
  const khepri = missing.filter(({ name }) => name === 'khepri_db');
  const needed = missing.filter((flag) => !khepri.includes(flag));
  const optional = off.filter((flag) => !missing.includes(flag));
  const stable = checkStableFlags(optional, runningVersions(survey)).map(asBlocker);
  const found: RunFinding[] = [
    ...missingDataBlockers(survey, 'flags'),
    ...(khepri.length === 0 ? [] : [khepriOff(to ?? '', enableFlagsText(khepri))]),
    ...(needed.length === 0 ? [] : [blocker(`${to} requires feature flags that are off: ${turnOn(needed)}`)]),
    ...stable.map(
      ({ message }): RunFinding => (isUpgrade(options.kind) ? blocker(message) : { level: 'warning', message }),
    ),
  ];
  return toVerdicts('flags', found, 'every stable feature flag is on');
};

/**
 * No option overrides this blocker. Observed in an upgrade from 4.0.5 to 4.3.6: the first node to start migrates the
 * metadata to Khepri, deletes the Mnesia tables on all nodes, then fails. After its rollback, Mnesia may recreate the
 * tables empty, losing all users and queues.
 */
const khepriOff = (to: string, turnOnText: string): RunFinding => ({
  level: 'blocker',
  message: `${to} keeps metadata only in Khepri, and khepri_db is off: the first upgraded node would migrate the metadata of all nodes, and a rollback may lose it. ${turnOnText}`,
});

const blocker = (message: string): RunFinding => ({ level: 'blocker', override: 'flags-off', message });

/** Returns the flag names and how to enable them. */
function turnOn(flags: readonly FeatureFlag[]): string {
  return `${flags.flatMap(({ name }) => name ?? []).join(', ')}. ${enableFlagsText(flags)}`;
}
