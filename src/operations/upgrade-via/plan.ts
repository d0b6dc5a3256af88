import { consumerTimeouts } from '../../checks/applications/timeout-check.ts';
import type { ObjectFilter } from '../../checks/features/features.ts';
import { khepriProblem } from '../../checks/features/flag-guard.ts';
import { withSettingsFile } from '../../checks/preflight/advised-settings.ts';
import { backlogOf } from '../../checks/preflight/backlog.ts';
import { bootDefinitions } from '../../checks/preflight/boot-definitions.ts';
import { clients, declarations } from '../../checks/preflight/clients.ts';
import { unreplicated } from '../../checks/preflight/cluster-health.ts';
import { consumersOf } from '../../checks/preflight/consumers.ts';
import { deadLettersOf } from '../../checks/preflight/dead-letters.ts';
import { erlang } from '../../checks/preflight/erlang.ts';
import { deprecatedFeatures, flags } from '../../checks/preflight/features.ts';
import { withPrefetchWays } from '../../checks/preflight/global-prefetch.ts';
import { flagMembersOf, khepri, khepriStall, retainedLoss } from '../../checks/preflight/khepri.ts';
import { withoutSsh } from '../../checks/preflight/reach.ts';
import { config, ramNodes } from '../../checks/preflight/settings.ts';
import { answeringMembers, type Check, toVerdicts, type Verdict } from '../../checks/preflight/verdict.ts';
import { packages, path } from '../../checks/preflight/versions.ts';
import { readSettingsFile } from '../../checks/survey/settings-file.ts';
import { runningVersions, type Survey, sourceVersion, targetVersion } from '../../checks/survey/survey.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { upgradeCommand } from '../../cluster/stored-runs/command-line.ts';
import type { RunNodes } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { Defect } from '../../errors.ts';
import { rabbitVersion } from '../../machines/packages/package-manager.ts';
import type { ExposedQueue } from '../../queues/stop-losses.ts';
import type { PlanResult } from '../../runs/engine/procedure.ts';
import { affectsClients, planMigration } from '../../runs/migration/plan/migration-plan.ts';
import { applyOverrides, preflight } from '../../runs/planning/preflight.ts';
import { changesText } from '../../runs/progress/words.ts';
import { nothingToDo } from '../../runs/records/plan.ts';
import type { FlagsStep, Hop } from '../../runs/records/way.ts';
import { objectKey } from '../../text/object-key.ts';
import { hasFeature, losesFeature } from '../../versions/capabilities.ts';
import { hasKhepri } from '../../versions/khepri.ts';
import { flagsRequiredBefore } from '../../versions/version-requirements.ts';
import { rollingUpgradeChecks } from '../rolling-upgrade/checks.ts';
import { keptDefaultChecks } from '../rolling-upgrade/keep-defaults.ts';
import { planWithFile } from '../rolling-upgrade/plan.ts';
import { forecastHops, type HopForecast } from './forecast.ts';
import { planMirroredQueues } from './mirrored-queues.ts';
import { hopOptions } from './part-options.ts';
import { planLines } from './plan-lines.ts';
import { laterTypes } from './remains.ts';
import { restartBeforeHop, restartBeforeMigration, settingsForMigration } from './restarts.ts';
import { afterBoot, rolloutOf } from './rollout.ts';
import { chooseTargets, readRunningVersions } from './route.ts';

