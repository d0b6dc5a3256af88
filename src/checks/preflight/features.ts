import { commandToType, migrationAdvice } from '../../advice.js';
import type { FeatureFlag } from '../../api/feature-flags.js';
import { isUpgrade } from '../../cluster/runs/run-kind.js';
import { isErlangOnly } from '../../cluster/runs/run-options.js';
import { findMirroringPolicies, leftoverPolicyAdvice } from '../../definitions/mirroring-policies.js';
import { comparePackageVersions } from '../../machines/packages/package-manager.js';
import { lastWithMirrors } from '../../versions/capabilities.js';
import { permitKey, permitOf, settingsOf } from '../../versions/config-settings.js';
import { entersSpan } from '../../versions/upgrade-path.js';
import { deniedSince, flagsRequiredBefore, isDenied, unreportedFeatures } from '../../versions/version-requirements.js';
import {
  checkStableFlags,
  enableFlagsText,
  featuresInDefinitions,
  loggedFeatures,
  reportedFeatures,
} from '../features.js';
import { errorWithHint, type HealthFinding, joinNames, queueName } from '../finding.js';
import type { FlagMember } from '../flag-guard.js';
import { askEach } from '../node-queries.js';
import { type FlagRisk, judgeRiskyFlag, mayHaveOldQueues } from '../old-queues.js';
import { type MemberSurvey, pendingMembers, type Survey, sourceVersion, targetVersion } from '../survey/survey.js';
import { oldAddressClients, oldAddressesText } from './clients.js';
import { flagMembersOf } from './khepri.js';
import {
  answeringMembers,
  asBlocker,
  type Check,
  missingDataBlockers,
  type RunFinding,
  toVerdicts,
} from './verdict.js';

/** Checks that all stable feature flags, and those that the target version requires, are enabled. */
export const flags: Check = async (survey, options) => {
  const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
  if (from === undefined) return [];
  const required = to === undefined ? [] : flagsRequiredBefore(from, to);
  // A flag that is still changing, or that a member lacks, is not on either.
  const off = (survey.flags ?? [])
    .filter(({ name = '', state }) => state !== 'enabled' && (state !== 'unavailable' || required.includes(name)))
    .map((flag) => ({ ...flag, state: 'disabled' }));
  const missing = off.filter(({ name }) => required.includes(name ?? ''));
  const khepri = missing.filter(({ name }) => name === 'khepri_db');
  const needed = missing.filter((flag) => !khepri.includes(flag));
  const optional = off.filter((flag) => !missing.includes(flag));
  const tools = answeringMembers(survey.members).map(({ member }) => member.node);
  const risk = mayHaveOldQueues(off, from) ? await judgeRiskyFlag(tools) : {};
  const members = flagMembersOf(survey);
  const notOn = (some: readonly FeatureFlag[]) => checkStableFlags(some, members, risk).map(asBlocker);
  const isUpgrading = isUpgrade(options.kind) && pendingMembers(survey, options).length > 0;
  const stable = notOn(optional.filter(({ name }) => name !== 'khepri_db'));
  // A target that does not require khepri_db supports Mnesia.
  const onMnesia = isUpgrading && options.khepri ? [] : notOn(optional.filter(({ name }) => name === 'khepri_db'));
  const found: RunFinding[] = [
    ...missingDataBlockers(survey, 'flags'),
    ...(khepri.length === 0 ? [] : [khepriOff(to ?? '', enableFlagsText(khepri, members))]),
    ...(needed.length === 0 ? [] : [requiredOff(to ?? '', needed, members, risk)]),
    ...stable.map(({ message }) => (isUpgrading && !isErlangOnly(options) ? blocker(message) : warning(message))),
    ...onMnesia.map(({ message }) => warning(message)),
  ];
  const exception = notOn(optional).length > 0 ? ', except khepri_db' : '';
  return toVerdicts('flags', found, `every stable feature flag is on${exception}`);
};

/**
 * No option overrides this blocker. Observed in an upgrade from 4.0.5 to 4.3.6: the first node to start migrates the
 * metadata to Khepri, deletes the Mnesia tables on all nodes, then fails. After its rollback, Mnesia may recreate the
 * tables empty, losing all users and queues.
 */
const khepriOff = (to: string, turnOnText: string): RunFinding => ({
  level: 'blocker',
  message: `${to} keeps metadata only in Khepri, and khepri_db is off: the first upgraded node would migrate the metadata of all nodes, and a rollback may lose it. ${turnOnText}`,
});

const blocker = (message: string): RunFinding => ({ level: 'blocker', override: 'flags-off', message });

const warning = (message: string): RunFinding => ({ level: 'warning', message });

/** A broker may enable a required flag as it boots, so no option overrides this while a queue would be ruined. */
function requiredOff(
  to: string,
  flags: readonly FeatureFlag[],
  members: readonly FlagMember[],
  risk: FlagRisk,
): RunFinding {
  const names = flags.flatMap(({ name }) => name ?? []).join(', ');
  const message = `${to} requires feature flags that are off: ${names}. ${enableFlagsText(flags, members, risk)}`;
  return risk.obstacle === undefined ? blocker(message) : { level: 'blocker', message };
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
  const reported = all.filter(({ names }) => counts(names?.[0]));
  const unreported = unreportedFeatures(from);
  // The check `ram-nodes` finds RAM nodes.
  const hidden = [...new Set([...unreported, ...unreportedFeatures(to)])].filter((name) => {
    const denial = deniedSince[name];
    if (denial === undefined || name === 'ram_node_type' || !entersSpan(denial, from, to)) return false;
    if (name === 'global_qos' && allNodesSet(name, false, survey)) return false;
    return counts(name) && !isPermitted(name, survey) && !reported.some(({ names }) => names?.includes(name));
  });
  const found = await Promise.all([
    ...reported.map((feature) => reportedFinding(feature, to, via, survey)),
    hidden.length === 0 ? [] : searchFor(hidden, to, via, survey),
  ]);
  const passed = `the broker reports no deprecated feature in use, but cannot detect ${unreported.join(', ')}`;
  return toVerdicts('deprecated-features', found.flat(), passed, hidden.length === 0 || survey.queues !== undefined);
};

