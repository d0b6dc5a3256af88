import { inSeveralHops, upgradeCommand } from '../../cluster/stored-runs/command-line.ts';
import { isUpgrade } from '../../cluster/stored-runs/run-kind.ts';
import { isErlangOnly } from '../../cluster/stored-runs/run-options.ts';
import { erlangRuntime, isErlangPackage } from '../../machines/packages/erlang-packages.ts';
import { comparePackageVersions, ownInstallation, type Package } from '../../machines/packages/package-manager.ts';
import { commandToType } from '../../text/advice.ts';
import { compareVersions } from '../../versions/capabilities.ts';
import { hasKhepri } from '../../versions/khepri.ts';
import {
  checkUpgradePath,
  isBeyondTables,
  isUntestedHop,
  olderPatchWarnings,
  type PathFacts,
} from '../../versions/upgrade-path.ts';
import { joinNames } from '../finding.ts';
import { distinctVersions } from '../nodes/versions.ts';
import {
  type MemberSurvey,
  pendingMembers,
  runningVersions,
  type Survey,
  sourceVersion,
  targetVersion,
} from '../survey/survey.ts';
import { finding } from '../upgrade/findings.ts';
import { judgePath, unknownSeriesOverride } from '../upgrade/path.ts';
import { type Check, type RunFinding, toVerdicts } from './verdict.ts';

/** All members run one version or, in a half-done upgrade, the source and target versions. */
export const versions: Check = (survey, options) => {
  const running = runningVersions(survey);
  const others = running.filter((version) => version !== targetVersion(survey, options));
  const text = running.join(' and ');
  const seenAll = survey.members.every(({ overview }) => overview !== undefined);
  if (!isUpgrade(options.kind)) {
    const advice = `Finish it soon: ${upgradeTo(running.at(-1))}`;
    const mixed =
      others.length > 1 ? [finding('warning', `members run ${text}: an upgrade is unfinished`, advice)] : [];
    const hidden = survey.members.flatMap((member) => hiddenUpgrade(member, factsOf(survey)));
    return toVerdicts('versions', [...mixed, ...hidden], `all run ${text}`, seenAll);
  }
  const present = distinctVersions([...running, ...survey.members.map(({ installed }) => installed?.rabbitmq)]);
  if (isErlangOnly(options) && present.length > 1) {
    // An upgrade of Erlang alone leaves the flags without being told to.
    const flags = options.featureFlags === 'leave' && { 'feature-flags': false };
    const both = upgradeCommand(options, { to: present.at(-1), ...flags }, ['plan']);
    const problem = `members run or have installed RabbitMQ ${present.join(' and ')}, so Erlang cannot be upgraded alone`;
    return toVerdicts('versions', [finding('blocker', problem, `Upgrade both: ${both}`)], '');
  }
  const advice = `finish that upgrade first: ${upgradeTo(running.at(-1))}`;
  const mixed = others.length > 1 ? [finding('blocker', `members run ${text}`, advice, ': ')] : [];
  return toVerdicts('versions', mixed, `all run ${text}`, seenAll);
};

const upgradeTo = (version: string | undefined): string => commandToType('rolling-upgrade', [], { to: version });

/** A restart starts the installed version, which may differ from the running one. */
function hiddenUpgrade({ name, overview, installed }: MemberSurvey, facts: PathFacts): readonly RunFinding[] {
  const [from, to] = [overview?.rabbitmq_version, installed?.rabbitmq];
  if (from === undefined || to === undefined || compareVersions(from, to) === 0) return [];
  const problem = `runs ${from}, but the package on disk is ${installed?.version}: a restart starts that version`;
  const { kind } = checkUpgradePath(from, to, facts);
  const plan = commandToType('rolling-upgrade', ['plan'], { to });
  const isUntested = kind === 'legal' && isUntestedHop(from, to);
  if (kind === 'legal' && !isUntested)
    return [{ ...finding('warning', problem, `To check that upgrade: ${plan}`), node: name }];
  const why = kind === 'unknown' ? 'rabbitctl does not know' : 'is not supported';
  const refused = `${problem}, which ${isUntested ? 'rabbitctl has never been tested with' : why}`;
  return [
    { ...finding('blocker', refused, `Reinstall the package of ${from}`), node: name, override: 'unsupported-path' },
  ];
}