/** Plans every step, with all checks for the first hop, and those for the later ones that have their facts today. */
export async function planWay(
  cluster: Cluster,
  runNodes: RunNodes,
  options: RunOptions,
  signal = new AbortController().signal,
): Promise<PlanResult> {
  const { members } = runNodes;
  const { versions: running } = await readRunningVersions(members);
  const targets = await chooseTargets(members, running, options);
  const forecasts = await forecastHops(cluster, members, optionsOfHops(targets, options));
  const file = options.put === undefined ? undefined : readSettingsFile(options.put);
  const [first, last] = [forecasts[0], forecasts.at(-1)];
  if (first === undefined || last === undefined) throw new Defect('a way has no hop');
  const today = first.survey;
  const hops = forecasts.map((forecast) => hopOf(forecast, hasKhepri(today)));
  const ahead = settingsForMigration(options.put);
  const intoFour = hops.find(({ from, to }) => losesFeature(from, to, 'mirrored_queues'));
  const measured =
    options.measure && intoFour ? await planMigration(cluster, { mirrored: true }, { measure: { signal } }) : undefined;
  const speed = measured?.speed;
  const mirroring = await planMirroredQueues(cluster, runNodes, options, intoFour?.from, { ahead, speed });
  const flagsFirst = flagsStep(today, hops[0], options);
  const later = (survey: Survey): Survey => ({ ...survey, isGoneByThen: mirroring.covers });

  const convertsFirst = hops[0] === intoFour && mirroring.steps.length > 0;
  const convertsLater = !convertsFirst && mirroring.steps.length > 0;
  const { relaxedCheck: __, ...needingRestart } = ahead;
  const wanted = mirroring.steps.some(({ state }) => state === 'relaxed-check') ? needingRestart : ahead;
  const restartFirst = convertsFirst ? await restartBeforeMigration(cluster, intoFour?.from ?? '', wanted) : undefined;
  // Versions before 3.13 do not boot with the permits that plans advise.
  const putIn = file && (restartFirst ?? hops.find(({ to }) => hasFeature(to, 'deprecated_features')) ?? hops.at(-1));
  const bootsFirst = convertsLater || restartFirst !== undefined;
  const inTime = (verdict: Verdict) =>
    bootsFirst ? afterBoot(verdict, options, convertsLater && intoFour?.from) : verdict;
  const checks = {
    ...firstHopChecks(flagsFirst, convertsFirst && restartFirst === undefined),
    'dead-letters': deadLettersOf({ isConverted: (queue) => !bootsFirst && mirroring.covers('queues', queue) }),
    ...(intoFour && { backlog: backlogOf({ foresee: afterMirroring(today, mirroring.covers) }) }),
    'without-ssh': (survey: Survey) => withoutSsh(survey, { ...options, kind: first.options.kind }),
    // Nodes that boot before the conversion need today's queue types.
    'boot-definitions': bootsFirst ? bootDefinitions : () => [],
  };
  const { put: _, ...withoutFile } = first.options;
  const putsFirst = putIn === restartFirst || putIn === hops[0];
  const firstHop = await planWithFile(cluster, members, putsFirst ? first.options : withoutFile, checks);
  const ofHops = forecasts.map(async (forecast, index) => {
    const own = { ...(index === 0 ? { declarations } : laterHopChecks), ...keptDefaultChecks() };
    const found = await preflight(later(forecast.survey), forecast.options, own);
    return [...(index === 0 ? firstHop.verdicts : []), ...found].map((verdict) =>
      hops.length > 1 && hopChecks.has(verdict.check) && !verdict.unchecked
        ? { ...verdict, hop: hops[index]?.to }
        : verdict,
    );
  });
  const ofMirroring = applyOverrides(mirroring.verdicts, options).map(inTime);
  const verdicts = [
    ...ofMirroring.filter(affectsClients),
    ...(await Promise.all(ofHops)).flat(),
    ...(await preflight(later(directly(today, last.survey)), last.options, {
      'deprecated-features': deprecatedFeatures,
      'ram-nodes': ramNodes,
      khepri: () => khepriForTarget(today, hops, options),
      'boot-definitions': async (survey, own) => (await bootDefinitions(survey, own, mirroring.queueTypes)).map(inTime),
    })),
    ...(await preflight(
      intoFour ? withoutMirrors(today, mirroring.covers) : today,
      { ...first.options, khepri: options.khepri },
      {
        unreplicated,
        consumers: consumersOf(),
      },
    )),
    ...ofMirroring.filter((verdict) => !affectsClients(verdict)),
    ...(measured?.verdicts.filter(({ check }) => check === 'speed') ?? []),
  ];

  const isThere = hops.length === 1 && nothingToDo(firstHop.plan);
  const all = [
    ...(flagsFirst ? [flagsFirst] : []),
    ...(restartFirst ? [restartFirst] : []),
    ...hops.flatMap((hop, index) => [
      ...(hop === intoFour ? mirroring.steps : []),
      ...restartBeforeHop(today, hops[index - 1] ?? flagsFirst, hop),
      hop,
    ]),
  ];
  const fileLines = firstHop.plan.details ?? [`Installs ${options.put}`];
  const steps = (isThere ? [] : all).map((step) =>
    step === putIn ? { ...step, put: true as const, details: [...step.details, ...fileLines] } : step,
  );
  const plan = {
    cluster: cluster.name,
    options,
    nodes: [],
    members: members.map(({ name }) => name),
    toDo: steps.map(({ state }) => state),
    way: { steps, overrides: options.overrides },
    ...(file && { putStamp: file.stamp }),
  };
  const restartsInTime =
    steps.some((step) => step.state === 'restart' && !step.put) ||
    (intoFour !== undefined && needsKhepri(hops.at(-1)?.to ?? ''));
  const triesFirst = convertsFirst || flagsFirst?.flags.includes('khepri_db') === true;
  const remaining = withoutContradiction(verdicts).filter(({ rule }) => !(rule === 'amqp10-plugin' && restartsInTime));
  const rollout = await rolloutOf(remaining, options, convertsFirst ? today : undefined);
  const decided = withPrefetchWays(remaining, {
    rollout,
    kept: options.keepClassic,
    keep: (pattern, put = options.put) => upgradeCommand(options, { put, 'keep-classic': pattern }),
  });
  const details = planLines({
    options,
    steps,
    speed,
    verdicts: decided,
    members: members.length,
    erlang: erlangBefore(today),
    changes: forecasts.map(changesOf),
    laterTypes: await laterTypes(cluster.api, steps, mirroring.queueTypes),
  });
  return {
    plan: { ...plan, details },
    verdicts: withSettingsFile(decided, rollout),
    firstHop: firstHop.plan,
    triesFirst,
  };
}

