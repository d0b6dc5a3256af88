import { commandToType } from '../../advice.js';
import { flagsRequiredBefore } from '../tables/required-flags.js';
import { type Check, type Finding, findings, notHad } from './check.js';
import { runningVersions, sourceVersion, targetVersion } from './target-version.js';

/** P5: checks that all stable feature flags, and those that the target version requires, are enabled. */
export const flags: Check = (survey, options) => {
  const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
  if (from === undefined) return [];
  const off = (survey.flags ?? []).filter(({ state }) => state === 'disabled');
  const required = to === undefined ? [] : flagsRequiredBefore(from, to);
  const missing = off.filter(({ name }) => required.includes(name ?? ''));
  const khepri = missing.filter(({ name }) => name === 'khepri_db');
  const needed = missing.filter((flag) => !khepri.includes(flag));
  // In a mixed-version cluster, the newer version's flags cannot be enabled yet.
  const mixed = runningVersions(survey).length > 1;
  const stable = off.filter((flag) => !mixed && flag.stability === 'stable' && !missing.includes(flag));
  const found: Finding[] = [
    ...notHad(survey, 'flags'),
    ...(khepri.length === 0 ? [] : [khepriOff(to ?? '', enableFlagsText(khepri))]),
    ...(needed.length === 0 ? [] : [blocker(`${to} requires feature flags that are off: ${turnOn(needed)}`)]),
    ...(stable.length === 0 ? [] : [stableOff(turnOn(stable), options.kind === 'upgrade')]),
  ];
  return findings('flags', found, 'every stable feature flag is on');
};

/**
 * No option overrides this blocker. Observed in an upgrade from 4.0.5 to 4.3.6: the first node to start migrates the
 * metadata to Khepri, deletes the Mnesia tables on all nodes, then fails. After its rollback, Mnesia may recreate the
 * tables empty, losing all users and queues.
 */
const khepriOff = (to: string, turnOnText: string): Finding => ({
  level: 'blocker',
  message: `${to} keeps metadata in Khepri alone, and khepri_db is off: the first node that has it would move the metadata of all nodes, and the way back may lose them. ${turnOnText}`,
});

const blocker = (message: string): Finding => ({ level: 'blocker', override: 'flags-off', message });

function stableOff(flags: string, upgrade: boolean): Finding {
  const message = `stable feature flags are off: ${flags}`;
  return upgrade ? blocker(message) : { level: 'warning', message };
}

/** Returns the flag names and how to enable them. */
function turnOn(flags: readonly FlagToTurnOn[]): string {
  return `${flags.flatMap(({ name }) => name ?? []).join(', ')}. ${enableFlagsText(flags)}`;
}

interface FlagToTurnOn {
  readonly name?: string;
  readonly stability?: string;
}

/** Returns the commands that enable the flags. Experimental flags (khepri_db before 4.2) need --experimental. */
export function enableFlagsText(flags: readonly FlagToTurnOn[]): string {
  const commands = flags.map(({ name = 'NAME', stability }) =>
    commandToType('enable_feature_flag', [name], { experimental: stability === 'experimental' }),
  );
  return `Turn them on when all nodes are up:\n${commands.join('\n')}`;
}
