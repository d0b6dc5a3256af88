import { commandToType } from '../../advice.js';
import type { FeatureFlag } from '../../api/feature-flags.js';
import { checkDeprecatedFeatures } from '../../checks/deprecated-features.js';
import { checkStableFlags, enableFlagsText } from '../../checks/feature-flags.js';
import type { HealthFinding } from '../../checks/finding.js';
import { settingsOf } from '../../checks/tables/config-settings.js';
import { deniedSince, flagsRequiredBefore } from '../../checks/tables/features.js';
import { compareVersions } from '../../cluster/capabilities.js';
import type { Survey } from '../engine/survey.js';
import {
  answeringMembers,
  asBlocker,
  type Check,
  missingDataBlockers,
  type RunFinding,
  toVerdicts,
} from './verdict.js';
import { runningVersions, sourceVersion, targetVersion } from './versions.js';

/** P5: checks that all stable feature flags, and those that the target version requires, are enabled. */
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
      ({ message }): RunFinding => (options.kind === 'upgrade' ? blocker(message) : { level: 'warning', message }),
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

/** P13 (3.13+): features in use that the target denies, unless every node permits them. */
export const deprecatedFeatures: Check = async (survey, options) => {
  const to = targetVersion(survey, options);
  const [via] = answeringMembers(survey.members);
  if (to === undefined || via === undefined) return [];
  const used = await checkDeprecatedFeatures(via.member);
  if (used === undefined) return [];
  const found = used.map((feature) => deprecationFinding(feature, to, survey));
  return toVerdicts('deprecated-features', found, 'no deprecated feature is in use');
};

function deprecationFinding({ names = [], message }: HealthFinding, to: string, survey: Survey): RunFinding {
  const [name = ''] = names;
  const denial = deniedSince[name];
  if (denial === undefined || compareVersions(to, denial.since) < 0) {
    return { level: 'warning', message };
  }
  const permission = `deprecated_features.permit.${name}`;
  if (denial.gone === undefined && isPermitted(permission, survey)) {
    return { level: 'warning', message: `${name} is in use, and ${to} allows it only while ${permission} is true` };
  }
  const alternative = denial.gone === undefined ? `, or set ${permission} = true on every node first` : '';
  return {
    ...{ level: 'blocker', override: 'deprecated-features' },
    message: `${name} is in use, and ${to} denies it (${denial.source}). Stop using it${alternative}. List the features in use: ${commandToType('list_deprecated_features', [], { used: true })}`,
  };
}

const isPermitted = (permission: string, { members }: Survey): boolean =>
  members.every(
    ({ files }) =>
      files !== undefined && settingsOf(files).some(({ name, value }) => name === permission && value === 'true'),
  );