/** Today's queues as the hops from 3.13 on will meet them: converted, or without mirrors. */
const withoutMirrors = (today: Survey, converts: ObjectFilter): Survey => ({
  ...today,
  queues: today.queues?.filter((queue) => !converts('queues', queue)).map((queue) => ({ ...queue, slave_nodes: [] })),
});

/** The same for the count of backlogs. */
function afterMirroring({ queues = [] }: Survey, converts: ObjectFilter) {
  const converted = new Set(queues.filter((queue) => converts('queues', queue)).map(objectKey));
  return (queue: ExposedQueue) =>
    converted.has(objectKey(queue)) ? undefined : { ...queue, mirrors: 0, synchronised: 0 };
}

const needsKhepri = (version: string): boolean => hasFeature(version, 'khepri_only');

/** Khepri is enabled as late as possible: it is experimental up to 4.1, and 3.13 with Khepri is a dead end. */
function optionsOfHops(targets: readonly string[], options: RunOptions): readonly RunOptions[] {
  const lastWithMnesia = targets.findLastIndex((target) => !needsKhepri(rabbitVersion(target)));
  return targets.map((target, index) => {
    const isLast = index === targets.length - 1;
    const wantedErlang = isLast ? options.erlang : undefined;
    // The forecast of later hops starts from the survey of the first, which therefore has the file of --put.
    const hop = { target, wantedErlang, khepri: options.khepri && index === lastWithMnesia, put: true } as const;
    return hopOptions(options, hop, isLast);
  });
}

function hopOf({ options, survey, erlang }: HopForecast, isKhepriOn: boolean): Hop {
  const from = sourceVersion(survey) ?? '';
  const to = targetVersion(survey, options) ?? options.target ?? '';
  const { candidate, changes } = survey.members.find((member) => member.changes !== undefined) ?? {};
  const before = erlangBefore(survey);
  const requiredFlags = flagsRequiredBefore(from, to);
  const khepri = options.khepri && !isKhepriOn;
  const flags =
    options.featureFlags === 'ask'
      ? 'the new feature flags are enabled if you confirm'
      : 'all stable feature flags are enabled';
  const details = [
    `Packages: ${changes === undefined ? 'unknown' : changesText(changes)}`,
    ...(changes !== undefined && erlang !== undefined && erlang === before ? [`Erlang stays ${erlang}`] : []),
    `Then ${flags}${khepri ? `, and ${khepriText}` : '.'}`,
  ];
  return {
    state: 'hop',
    from,
    to,
    target: candidate ?? options.target ?? '',
    erlang,
    wantedErlang: options.erlang,
    requiredFlags,
    khepri,
    details,
  };
}