async function reportedFinding(
  { names = [], message }: HealthFinding,
  to: string,
  via: MemberSurvey,
  survey: Survey,
): Promise<RunFinding> {
  const [name = ''] = names;
  const denial = deniedSince[name];
  if (denial === undefined || !isDenied(name, to)) return { level: 'warning', message };
  if (denial.gone === undefined && isPermitted(name, survey)) {
    return {
      level: 'warning',
      message: `${name} is in use, and ${to} allows it only while ${permitKey(name)} is true`,
    };
  }
  if (name === 'global_qos') return prefetchWarning(to, 'global_qos is in use');
  if (name === 'classic_queue_mirroring') {
    const inOneRun = commandToType('rolling-upgrade', ['plan'], { to, via: 'auto', 'migrate-queues': true });
    return denied(name, to, survey, `${await mirroringRemedy(via)}\nOr let the upgrade do this: ${inOneRun}`);
  }
  return denied(
    name,
    to,
    survey,
    `${remedy(name)}\nList the features in use: ${commandToType('list_deprecated_features', [], { used: true })}`,
  );
}

/** Judges a feature that is in use and that RabbitMQ denies, whatever the evidence of its use. */
async function denied(name: string, to: string, survey: Survey, detail: string): Promise<RunFinding> {
  const { debianPermitsSince, source, gone } = deniedSince[name] ?? {};
  if (debianPermitsSince !== undefined && (await allGetDebianPackage(survey, debianPermitsSince)))
    return warning(`${name} is in use: Debian's package of ${to} permits it, other builds deny it`);
  return {
    level: 'blocker',
    override: 'deprecated-features',
    message: `${name} is in use, and ${to} denies it (${source}). ${detail}`,
    ...(gone === undefined && { settings: [`${permitKey(name)} = true`] }),
  };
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
  const lines = [
    ...(queues.length > 0 ? [`Mirrored queues: ${joinNames([...new Set(queues)])}`, migrationAdvice()] : []),
    ...leftoverPolicyAdvice(policies, version),
  ];
  return lines.join('\n') || migrationAdvice();
}

/** Looks in the definitions, connections and logs for features that the broker does not report, and names those that stay unknown. */
async function searchFor(
  features: readonly string[],
  to: string,
  via: MemberSurvey,
  survey: Survey,
): Promise<readonly RunFinding[]> {
  const [defined, logs, oldClients] = await Promise.all([
    featuresInDefinitions(via.member, to, features, survey.isGoneByThen),
    askEach(answeringMembers(survey.members), searchLog),
    features.includes('amqp_address_v1') ? oldAddressClients(via.member.node.api, sourceVersion(survey) ?? to) : [],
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
    if (feature === 'global_qos')
      found.push(
        logged.length > 0
          ? prefetchWarning(to, `global_qos is in use, as logged by ${where}`)
          : { ...prefetchWarning(to, 'the broker cannot tell whether clients use global_qos'), minor: true },
      );
    else if (users !== undefined) found.push(await denied(feature, to, survey, users));
    else if (logged.some(({ isRecent }) => isRecent))
      found.push(await denied(feature, to, survey, `Logged by ${where}. ${remedy(feature)}`));
    else if (logged.length === 0) unknown.push(feature);
    else {
      const message = `${feature} was logged by ${where}, and ${to} denies it. If clients still use it, set ${permitKey(feature)} = true on every node first`;
      found.push({ level: 'warning', message });
    }
  }
  for (const { node, error } of logs.unchecked) {
    found.push({ level: 'warning', node: node.name, message: `its log was not searched: ${errorWithHint(error)}` });
  }
  if (unknown.length === 0) return found;
  const message = `the broker cannot tell whether clients use ${unknown.join(', ')}, which ${to} denies. Check your clients, or set these keys to true on every node first: ${unknown.map(permitKey).join(', ')}`;
  return [...found, { level: 'warning', message }];
}

async function searchLog({ member, name, view, probe }: MemberSurvey) {
  const files = view?.find((row) => row.name === name)?.log_files ?? [`/var/log/rabbitmq/${name}.log`];
  const logged = await loggedFeatures(member, probe?.unit ?? 'rabbitmq-server', files);
  return logged.map((feature) => ({ ...feature, node: name }));
}

export const isPermitted = (feature: string, survey: Survey): boolean => allNodesSet(feature, true, survey);

const allNodesSet = (feature: string, permit: boolean, { members }: Survey): boolean =>
  members.every(({ files }) => files !== undefined && permitOf(settingsOf(files), feature) === permit);

/** A broker that denies global_qos refuses no client. With a permit, quorum queues refuse such consumers. */
const prefetchWarning = (to: string, evidence: string): RunFinding =>
  warning(`${evidence}. ${to} applies a global prefetch to each consumer instead of the channel; clients keep working`);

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
