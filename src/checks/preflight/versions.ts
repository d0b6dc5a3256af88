import { commandToType } from '../../advice.js';
import { compareVersions } from '../../cluster/capabilities.js';
import { isUpgrade } from '../../cluster/runs/run-kind.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { comparePackageVersions } from '../../ssh/packages/package-manager.js';
import { errorWithHint, joinNames } from '../finding.js';
import { type MemberSurvey, pendingMembers, runningVersions, sourceVersion, targetVersion } from '../survey/survey.js';
import { checkUpgradePath, lastKnownPatchBefore, type PathFacts, pathWarnings } from '../tables/upgrade-path.js';
import { erlangRange, isErlangSupported, unmetErlangMinimum } from '../tables/version-requirements.js';
import { type Check, type RunFinding, toVerdicts } from './verdict.js';

/** All members run one version or, in a half-done upgrade, the source and target versions. */
export const versions: Check = (survey, options) => {
  const running = runningVersions(survey);
  const others = running.filter((version) => version !== targetVersion(survey, options));
  const text = running.join(' and ');
  if (!isUpgrade(options.kind)) {
    const message = `members run ${text}: an upgrade is unfinished. Finish it soon: ${upgradeTo(running.at(-1))}`;
    const mixed: RunFinding[] = others.length > 1 ? [{ level: 'warning', message }] : [];
    const hidden = survey.members.flatMap((member) => hiddenUpgrade(member, factsOf(survey)));
    return toVerdicts('versions', [...mixed, ...hidden], `all run ${text}`);
  }
  const message = `members run ${text}: finish that upgrade first: ${upgradeTo(running.at(-1))}`;
  return toVerdicts('versions', others.length > 1 ? [{ level: 'blocker', message }] : [], `all run ${text}`);
};

const upgradeTo = (version: string | undefined): string => commandToType('rolling-upgrade', [], { to: version });

