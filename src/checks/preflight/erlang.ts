import { isUpgrade } from '../../cluster/stored-runs/run-kind.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { erlangIn, incomingErlang } from '../../machines/packages/erlang-packages.ts';
import { commandToType } from '../../text/advice.ts';
import { compareVersions } from '../../versions/capabilities.ts';
import { lastKnownPatchBefore } from '../../versions/upgrade-path.ts';
import {
  erlangRange,
  erlangReach,
  isDebianPair,
  isErlangSupported,
  majorOf,
  unmetErlangMinimum,
} from '../../versions/version-requirements.ts';
import { type MemberSurvey, pendingMembers, type Survey, sourceVersion, targetVersion } from '../survey/survey.ts';
import { blocker, type Check, type RunFinding, toVerdicts, warning } from './verdict.ts';

/**
 * Checks the Erlang version that will run the broker: installed by the run, or already on disk but not yet started.
 * An unsupported version that already runs is the operator's responsibility, unless the broker cannot start on it.
 */
export const erlang: Check = (survey, options) => {
  // An image brings its own Erlang.
  if (options.byEngine) return [];
  const to = isUpgrade(options.kind) ? targetVersion(survey, options) : sourceVersion(survey);
  // The check `packages` reports a wanted Erlang that is unavailable.
  const all = pendingMembers(survey, options).filter((member) => options.erlang === undefined || member.erlang);
  const turns = isUpgrade(options.kind) ? all : all.filter(isChanged);
  const found = survey.members.filter(({ name }) => options.nodes?.includes(name) ?? true).flatMap(unusedPackage);
  if (to === undefined || turns.length === 0) return found.map((finding) => ({ check: 'erlang', ...finding }));
  const isKnown = erlangRange(to) !== undefined;
  found.push(
    ...turns.flatMap((member) => tooOld(member, to, options) ?? (isKnown ? erlangFinding(member, to, options) : [])),
  );
  if (!isKnown) found.push(warning(`rabbitctl does not know which Erlang versions RabbitMQ ${to} supports`));
  if (options.kind !== 'upgrade-all-at-once') found.push(...tooFarApart(survey, turns));
  const afterwards = versionsOn(survey.members);
  if (afterwards.length > 1 && options.nodes === undefined && turns.some((member) => member.erlang)) {
    const problem = `the nodes will run different versions of Erlang: ${afterwards.join(' and ')}`;
    found.push(warning(problem, '. ', 'Give all hosts the same repositories, and specify the version with --erlang'));
  }
  return toVerdicts('erlang', found, `Erlang ${versionsOn(turns).join(' and ')} is supported by ${to}`);
};

/** While the nodes take their turns, the old and the new Erlang run in one cluster. */
function tooFarApart(survey: Survey, turns: readonly MemberSurvey[]): readonly RunFinding[] {
  const before = Math.min(...survey.members.flatMap((member) => majorOf(runningErlang(member)) || []));
  const after = majorOf(versionsOn(turns).at(-1));
  if (!(after - before > erlangReach)) return [];
  if (survey.members.length === 1)
    return [
      warning(
        `Erlang ${before} and ${after} are more than ${erlangReach} releases apart, so plugins that you built for the old one may not load`,
      ),
    ];
  const between = String(after - erlangReach);
  const problem = `the nodes run Erlang ${before} and ${after} side by side, and Erlang supports only a difference of ${erlangReach} releases`;
  // In a later hop, the cluster does not yet run the version that could take that Erlang.
  const canStep = survey.isGoneByThen === undefined && isErlangSupported(sourceVersion(survey) ?? '', between);
  const advice = canStep
    ? `First upgrade only Erlang, from a repository that has Erlang ${between}: ${commandToType('rolling-upgrade', [], { erlang: between })}`
    : `Add a repository with Erlang ${between} for an earlier version of RabbitMQ that supports it`;
  return [warning(problem, '. ', advice)];
}

const versionsOn = (members: readonly MemberSurvey[]): readonly string[] =>
  [...new Set(members.flatMap((member) => nextErlang(member) ?? runningErlang(member) ?? []))].toSorted(
    compareVersions,
  );

/** A broker that started after the Erlang package was installed, and runs another version, does not use that package. */
function unusedPackage(member: MemberSurvey): readonly RunFinding[] {
  const [running, packaged] = [runningErlang(member), installedErlang(member)];
  const [startedAt, installedAt] = [member.probe?.startedAt, member.installed?.erlangInstalledAt];
  if (!member.erlang || !running || !packaged || isRunning(packaged, member)) return [];
  if (startedAt === undefined || installedAt === undefined || startedAt <= installedAt) return [];
  const problem = `runs Erlang ${running}, not ${packaged} from its package, so a new package would not change its Erlang`;
  const advice = 'Correct the PATH of its service, or use --packages command';
  return [{ ...blocker(problem, '. ', advice), node: member.name, override: 'unsupported-erlang' }];
}