/** RabbitMQ supports the upgrade path, and no node is downgraded. */
export const path: Check = (survey, options) => {
  const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
  const highest = runningVersions(survey).at(-1);
  if (from === undefined || highest === undefined || to === undefined) return [];
  const facts = { ...factsOf(survey), fullStop: options.kind === 'upgrade-all-at-once' };
  const lower = pendingMembers(survey, options).flatMap(lowerRevision);
  const found = judgePath(highest, [{ from, to }], facts).flatMap(
    ({ verdict, blocker, untested, warnings }): RunFinding[] => {
      const back = 'To roll back, create a new cluster or restore earlier backups of all nodes';
      if (blocker && verdict.kind === 'downgrade') return [{ ...blocker, advice: back, separator: '. ' }];
      if (lower.length > 0) return lower;
      const minor = olderPatchWarnings(from, to);
      const caveats = warnings.map((one): RunFinding => (minor.includes(one.problem) ? { ...one, minor: true } : one));
      const override = unknownSeriesOverride(options);
      if (untested !== undefined) {
        const gate = 'The run stops no node until the new version has passed its trial boot on every node';
        const one: RunFinding =
          options.trial && !options.byEngine
            ? { ...untested, advice: gate }
            : {
                ...untested,
                level: 'blocker',
                advice: 'This run has no trial boot, so test the hop elsewhere',
                override,
              };
        return [{ ...one, separator: '. ' }, ...caveats];
      }
      if (blocker === undefined) return caveats;
      if (verdict.kind !== 'illegal') {
        const advice = 'Update rabbitctl, or check in the release notes that RabbitMQ supports this upgrade';
        return [{ ...blocker, advice, separator: '. ', override }, ...caveats];
      }
      const label = isBeyondTables(to) ? 'the path, whose last hop is unknown' : 'the supported path';
      const way = verdict.chain.length > 0 ? `; ${label}: ${verdict.chain.join(' → ')}` : '';
      const inHops = upgradeCommand(options, inSeveralHops(options), ['plan']);
      const how = options.byEngine ? 'Run one upgrade for each hop' : `To take these hops with one command: ${inHops}`;
      const advice = way === '' || options.via === 'auto' ? undefined : how;
      return [{ ...blocker, problem: `${blocker.problem}${way}`, advice, override: 'unsupported-path' }, ...caveats];
    },
  );
  return toVerdicts('path', found, `${from} → ${to} is supported`);
};

/** Detects an older package revision of the same RabbitMQ version. */
function lowerRevision({ name, installed, candidate }: MemberSurvey): readonly RunFinding[] {
  const [has = ''] = installed?.version.split(' ') ?? [];
  if (!/^\d/.test(has) || candidate === undefined || comparePackageVersions(candidate, has) >= 0) return [];
  const problem = `${has} → ${candidate} is a downgrade of the package`;
  return [{ ...finding('blocker', problem, 'Specify a higher version with --to'), node: name }];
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
      .map(({ error }) => ({ level: 'blocker' as const, node: name, problem: error.message, advice: error.hint })),
    ...changes
      .filter(({ to }) => to === undefined)
      .map((change) => ({ level: 'warning' as const, node: name, problem: `${change.name} will be removed` })),
    ...pinWarnings(name, pinned),
  ]);
  const candidates = [...new Set(turns.flatMap(({ candidate }) => candidate ?? []))];
  if (candidates.length > 1 && !isErlangOnly(options)) {
    const problem = `hosts would get different packages: ${candidates.join(', ')}`;
    found.push(finding('blocker', problem, 'Specify the exact version with --to'));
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
  const problem = `an apt pin with priority 1000 or more prefers ${names}: a later apt-get upgrade would downgrade the node`;
  const advice = 'Change the pin in /etc/apt/preferences or /etc/apt/preferences.d';
  return [{ ...finding('warning', problem, advice), node }];
}

/** All brokers on a machine share its packages. Upgrading one replaces the files of the others and may stop them. */
export const sharedPackages: Check = (survey, options) => {
  if (!isUpgrade(options.kind) || options.packages === 'command') return [];
  const found = pendingMembers(survey, options).flatMap(({ name, probe }): readonly RunFinding[] => {
    const stopsToo = (other: string) =>
      options.kind === 'upgrade-all-at-once' && survey.members.some((member) => member.name === other);
    const others = (probe?.others ?? []).filter((other) => !stopsToo(other));
    if (others.length === 0) return [];
    const problem = `${joinNames(others)} ${others.length === 1 ? 'runs' : 'run'} on the same machine, with the same packages: an upgrade of this node would break or stop ${others.length === 1 ? 'that broker' : 'those brokers'}`;
    return [{ ...finding('blocker', problem, ownInstallation), node: name }];
  });
  return toVerdicts('packages', found, '', false);
};

/** In a full stop, mixed versions of RabbitMQ matter only if the run does not end them. */
export const lastingVersions: Check = (survey, options) => (isErlangOnly(options) ? versions(survey, options) : []);
