import { isUpgrade } from '../../cluster/runs/run-kind.js';
import { errorWithHint, joinNames } from '../message-parts.js';
import { pendingMembers } from '../survey/node-progress.js';
import { type Check, type RunFinding, toVerdicts } from './verdict.js';

/** Checks that every host can install the same package from its repository. */
export const packages: Check = (survey, options) => {
  const turns = pendingMembers(survey, options);
  if (!isUpgrade(options.kind) || turns.length === 0) return [];
  const found = turns.flatMap(({ name, problems, changes = [] }): readonly RunFinding[] => [
    ...problems
      .filter(({ what }) => what === 'candidate' || what === 'packages')
      .map(({ error }) => ({ level: 'blocker' as const, node: name, message: errorWithHint(error) })),
    ...changes
      .filter(({ to }) => to === undefined)
      .map((change) => ({ level: 'warning' as const, node: name, message: `${change.name} will be removed` })),
  ]);
  const candidates = [...new Set(turns.flatMap(({ candidate }) => candidate ?? []))];
  if (candidates.length > 1) {
    const message = `hosts would get different packages: ${candidates.join(', ')}. Specify the exact version with --to`;
    found.push({ level: 'blocker', message });
  }
  const held = turns.filter(({ installed }) => installed?.held === true).map(({ name }) => name);
  const note = held.length === 0 ? '' : `; it is held on ${held.join(', ')}, and the hold will be restored`;
  return toVerdicts('packages', found, `every host can install ${candidates.join('') || 'it'}${note}`);
};

/** All brokers on a machine share its packages. Upgrading one replaces the files of the others and may stop them. */
export const sharedPackages: Check = (survey, options) => {
  if (!isUpgrade(options.kind) || options.packages === 'command') return [];
  const found = pendingMembers(survey, options).flatMap(({ name, probe }): readonly RunFinding[] => {
    const stopsToo = (other: string) =>
      options.kind === 'upgrade-all-at-once' && survey.members.some((member) => member.name === other);
    const others = (probe?.others ?? []).filter((other) => !stopsToo(other));
    if (others.length === 0) return [];
    const message = `${joinNames(others)} ${others.length === 1 ? 'runs' : 'run'} on the same machine, with the same packages: an upgrade of this node would break or stop ${others.length === 1 ? 'that broker' : 'those brokers'}. Specify your own commands: --packages command with --install-command, --stop-command, --start-command and --version-command`;
    return [{ level: 'blocker', node: name, message }];
  });
  return toVerdicts('packages', found, '', false);
};
