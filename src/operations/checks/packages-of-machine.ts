import { turnsOf } from '../node-standing.js';
import { type Check, type Finding, findings, listed } from './check.js';

/** All brokers on a machine share its packages. Upgrading one replaces the files of the others and may stop them. */
export const sharedPackages: Check = (survey, options) => {
  if (options.kind !== 'upgrade' || options.packages === 'command') return [];
  const found = turnsOf(survey, options).flatMap(({ name, probe }): readonly Finding[] => {
    const { others = [] } = probe ?? {};
    if (others.length === 0) return [];
    const message = `${listed(others)} ${others.length === 1 ? 'runs' : 'run'} on the same machine, with the same packages: an upgrade of this node would break or stop ${others.length === 1 ? 'that broker' : 'those brokers'}. Say how it is done: --packages command with --install-command, --stop-command, --start-command and --version-command`;
    return [{ level: 'blocker', node: name, message }];
  });
  return findings('packages', found, '', false);
};