/** Checks the Erlang of a new cluster. */
export function newClusterErlang(
  rabbitmq: string,
  version: string | undefined,
  options: RunOptions,
): readonly RunFinding[] {
  if (version === undefined) return [];
  const minimum = unmetErlangMinimum(rabbitmq, version);
  if (minimum !== undefined) return [blocker(tooOldText(rabbitmq, version, minimum), '. ', remedy(options))];
  if (isDebianPair(rabbitmq, version)) return [warning(debianPairText(rabbitmq, version))];
  if (isErlangSupported(rabbitmq, version) !== false) return [];
  const problem = `RabbitMQ ${rabbitmq} supports Erlang ${supportedText(rabbitmq)}, not ${version}`;
  return [warning(problem, '. ', remedy(options))];
}

const tooOldText = (rabbitmq: string, version: string | undefined, minimum: string): string =>
  `RabbitMQ ${rabbitmq} does not start on Erlang ${version}: it needs ${minimum} or later`;

const debianPairText = (rabbitmq: string, version: string): string =>
  `RabbitMQ's guide lists Erlang ${supportedText(rabbitmq)} for ${rabbitmq}, not ${version}, although Debian ships this pair`;

function supportedText(rabbitmq: string): string | undefined {
  const range = erlangRange(rabbitmq);
  return range?.from === range?.to ? range?.to : `${range?.from} to ${range?.to}`;
}

/** Never advises installing Erlang by hand: that can stop the broker, or upgrade RabbitMQ outside a run. */
const remedy = (options: RunOptions): string =>
  options.erlang === undefined
    ? 'Add a repository with a supported Erlang and refresh the package lists: the run then installs it with RabbitMQ'
    : 'Specify a supported version with --erlang';

/** The override applies only if rabbitctl cannot be sure which Erlang will run the broker. */
function tooOld(member: MemberSurvey, to: string, options: RunOptions): RunFinding | undefined {
  const { kind, packages } = options;
  const running = runningErlang(member);
  const version = nextErlang(member) ?? running;
  const minimum = version === undefined ? undefined : unmetErlangMinimum(to, version);
  if (minimum === undefined) return undefined;
  const withRemedy = (advice: string) => ({
    ...blocker(tooOldText(to, version, minimum), '. ', advice),
    node: member.name,
  });
  const override = 'unsupported-erlang';
  if (isUpgrade(kind) && packages === 'command') {
    return { ...withRemedy('Continue only if your install command also upgrades Erlang'), override };
  }
  if (packagedErlang(member) === undefined && running !== undefined && unmetErlangMinimum(to, running) === undefined) {
    return {
      ...withRemedy(
        `The node runs ${running}: reinstall that version, unless the node does not use the Erlang package`,
      ),
      override,
    };
  }
  if (member.installed !== undefined && nextErlang(member) === undefined) {
    return withRemedy('Its Erlang does not come from a package: upgrade both with --packages command');
  }
  return withRemedy(remedy(options));
}

function erlangFinding(member: MemberSurvey, to: string, options: RunOptions): readonly RunFinding[] {
  const coming = nextErlang(member);
  const version = coming ?? runningErlang(member);
  if (version === undefined) return [];
  const supported = supportedText(to);
  const known = lastKnownPatchBefore(to);
  if (known !== undefined) {
    const problem = `rabbitctl does not know whether RabbitMQ ${to} supports Erlang ${version}: the last known patch, ${known}, supports ${supported}`;
    return [{ ...warning(problem, '. ', 'See https://www.rabbitmq.com/docs/which-erlang'), node: member.name }];
  }
  if (isDebianPair(to, version)) return [{ ...warning(debianPairText(to, version)), node: member.name }];
  if (isErlangSupported(to, version)) return [];
  const problem = `RabbitMQ ${to} supports Erlang ${supported}, not ${version}, which`;
  if (coming === undefined || isRunning(coming, member))
    return [{ ...warning(`${problem} is already running`), node: member.name }];
  const found =
    packagedErlang(member) === undefined
      ? blocker(`${problem} is installed and takes effect at the next start`, '. ', 'Reinstall the running version')
      : blocker(`${problem} the upgrade would install`, '. ', remedy(options));
  return [{ ...found, node: member.name, override: 'unsupported-erlang' }];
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

const packagedErlang = ({ changes = [] }: MemberSurvey): string | undefined => erlangIn(incomingErlang(changes));

const installedErlang = ({ installed }: MemberSurvey): string | undefined => erlangIn(installed?.packages);