const changesOf = ({ survey }: HopForecast) =>
  survey.members.every(({ changes }) => changes) ? survey.members.flatMap(({ changes = [] }) => changes) : undefined;

const erlangBefore = ({ members }: Survey): string | undefined =>
  answeringMembers(members)[0]?.overview?.erlang_version;

const khepriText = `khepri_db moves all metadata to Khepri. ${khepriStall}`;

/** While the nodes run two versions, the flags of the newer one cannot be enabled. The hop does that at its end. */
function flagsStep(today: Survey, hop: Hop | undefined, options: RunOptions): FlagsStep | undefined {
  if (hop === undefined || runningVersions(today).length !== 1) return undefined;
  const stable = (today.flags ?? [])
    .filter(({ name, state, stability }) => state === 'disabled' && stability === 'stable' && name !== 'khepri_db')
    .flatMap(({ name }) => name ?? []);
  const khepri = options.khepri && needsKhepri(hop.to) && !hasKhepri(today);
  const details = [...(stable.length > 0 ? [stable.join(', ')] : []), ...(khepri ? [khepriText] : [])];
  const names = [...stable, ...(khepri ? ['khepri_db'] : [])];
  return names.length === 0 ? undefined : { state: 'flags', from: hop.from, flags: names, details };
}

/** The checks of an ordinary upgrade, without those that `planWay` runs for the whole way. */
function firstHopChecks(flagsFirst: FlagsStep | undefined, convertsFirst: boolean): Readonly<Record<string, Check>> {
  const ofWay = ['declarations', 'deprecated-features', 'ram-nodes', 'unreplicated', 'consumers'];
  const omitted = [...ofWay, ...(convertsFirst ? ['mirrors', 'mirror-sync'] : [])];
  const isPlanned = (name = '') => name === 'khepri_db' || flagsFirst?.flags.includes(name);
  return {
    ...Object.fromEntries(Object.entries(rollingUpgradeChecks).filter(([name]) => !omitted.includes(name))),
    flags: (survey, options) =>
      flags({ ...survey, flags: survey.flags?.filter(({ name }) => !isPlanned(name)) }, options),
  };
}

const laterHopChecks: Readonly<Record<string, Check>> = {
  path,
  erlang,
  khepri,
  packages,
  config,
  clients,
  'consumer-timeouts': consumerTimeouts,
  declarations,
};

/** The checks whose findings differ from hop to hop. */
const hopChecks: ReadonlySet<string> = new Set(Object.keys(laterHopChecks));

/** Today's cluster with the packages of the last hop, for the checks of what the target no longer has. */
const directly = (today: Survey, last: Survey): Survey => ({
  ...today,
  members: today.members.map((member, index) => ({ ...member, candidate: last.members[index]?.candidate })),
});

/** The check `khepri` covers a hop that enables it. This covers a missing --khepri, and Khepri before the first hop. */
async function khepriForTarget(today: Survey, hops: readonly Hop[], options: RunOptions): Promise<readonly Verdict[]> {
  const hop = hops.find(({ to }) => needsKhepri(to));
  if (hop === undefined || hasKhepri(today)) return [];
  const blocker = (found: Pick<Verdict, 'problem' | 'advice'>): Verdict => ({
    check: 'khepri',
    level: 'blocker',
    separator: '. ',
    ...found,
  });
  if (options.khepri && hop !== hops[0]) return [];
  const members = answeringMembers(today.members).map(({ member }) => member);
  const obstacle = khepriProblem(flagMembersOf(today, hop === hops[0] ? undefined : hop.from));
  const missing = `${hop.to} keeps metadata only in Khepri, and khepri_db is off`;
  const advice = `Add --khepri to enable it on ${hop.from}. That cannot be undone`;
  return [
    ...(options.khepri ? [] : [blocker({ problem: missing, advice })]),
    ...(obstacle === undefined ? [] : [blocker(obstacle)]),
    ...toVerdicts('khepri', await retainedLoss(members), ''),
  ];
}

/** A check has passed only if it has passed for every step. */
function withoutContradiction(verdicts: readonly Verdict[]): readonly Verdict[] {
  const failed = new Set(verdicts.filter(({ level }) => level !== 'ok').map(({ check }) => check));
  return verdicts.filter(({ check, level }) => level !== 'ok' || !failed.has(check));
}
