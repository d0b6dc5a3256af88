import { compareVersions } from '../../cluster/capabilities.js';
import { isUpgrade } from '../../cluster/runs/run-kind.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { type MemberSurvey, pendingMembers, sourceVersion, targetVersion } from '../survey/survey.js';
import { erlangRange, isErlangSupported, unmetErlangMinimum } from '../tables/erlang-ranges.js';
import { lastKnownPatchBefore } from '../tables/upgrade-path.js';
import { type Check, type RunFinding, toVerdicts } from './verdict.js';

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
