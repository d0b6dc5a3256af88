import { commandToType } from '../../advice.js';
import { inSeveralHops, upgradeCommand } from '../../cluster/runs/command-line.js';
import { isUpgrade } from '../../cluster/runs/run-kind.js';
import { isErlangOnly } from '../../cluster/runs/run-options.js';
import { erlangRuntime, isErlangPackage } from '../../machines/packages/erlang-packages.js';
import { comparePackageVersions, type Package } from '../../machines/packages/package-manager.js';
import { compareVersions, seriesOf } from '../../versions/capabilities.js';
import { hasKhepri } from '../../versions/khepri.js';
import {
  checkUpgradePath,
  isBeyondTables,
  olderPatchWarnings,
  type PathFacts,
  pathWarnings,
} from '../../versions/upgrade-path.js';
import { errorWithHint, joinNames } from '../finding.js';
import type { Survey } from '../survey/survey.js';
import { type MemberSurvey, pendingMembers, runningVersions, sourceVersion, targetVersion } from '../survey/survey.js';
import { distinctVersions } from '../versions.js';
import { type Check, type RunFinding, toVerdicts } from './verdict.js';

/** All members run one version or, in a half-done upgrade, the source and target versions. */
export const versions: Check = (survey, options) => {
  const running = runningVersions(survey);
  const others = running.filter((version) => version !== targetVersion(survey, options));
  const text = running.join(' and ');
  const seenAll = survey.members.every(({ overview }) => overview !== undefined);
  if (!isUpgrade(options.kind)) {
    const message = `members run ${text}: an upgrade is unfinished. Finish it soon: ${upgradeTo(running.at(-1))}`;
    const mixed: RunFinding[] = others.length > 1 ? [{ level: 'warning', message }] : [];
    const hidden = survey.members.flatMap((member) => hiddenUpgrade(member, factsOf(survey)));
    return toVerdicts('versions', [...mixed, ...hidden], `all run ${text}`, seenAll);
  }
  const present = distinctVersions([...running, ...survey.members.map(({ installed }) => installed?.rabbitmq)]);
  if (isErlangOnly(options) && present.length > 1) {
    const both = upgradeCommand(options, { to: present.at(-1) }, ['plan']);
    const message = `members run or have installed RabbitMQ ${present.join(' and ')}, so Erlang cannot be upgraded alone. Upgrade both: ${both}`;
    return toVerdicts('versions', [{ level: 'blocker', message }], '');
  }
  const message = `members run ${text}: finish that upgrade first: ${upgradeTo(running.at(-1))}`;
  return toVerdicts('versions', others.length > 1 ? [{ level: 'blocker', message }] : [], `all run ${text}`, seenAll);
};

const upgradeTo = (version: string | undefined): string => commandToType('rolling-upgrade', [], { to: version });

/** A restart starts the installed version, which may differ from the running one. */
function hiddenUpgrade({ name, overview, installed }: MemberSurvey, facts: PathFacts): readonly RunFinding[] {
  const [from, to] = [overview?.rabbitmq_version, installed?.rabbitmq];
  if (from === undefined || to === undefined || compareVersions(from, to) === 0) return [];
  const message = `runs ${from}, but the package on disk is ${installed?.version}: a restart starts that version`;
  const { kind } = checkUpgradePath(from, to, facts);
  if (kind === 'legal') {
    return [
      {
        level: 'warning',
        node: name,
        message: `${message}. To check that upgrade: ${commandToType('rolling-upgrade', ['plan'], { to })}`,
      },
    ];
  }
  const refused = `${message}, which ${kind === 'unknown' ? 'rabbitctl does not know' : 'is not supported'}. Reinstall the package of ${from}`;
  return [{ level: 'blocker', node: name, message: refused, override: 'unsupported-path' }];
}

