// Predicts what the survey of each hop will find, so that today's plan can run the checks of later hops.

import { distinctVersions } from '../../checks/nodes/versions.ts';
import type { MemberSurvey, Survey } from '../../checks/survey/survey.ts';
import { planPackages, takeSurvey } from '../../checks/survey/take-survey.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { CheckFailed, CliError } from '../../errors.ts';
import { erlangIn, isErlangPackage } from '../../machines/packages/erlang-packages.ts';
import { type InstalledPackages, type Package, rabbitVersion } from '../../machines/packages/package-manager.ts';
import { erlangReach, isErlangSupported, majorOf } from '../../versions/version-requirements.ts';

export interface HopForecast {
  readonly options: RunOptions;
  /** The cluster before the hop. */
  readonly survey: Survey;
  /** The Erlang version after it; the lowest, if the nodes differ. */
  readonly erlang: string | undefined;
}

/** Forecasts the hops. A hop gets a newer Erlang than it needs if the next hop would otherwise jump too far. */
export async function forecastHops(
  cluster: Cluster,
  members: readonly Member[],
  hops: readonly RunOptions[],
): Promise<readonly HopForecast[]> {
  const forecast = async (all: readonly RunOptions[]) => {
    const found: HopForecast[] = [];
    for (const options of all) {
      const before = found.at(-1);
      const survey = before ? await surveyAfter(before, options) : await takeSurvey(cluster, members, options);
      found.push({ options, survey, erlang: distinctVersions(survey.members.map(erlangAfter))[0] });
    }
    return found;
  };
  const plain = await forecast(hops);
  const stepped = plain.map(({ options, erlang }, index) => {
    const needed = majorOf(plain[index + 1]?.erlang) - erlangReach;
    const helps = needed > majorOf(erlang) && isErlangSupported(rabbitVersion(options.target ?? ''), String(needed));
    return helps ? { ...options, erlang: String(needed) } : options;
  });
  if (stepped.every((options, index) => options === hops[index])) return plain;
  const better = await forecast(stepped);
  return problemsIn(better) > problemsIn(plain) ? plain : better;
}

const problemsIn = (hops: readonly HopForecast[]): number =>
  hops.flatMap(({ survey }) => survey.members.flatMap(({ problems }) => problems)).length;

function packagesAfter({ installed, changes = [] }: MemberSurvey): readonly Package[] {
  const kept = (installed?.packages ?? []).filter(({ name }) => !changes.some((change) => change.name === name));
  const incoming = changes.flatMap(({ name, to }) => (to === undefined ? [] : [{ name, version: to }]));
  return [...kept, ...incoming];
}

const erlangAfter = (member: MemberSurvey): string | undefined =>
  erlangIn(packagesAfter(member)) ?? member.overview?.erlang_version;

async function surveyAfter(before: HopForecast, options: RunOptions): Promise<Survey> {
  const members = before.survey.members.map(async (now): Promise<MemberSurvey> => {
    const version = now.candidate ?? before.options.target ?? '';
    const [rabbitmq, erlang] = [rabbitVersion(version), erlangAfter(now)];
    const installed = now.installed && { ...now.installed, version, rabbitmq, packages: packagesAfter(now) };
    const overview = now.overview && {
      ...now.overview,
      rabbitmq_version: rabbitmq,
      ...(erlang && { erlang_version: erlang }),
    };
    return {
      ...now,
      overview,
      installed,
      problems: [],
      candidate: undefined,
      erlang: undefined,
      changes: undefined,
      pinned: undefined,
      ...(installed && (await packagesThen(now.member, installed, options))),
    };
  });
  return { ...before.survey, members: await Promise.all(members) };
}

/** The package manager simulates from today's packages, so its answers are compared with those of that day. */
async function packagesThen(
  member: Member,
  installed: InstalledPackages,
  options: RunOptions,
): Promise<Partial<MemberSurvey>> {
  const { packages } = member;
  const erlangThen = installed.packages.filter(({ name }) => isErlangPackage(name));
  // Like the package manager, keep the Erlang of that day if the package accepts it.
  const simulate = (version: string, named: readonly Package[] = []) =>
    named.length > 0
      ? packages.changes(version, named)
      : packages.changes(version, erlangThen).catch((error: unknown) => {
          if (!(error instanceof CheckFailed)) throw error;
          return packages.changes(version);
        });
  const changes: typeof simulate = async (version, named) =>
    (await simulate(version, named))
      .map((change) => ({
        ...change,
        from: installed.packages.find(({ name }) => name === change.name)?.version ?? change.from,
      }))
      .filter(({ from, to }) => from !== to);
  try {
    const candidate = await packages.candidate(options.target ?? '');
    return {
      candidate,
      ...(await planPackages({ ...member, packages: { ...packages, changes } }, installed, candidate, options)),
    };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { problems: [{ what: 'packages', error }] };
  }
}