/** A restart starts the installed version, which may differ from the running one. */
function hiddenUpgrade({ name, overview, installed }: MemberSurvey, facts: PathFacts): readonly RunFinding[] {
  const [from, to] = [overview?.rabbitmq_version, installed?.rabbitmq];
  if (from === undefined || to === undefined || compareVersions(from, to) === 0) return [];
  const message = `runs ${from}, but the package on disk is ${installed?.version}: a restart starts that version`;
  if (checkUpgradePath(from, to, facts).kind === 'legal') {
    return [
      {
        level: 'warning',
        node: name,
        message: `${message}. To check that upgrade: ${commandToType('rolling-upgrade', ['plan'], { to })}`,
      },
    ];
  }
  const refused = `${message}, which is not supported. Reinstall the package of ${from}`;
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
  const warnings = pathWarnings(from, to, fullStop).map((message): RunFinding => ({ level: 'warning', message }));
  const judged = checkUpgradePath(from, to, { ...factsOf(survey), fullStop });
  if (judged.kind === 'illegal') {
    const way = judged.chain.length > 0 ? `; the supported path: ${judged.chain.join(' → ')}` : '';
    const message = `${from} → ${to} is not supported: ${judged.reason}${way}`;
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

const factsOf = ({ flags = [] }: { readonly flags: readonly { name?: string; state?: string }[] | undefined }) => ({
  khepri: flags.some(({ name, state }) => name === 'khepri_db' && state === 'enabled'),
});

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

/**
 * Checks the Erlang version that will run the broker: installed by the run, or already on disk but not yet started.
 * An unsupported version that already runs is the operator's responsibility, unless the broker cannot start on it.
 */
export const erlang: Check = (survey, options) => {
  const to = isUpgrade(options.kind) ? targetVersion(survey, options) : sourceVersion(survey);
  const all = pendingMembers(survey, options);
  const turns = isUpgrade(options.kind) ? all : all.filter(isChanged);
  if (to === undefined || turns.length === 0) return [];
  if (erlangRange(to) === undefined) {
    return toVerdicts(
      'erlang',
      [
        ...turns.flatMap((member) => tooOld(member, to, options) ?? []),
        { level: 'warning', message: `rabbitctl does not know which Erlang versions RabbitMQ ${to} supports` },
      ],
      '',
    );
  }
  const versions = [...new Set(turns.flatMap((member) => nextErlang(member) ?? runningErlang(member) ?? []))].toSorted(
    compareVersions,
  );
  return toVerdicts(
    'erlang',
    turns.flatMap((member) => tooOld(member, to, options) ?? erlangFinding(member, to)),
    `Erlang ${versions.join(' and ')} is supported by ${to}`,
  );
};

/** The override applies only if rabbitctl cannot be sure which Erlang will run the broker. */
function tooOld(member: MemberSurvey, to: string, { kind, packages }: RunOptions): RunFinding | undefined {
  const running = runningErlang(member);
  const version = nextErlang(member) ?? running;
  const minimum = version === undefined ? undefined : unmetErlangMinimum(to, version);
  if (minimum === undefined) return undefined;
  const blocker = (advice: string): RunFinding => ({
    ...{ level: 'blocker', node: member.name },
    message: `RabbitMQ ${to} does not start on Erlang ${version}: it needs ${minimum} or later. ${advice}`,
  });
  const override = 'unsupported-erlang';
  if (isUpgrade(kind) && packages === 'command') {
    return { ...blocker('Continue only if your install command also upgrades Erlang'), override };
  }
  if (packagedErlang(member) === undefined && running !== undefined && unmetErlangMinimum(to, running) === undefined) {
    return {
      ...blocker(`The node runs ${running}: reinstall that version, unless the node does not use the Erlang package`),
      override,
    };
  }
  return blocker('Install a newer Erlang first, or add one to the repository');
}

function erlangFinding(member: MemberSurvey, to: string): readonly RunFinding[] {
  const coming = nextErlang(member);
  const version = coming ?? runningErlang(member);
  if (version === undefined) return [];
  const range = erlangRange(to);
  const supported = range?.from === range?.to ? range?.to : `${range?.from} to ${range?.to}`;
  const known = lastKnownPatchBefore(to);
  const isSupported = isErlangSupported(to, version);
  if (known !== undefined || isSupported === undefined) {
    const detail =
      known === undefined
        ? 'earlier patches support it only for new clusters'
        : `the last known patch, ${known}, supports ${supported}`;
    const message = `rabbitctl does not know whether RabbitMQ ${to} supports Erlang ${version}: ${detail}. See https://www.rabbitmq.com/docs/which-erlang`;
    return [{ level: 'warning', node: member.name, message }];
  }
  if (isSupported) return [];
  const message = `RabbitMQ ${to} supports Erlang ${supported}, not ${version}`;
  if (coming === undefined || isRunning(coming, member)) {
    return [{ level: 'warning', node: member.name, message: `${message}, which is already running` }];
  }
  return [
    {
      ...{ level: 'blocker', node: member.name, override: 'unsupported-erlang' },
      message: `${message}, which ${packagedErlang(member) === undefined ? 'is installed and takes effect at the next start. Reinstall the running version' : 'the upgrade would install. Add a supported version to the repository, or hold the Erlang packages'}`,
    },
  ];
}

const runningErlang = ({ overview }: MemberSurvey): string | undefined => overview?.erlang_version;

/** Compares by prefix: 27 or 27.3.4 may be a truncated version. */
function isRunning(version: string, member: MemberSurvey): boolean {
  const running = runningErlang(member) ?? '';
  return running === version || running.startsWith(`${version}.`) || version.startsWith(`${running}.`);
}

function isChanged(member: MemberSurvey): boolean {
  const coming = nextErlang(member);
  return coming !== undefined && runningErlang(member) !== undefined && !isRunning(coming, member);
}

const nextErlang = (member: MemberSurvey): string | undefined => packagedErlang(member) ?? installedErlang(member);

/** Skips removals: one Erlang package may replace another. */
const packagedErlang = ({ changes = [] }: MemberSurvey): string | undefined =>
  erlangOf(changes.find((change) => isErlang(change) && change.to !== undefined)?.to);

const installedErlang = ({ installed }: MemberSurvey): string | undefined =>
  erlangOf(installed?.packages.find(isErlang)?.version);

const isErlang = ({ name }: { readonly name: string }): boolean =>
  /^(erlang-base|erlang-erts|erlang|esl-erlang)$/.test(name);

/** `1:27.3.4.1+dfsg-1` is 27.3.4.1. */
const erlangOf = (version: string | undefined): string | undefined =>
  /^(?:\d+:)?(\d+(?:\.\d+)*)/.exec(version ?? '')?.[1];
