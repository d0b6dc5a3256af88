import { erlangRange, isErlangSupported } from '../../checks/tables/erlang-ranges.js';
import { compareVersions } from '../../cluster/capabilities.js';
import { pendingMembers } from '../engine/node-progress.js';
import type { MemberSurvey } from '../engine/survey.js';
import { type Check, type RunFinding, toVerdicts } from './verdict.js';
import { sourceVersion, targetVersion } from './versions.js';

/**
 * P4: checks the Erlang version that will run the broker: installed by the run, or already on disk but not yet started.
 * A version that already runs is the operator's responsibility.
 */
export const erlang: Check = (survey, options) => {
  const to = options.kind === 'upgrade' ? targetVersion(survey, options) : sourceVersion(survey);
  const all = pendingMembers(survey, options);
  const turns = options.kind === 'upgrade' ? all : all.filter(isChanged);
  if (to === undefined || turns.length === 0) return [];
  if (erlangRange(to) === undefined) {
    return toVerdicts(
      'erlang',
      [{ level: 'warning', message: `rabbitctl does not know which Erlang versions RabbitMQ ${to} supports` }],
      '',
    );
  }
  const versions = [...new Set(turns.flatMap((member) => nextErlang(member) ?? runningErlang(member) ?? []))].toSorted(
    compareVersions,
  );
  return toVerdicts(
    'erlang',
    turns.flatMap((member) => erlangFinding(member, to)),
    `Erlang ${versions.join(' and ')} is supported by ${to}`,
  );
};

function erlangFinding(member: MemberSurvey, to: string): readonly RunFinding[] {
  const coming = nextErlang(member);
  const version = coming ?? runningErlang(member);
  if (version === undefined || isErlangSupported(to, version) !== false) return [];
  const range = erlangRange(to);
  const supported = range?.from === range?.to ? range?.to : `${range?.from} to ${range?.to}`;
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

const packagedErlang = ({ changes = [] }: MemberSurvey): string | undefined => erlangOf(changes.find(isErlang)?.to);

const installedErlang = ({ installed }: MemberSurvey): string | undefined =>
  erlangOf(installed?.packages.find(isErlang)?.version);

const isErlang = ({ name }: { readonly name: string }): boolean => /^(erlang-base|erlang|esl-erlang)$/.test(name);

/** `1:27.3.4.1+dfsg-1` is 27.3.4.1. */
const erlangOf = (version: string | undefined): string | undefined =>
  /^(?:\d+:)?(\d+(?:\.\d+)*)/.exec(version ?? '')?.[1];