/** RabbitMQ supports the upgrade path, and no node is downgraded. */
export const path: Check = (survey, options) => {
  const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
  const highest = runningVersions(survey).at(-1);
  if (from === undefined || highest === undefined || to === undefined) return [];
  if (checkUpgradePath(highest, to, factsOf(survey)).kind === 'downgrade') {
    const message = `${highest} → ${to} is a downgrade, which RabbitMQ does not support. To roll back, create a new cluster or restore earlier backups of all nodes`;
    return toVerdicts('path', [{ level: 'blocker', message }], '');
  }
  const lower = pendingMembers(survey, options).flatMap(lowerRevision);
  if (lower.length > 0) return toVerdicts('path', lower, '');
  const fullStop = options.kind === 'upgrade-all-at-once';
  const warnings = pathWarnings(from, to, fullStop).map(
    (message): RunFinding => ({
      level: 'warning',
      message,
      ...(olderPatchWarnings(from, to).includes(message) && { minor: true }),
    }),
  );
  const judged = checkUpgradePath(from, to, { ...factsOf(survey), fullStop });
  if (judged.kind === 'unknown') {
    const message = `${from} → ${to} is unknown: this version of rabbitctl does not know RabbitMQ ${seriesOf(to)}. Update rabbitctl, or check in the release notes that RabbitMQ supports this upgrade`;
    // An operator who accepts an unsupported path also accepts an unknown one.
    const override = options.overrides.includes('unsupported-path') ? 'unsupported-path' : 'unknown-series';
    return toVerdicts('path', [{ level: 'blocker', message, override }, ...warnings], '');
  }
  if (judged.kind === 'illegal') {
    const label = isBeyondTables(to) ? 'the path, whose last hop is unknown' : 'the supported path';
    const way = judged.chain.length > 0 ? `; ${label}: ${judged.chain.join(' → ')}` : '';
    const inHops = upgradeCommand(options, inSeveralHops, ['plan']);
    const how = options.byEngine ? 'Run one upgrade for each hop' : `To take these hops with one command: ${inHops}`;
    const advice = way === '' || options.via === 'auto' ? '' : `\n${how}`;
    const message = `${from} → ${to} is not supported: ${judged.reason}${way}${advice}`;
    return toVerdicts('path', [{ level: 'blocker', message, override: 'unsupported-path' }, ...warnings], '');
  }
  return toVerdicts('path', warnings, `${from} → ${to} is supported`);
};

/** Detects an older package revision of the same RabbitMQ version. */
function lowerRevision({ name, installed, candidate }: MemberSurvey): readonly RunFinding[] {
  const [has = ''] = installed?.version.split(' ') ?? [];
  if (!/^\d/.test(has) || candidate === undefined || comparePackageVersions(candidate, has) >= 0) return [];
  return [
    {
      level: 'blocker',
      node: name,
      message: `${has} → ${candidate} is a downgrade of the package. Specify a higher version with --to`,
    },
  ];
}

const factsOf = ({ flags }: Survey) => ({ khepri: hasKhepri({ flags }) });

/** Checks that every host can install the same package from its repository. */
export const packages: Check = (survey, options) => {
  // The check `reach` refuses such a node, which has no packages.
  const isImage = ({ probe }: MemberSurvey) => probe?.runner === 'container' && options.packages !== 'command';
  const turns = pendingMembers(survey, options).filter((member) => !isImage(member));
  if (!isUpgrade(options.kind) || turns.length === 0) return [];
  const found = turns.flatMap(({ name, problems, changes = [], pinned = [] }): readonly RunFinding[] => [
    ...problems
      .filter(({ what }) => what === 'candidate' || what === 'packages')
      .map(({ error }) => ({ level: 'blocker' as const, node: name, message: errorWithHint(error) })),
    ...changes
      .filter(({ to }) => to === undefined)
      .map((change) => ({ level: 'warning' as const, node: name, message: `${change.name} will be removed` })),
    ...pinWarnings(name, pinned),
  ]);
  const candidates = [...new Set(turns.flatMap(({ candidate }) => candidate ?? []))];
  if (candidates.length > 1 && !isErlangOnly(options)) {
    const message = `hosts would get different packages: ${candidates.join(', ')}. Specify the exact version with --to`;
    found.push({ level: 'blocker', message });
  }
  const held = turns.filter(({ installed }) => installed?.held === true).map(({ name }) => name);
  const note = held.length === 0 ? '' : `; it is held on ${held.join(', ')}, and the hold will be restored`;
  if (options.byEngine) return toVerdicts('packages', found, '');
  const subject = isErlangOnly(options) ? `Erlang ${options.erlang}` : candidates.join('') || 'it';
  return toVerdicts(
    'packages',
    found,
    `every host can install ${subject}${note}`,
    turns.every(({ installed }) => installed !== undefined),
  );
};

/** Warns of the older versions that a pin would bring back. One package stands for all parts of Erlang. */
export function pinWarnings(node: string, pinned: readonly Package[]): readonly RunFinding[] {
  const runtime = erlangRuntime(pinned);
  const shown = pinned.filter((one) => runtime === undefined || one === runtime || !isErlangPackage(one.name));
  if (shown.length === 0) return [];
  const names = joinNames(shown.map(({ name, version }) => `${name} ${version}`));
  const message = `an apt pin with priority 1000 or more prefers ${names}: a later apt-get upgrade would downgrade the node. Change the pin in /etc/apt/preferences or /etc/apt/preferences.d`;
  return [{ level: 'warning', node, message }];
}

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

/** In a full stop, mixed versions of RabbitMQ matter only if the run does not end them. */
export const lastingVersions: Check = (survey, options) => (isErlangOnly(options) ? versions(survey, options) : []);
