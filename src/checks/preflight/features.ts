import type { Consumer } from '../../api/connections.ts';
import { inSeveralHops, upgradeCommand } from '../../cluster/stored-runs/command-line.ts';
import { isUpgrade } from '../../cluster/stored-runs/run-kind.ts';
import { isErlangOnly, type RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { findMirroringPolicies, leftoverPolicyAdvice } from '../../definitions/mirroring-policies.ts';
import { asUnknown } from '../../errors.ts';
import { comparePackageVersions } from '../../machines/packages/package-manager.ts';
import { commandToType, lines, migrationAdvice } from '../../text/advice.ts';
import { lastWithMirrors } from '../../versions/capabilities.ts';
import { permitKey, permitOf, settingsOf } from '../../versions/config-settings.ts';
import { deniedSince, isDenied, unreportedFeatures } from '../../versions/version-requirements.ts';
import { askEach } from '../facts/node-queries.ts';
import {
  checkStableFlags,
  enableFlagsText,
  featureOf,
  featuresInDefinitions,
  type LoggedFeature,
  loggedFeatures,
  reportedFeatures,
} from '../features/features.ts';
import { judgeRiskyFlag, mayHaveOldQueues } from '../features/old-queues.ts';
import { type HealthFinding, joinNames, queueName } from '../finding.ts';
import {
  type MemberSurvey,
  pendingMembers,
  runningVersions,
  type Survey,
  sourceVersion,
  targetVersion,
} from '../survey/survey.ts';
import { oldAddressClients, oldAddressesText } from '../upgrade/clients.ts';
import { isKhepri, judgeFlags, khepriOffText } from '../upgrade/cluster.ts';
import { becomesDenied, levelOfUse, prefetchText } from '../upgrade/deprecations.ts';
import { finding, overridable } from '../upgrade/findings.ts';
import { listGlobalPrefetch } from './global-prefetch.ts';
import { flagMembersOf } from './khepri.ts';
import { answeringMembers, type Check, missingDataBlockers, type RunFinding, toVerdicts } from './verdict.ts';

/** Checks that all stable feature flags, and those that the target version requires, are enabled. */
export const flags: Check = async (survey, options) => {
  const from = sourceVersion(survey);
  if (from === undefined) return [];
  const to = targetVersion(survey, options) ?? from;
  const isUpgrading = isUpgrade(options.kind) && pendingMembers(survey, options).length > 0;
  const upgrades = isUpgrading && !isErlangOnly(options);
  const judged = judgeFlags(survey.flags ?? [], { from, to }, runningVersions(survey), upgrades);
  const off = judged.map((flag) => ({ ...flag, state: 'disabled' }));
  const khepri = off.filter((flag) => flag.isRequired && isKhepri(flag));
  const needed = off.filter((flag) => flag.isRequired && !isKhepri(flag));
  const optional = off.filter(({ isRequired }) => !isRequired);
  const tools = answeringMembers(survey.members).map(({ member }) => member.node);
  const risk = mayHaveOldQueues(off, from) ? await judgeRiskyFlag(tools) : {};
  const members = flagMembersOf(survey);
  const found = [...missingDataBlockers(survey, 'flags')];
  if (khepri.length > 0) found.push(khepriOff(to, enableFlagsText(khepri, members)));
  if (needed[0] !== undefined) {
    const problem = `${to} requires feature flags that are off: ${needed.map(({ name }) => name).join(', ')}`;
    const required = finding(needed[0].level, problem, enableFlagsText(needed, members, risk));
    // A broker may enable a required flag as it boots, so no option overrides this while a queue would be ruined.
    found.push(risk.obstacle === undefined ? overridable(required, 'flags-off') : required);
  }
  const onMnesia = isUpgrading && options.khepri ? [] : optional.filter(isKhepri);
  for (const some of [optional.filter((flag) => !isKhepri(flag)), onMnesia]) {
    const [stable] = checkStableFlags(some, members, risk);
    if (stable && some[0])
      found.push(overridable(finding(some[0].level, stable.problem, stable.advice, '\n'), 'flags-off'));
  }
  return toVerdicts(
    'flags',
    found,
    `every stable feature flag is on${optional.length > 0 ? ', except khepri_db' : ''}`,
  );
};

/**
 * No option overrides this blocker. Observed in an upgrade from 4.0.5 to 4.3.6: the first node to start migrates the
 * metadata to Khepri, deletes the Mnesia tables on all nodes, then fails. After its rollback, Mnesia may recreate the
 * tables empty, losing all users and queues.
 */
function khepriOff(to: string, advice: string): RunFinding {
  const danger = 'the first upgraded node would migrate the metadata of all nodes, and a rollback may lose it';
  return finding('blocker', `${khepriOffText(to)}: ${danger}`, advice);
}

/** From 3.13: features in use that the target denies, unless every node permits them. */
export const deprecatedFeatures: Check = async (survey, options) => {
  const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
  const [via] = answeringMembers(survey.members);
  if (from === undefined || to === undefined || via === undefined) return [];
  const isForecast = survey.isGoneByThen !== undefined;
  const all = (await reportedFeatures(via.member)) ?? (isForecast ? [] : undefined);
  if (all === undefined) return [];
  const counts = (name: string | undefined) => !isForecast || name !== 'classic_queue_mirroring';
  const reported = all.filter((one) => counts(featureOf(one)));
  const unreported = unreportedFeatures(from);
  // The check `ram-nodes` finds RAM nodes.
  const hidden = [...new Set([...unreported, ...unreportedFeatures(to)])].filter((name) => {
    if (name === 'ram_node_type' || !becomesDenied(name, { from, to })) return false;
    if (name === 'global_qos' && allNodesSet(name, false, survey)) return false;
    return counts(name) && !isPermitted(name, survey) && !reported.some((one) => featureOf(one) === name);
  });
  const found = await Promise.all([
    ...reported.map((feature) => reportedFinding(feature, to, via, survey, options)),
    hidden.length === 0 ? [] : searchFor(hidden, to, via, survey),
  ]);
  const passed = `the broker reports no deprecated feature in use, but cannot detect ${unreported.join(', ')}`;
  return toVerdicts('deprecated-features', found.flat(), passed, hidden.length === 0 || survey.queues !== undefined);
};

async function reportedFinding(
  used: HealthFinding,
  to: string,
  via: MemberSurvey,
  survey: Survey,
  options: RunOptions,
): Promise<RunFinding> {
  const name = featureOf(used);
  if (!isDenied(name, to)) return finding('warning', used.problem);
  const permitted = isPermitted(name, survey);
  if (permitted && levelOfUse(name, permitted) === 'warning')
    return finding('warning', `${name} is in use, and ${to} allows it only while ${permitKey(name)} is true`);
  if (name === 'classic_queue_mirroring') {
    const changes = { ...inSeveralHops(options), to: options.target ?? to, 'migrate-queues': true };
    const inOneRun = upgradeCommand(options, changes, ['plan']);
    return denied(name, to, survey, `${await mirroringRemedy(via)}\nOr let the upgrade do this: ${inOneRun}`);
  }
  const list = commandToType('list_deprecated_features', [], { used: true });
  return denied(name, to, survey, `${remedy(name)}\nList the features in use: ${list}`);
}

/** Judges a feature that is in use and that RabbitMQ denies, whatever the evidence of its use. */
async function denied(name: string, to: string, survey: Survey, advice: string): Promise<RunFinding> {
  const { debianPermitsSince, source, gone } = deniedSince[name] ?? {};
  if (debianPermitsSince !== undefined && (await allGetDebianPackage(survey, debianPermitsSince)))
    return finding('warning', `${name} is in use: Debian's package of ${to} permits it, other builds deny it`);
  const problem = `${name} is in use, and ${to} denies it (${source})`;
  const found = overridable(finding(levelOfUse(name, false), problem, advice), 'deprecated-features');
  return gone ? found : { ...found, settings: [`${permitKey(name)} = true`] };
}

const remedy = (name: string): string =>
  name === 'classic_queue_mirroring'
    ? migrationAdvice()
    : `Stop using it${deniedSince[name]?.gone ? '' : `, or set ${permitKey(name)} = true on every node`}`;

/** The broker reports mirroring as used while a policy has ha-mode, even if that policy applies to no queue. */
async function mirroringRemedy({ member, overview }: MemberSurvey): Promise<string> {
  const version = overview?.rabbitmq_version ?? lastWithMirrors;
  const policies = await findMirroringPolicies(member.node.api, version);
  const queues = policies.flatMap(({ vhost, convertible }) => convertible.map((name) => queueName(vhost, name)));
  const steps = [
    ...(queues.length > 0 ? [`Mirrored queues: ${joinNames([...new Set(queues)])}`, migrationAdvice()] : []),
    ...leftoverPolicyAdvice(policies, version),
  ];
  return steps.length > 0 ? lines(...steps) : migrationAdvice();
}

/** Looks in the definitions, connections and logs for features that the broker does not report, and names those that stay unknown. */
async function searchFor(
  features: readonly string[],
  to: string,
  via: MemberSurvey,
  survey: Survey,
): Promise<readonly RunFinding[]> {
  const [defined, logs, oldClients, prefetching = []] = await Promise.all([
    featuresInDefinitions(via.member, to, features, survey.isGoneByThen),
    askEach(answeringMembers(survey.members), searchLog),
    features.includes('amqp_address_v1') ? oldAddressClients(via.member.node.api, sourceVersion(survey) ?? to) : [],
    // Without statistics the server lists no channels, and only the logs can tell.
    features.includes('global_qos')
      ? listGlobalPrefetch(via.member.node.api, sourceVersion(survey) ?? to).catch(asUnknown)
      : [],
  ]);
  const found: RunFinding[] = [];
  const unknown: string[] = [];
  for (const feature of features) {
    const logged = logs.found.filter(({ name }) => name === feature);
    const where = logged.map(({ node, day }) => (day === undefined ? node : `${node} on ${day}`)).join(', ');
    const users =
      feature === 'amqp_address_v1' && oldClients.length > 0
        ? `${oldAddressesText}. Connected now: ${joinNames(oldClients)}`
        : defined.get(feature);
    if (feature === 'global_qos') found.push(prefetchFinding(to, prefetching, logged, where));
    else if (users !== undefined) found.push(await denied(feature, to, survey, users));
    else if (logged.some(({ isRecent }) => isRecent))
      found.push(await denied(feature, to, survey, `Logged by ${where}. ${remedy(feature)}`));
    else if (logged.length === 0) unknown.push(feature);
    else {
      const advice = 'This cluster needs a setting only if a client still uses that feature.';
      found.push(mayNeedPermits([feature], `${feature} was logged by ${where}, and ${to} denies it`, advice));
    }
  }
  for (const { node, error } of logs.unchecked)
    found.push({
      ...finding('warning', `its log was not searched: ${error.message}`, error.hint, '\n'),
      node: node.name,
    });
  if (unknown.length === 0) return found;
  const problem = `the broker cannot tell whether clients use ${unknown.join(', ')}, which ${to} denies`;
  const places = logs.unchecked.length === 0 ? 'definitions, connections or logs' : 'definitions or connections';
  const advice = `rabbitctl found no use in the ${places}, so this cluster needs no setting unless an application uses such a feature only now and then.`;
  return [...found, mayNeedPermits(unknown, problem, advice)];
}

/** `withSettingsFile` adds the lines for rabbitmq.conf, and the command that installs them. */
const mayNeedPermits = (features: readonly string[], problem: string, advice: string): RunFinding => ({
  ...finding('warning', problem, advice),
  rule: 'optional-settings',
  settings: features.map((feature) => `${permitKey(feature)} = true`),
});

async function searchLog({ member, name, view, probe }: MemberSurvey) {
  const files = view?.find((row) => row.name === name)?.log_files ?? [`/var/log/rabbitmq/${name}.log`];
  const logged = await loggedFeatures(member, probe?.unit ?? 'rabbitmq-server', files);
  return logged.map((feature) => ({ ...feature, node: name }));
}

export const isPermitted = (feature: string, survey: Survey): boolean => allNodesSet(feature, true, survey);

const allNodesSet = (feature: string, permit: boolean, { members }: Survey): boolean =>
  members.every(({ files }) => files !== undefined && permitOf(settingsOf(files), feature) === permit);

/** A worker sets its prefetch when it starts, so an old log entry may still be true. `withPrefetchWays` adds the advice. */
function prefetchFinding(
  to: string,
  users: readonly Consumer[],
  logged: readonly LoggedFeature[],
  where: string,
): RunFinding {
  if (users.length === 0 && logged.length === 0)
    return {
      ...finding('warning', `the broker cannot tell whether clients use global_qos. ${prefetchText(to)}`),
      minor: true,
    };
  const queues = [...new Set(users.map(({ queue }) => queueName(queue?.vhost, queue?.name)))];
  const evidence = users.length > 0 ? `is in use by the consumers of ${joinNames(queues)}` : `was logged by ${where}`;
  const level = users.length > 0 || logged.some(({ isRecent }) => isRecent) ? 'blocker' : 'warning';
  const found = finding(level, `global_qos ${evidence}, and ${to} denies it by default`);
  return { ...overridable(found, 'deprecated-features'), rule: 'global-prefetch' };
}

/** Debian and Team RabbitMQ use the same version numbers, so only the maintainer identifies the build. */
async function allGetDebianPackage({ members }: Survey, since: string): Promise<boolean> {
  const answers = await Promise.all(
    members.map(async ({ member, candidate }) => {
      if (candidate === undefined || comparePackageVersions(candidate, since) < 0 || member.packages.name !== 'apt')
        return false;
      const { stdout } = await member.node.host.run(['apt-cache', 'show', `rabbitmq-server=${candidate}`], {
        deadline: 60_000,
      });
      return stdout.match(/^Maintainer: .*/gm)?.every((line) => /[@.]debian\.org>/.test(line)) === true;
    }),
  );
  return answers.every(Boolean);
}
