// RabbitMQ 4 lowers two defaults: how often a quorum queue redelivers a message, and the size of the largest message.
// An upgrade pins both before the first node stops, because they apply as soon as one node runs the new version.

import { existsSync, writeFileSync } from 'node:fs';
import { deletePolicy, listPolicies, putPolicy } from '../../api/policies.ts';
import { isFound } from '../../api/refusals.ts';
import { mapSideBySide } from '../../async/side-by-side.ts';
import { joinNames, queueSubjects } from '../../checks/finding.ts';
import {
  answeringMembers,
  type Check,
  missingDataBlockers,
  type RunFinding,
  toVerdicts,
  warning,
  withAdvice,
} from '../../checks/preflight/verdict.ts';
import { joinQueues } from '../../checks/queue-list.ts';
import { type MemberSurvey, pendingMembers, sourceVersion, targetVersion } from '../../checks/survey/survey.ts';
import { memberNamed } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { asUnknown } from '../../errors.ts';
import { highDeliveryLimit } from '../../run-options/conversion.ts';
import { type Engine, runClusterState } from '../../runs/engine/engine.ts';
import type { PlanResult } from '../../runs/engine/procedure.ts';
import type { AddedFile, AddedPolicy } from '../../runs/records/plan.ts';
import { writingFile } from '../../system/file-error.ts';
import { settingFileName } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import { gainsFeature, hasFeature } from '../../versions/capabilities.ts';
import { pluginsOf } from '../../versions/config-rules.ts';
import { settingsOf } from '../../versions/config-settings.ts';
import { addSettingsFile } from '../rolling-restart/add-settings.ts';
import { compareSettings } from '../rolling-restart/settings-plan.ts';
import { defaultLimitText, planRetries } from './keep-retries.ts';

type Checks = Readonly<Record<string, Check>>;

/** The checks that say what an upgrade writes, and block where it cannot write. They add those writes to `writes`. */
export const keptDefaultChecks = (writes?: { policies: AddedPolicy[]; files: AddedFile[] }): Checks => ({
  'delivery-limit': async (survey, options) => {
    const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
    const [via] = answeringMembers(survey.members);
    if (!from || !to || !via || !gainsFeature(from, to, 'default_delivery_limit')) return [];
    const verdicts = (found: readonly RunFinding[]) => toVerdicts('delivery-limit', found, '');
    if (survey.queues === undefined) return verdicts(missingDataBlockers(survey, 'queues'));
    const { queues, policies, blockers } = await planRetries(via.member.node.api, survey.queues, from);
    if (queues.length === 0) return verdicts([warning(`${defaultLimitText}, unless the queue has a delivery-limit`)]);
    const about = (text: string) => ({
      ...warning(`${defaultLimitText}. ${text}: ${joinQueues(queues)}`),
      objects: queueSubjects(queues),
    });
    if (options.conversion?.deliveryLimit === 'default')
      return verdicts([about('With --delivery-limit default, these queues get that limit')]);
    const refusals = blockers.map((one) => withAdvice(one, `Or accept the limit of 20: ${acceptDefault}`));
    if (refusals.some(({ override }) => override === undefined)) return verdicts(refusals);
    writes?.policies.push(...policies);
    const kept = about(`The run raises that limit to ${highDeliveryLimit} for these queues, which have none today`);
    return verdicts([
      ...refusals,
      withAdvice(kept, `It adds ${policiesText(policies)}. To omit that: ${acceptDefault}`),
    ]);
  },
  'message-size': (survey, options) => {
    const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
    if (!from || !to || !gainsFeature(from, to, 'message_limit_of_16_mib')) return [];
    const found = pendingMembers(survey, options).flatMap((member): readonly RunFinding[] => {
      const file = planFile(member, options, from);
      if (file === undefined) return [];
      const node = member.name;
      if (typeof file === 'string') {
        const problem = `${defaultSizeText}. rabbitctl cannot keep the old limit, because ${file}`;
        const advice = `Add ${sizeSetting} to the node's rabbitmq.conf; the upgrade applies it.\nIf ${member.files ? '' : 'the node has that setting, or '}no message is larger than 16 MiB, add --allow-oversized-messages.`;
        return [{ level: 'blocker', override: 'oversized-messages', node, problem, advice }];
      }
      writes?.files.push(file);
      const problem = `${defaultSizeText}. To keep the old limit, the run writes ${file.lines.join(' and ')} to ${file.path}`;
      return [{ ...warning(problem), node }];
    });
    return toVerdicts('message-size', found, '');
  },
});

const acceptDefault = '--delivery-limit default';
const defaultSizeText = 'RabbitMQ 4 lowers the default of max_message_size from 128 MiB to 16 MiB';
const formerSize = 128 * 2 ** 20;
const sizeSetting = `max_message_size = ${formerSize}`;

/** Returns the file that a node needs, or why it cannot get one. Undefined if its settings have a limit. */
function planFile(surveyed: MemberSurvey, { packages }: RunOptions, from: string): AddedFile | string | undefined {
  const { name: node, member, files, settings } = surveyed;
  if (files === undefined || settings === undefined) return "it cannot read the node's settings";
  const isSet = (key: RegExp) => settingsOf(files).some(({ name }) => key.test(name));
  if (isSet(/^(rabbit\.)?max_message_size$/)) return undefined;
  if (member.node.host.container) return 'a new container would lack a file that is written into this one';
  const { file, findings } = compareSettings(settings, settingFileName('max_message_size'), `${sizeSetting}\n`);
  if (file === undefined) return findings[0]?.problem ?? 'the node reads no further files';
  if (settings.files.has(file.path)) return `${file.path} exists, and has other settings`;
  if (packages === 'command' && /.\/etc\/rabbitmq\/conf\.d\//.test(file.path))
    return `${file.path} would be part of the installation that --install-command replaces`;
  // The default of MQTT's own limit falls to 16 MiB too.
  const limitsMqtt =
    hasFeature(from, 'mqtt_packet_limit') &&
    pluginsOf(files.enabled_plugins).some((name) => name.includes('mqtt')) &&
    !isSet(/mqtt\.max_packet_size_authenticated$/);
  const lines = [sizeSetting, ...(limitsMqtt ? [`mqtt.max_packet_size_authenticated = ${formerSize}`] : [])];
  return { node, path: file.path, lines };
}

const policiesText = (policies: readonly AddedPolicy[]): string =>
  `the operator ${policies.length === 1 ? 'policy' : 'policies'} ${joinNames(
    [...Map.groupBy(policies, ({ name }) => name)].map(
      ([name, group]) => `${name} (in ${joinNames(group.map(({ vhost }) => vhost))})`,
    ),
  )}`;

/** Makes a plan with these checks too, and stores their writes in it. */
export async function withKeptDefaults(plan: (checks: Checks) => Promise<PlanResult>): Promise<PlanResult> {
  const keeps = { policies: [], files: [] };
  const result = await plan(keptDefaultChecks(keeps));
  return keeps.policies.length + keeps.files.length === 0 ? result : { ...result, plan: { ...result.plan, keeps } };
}

/** Makes the writes of the plan. A resumed run does not repeat them, because its only node may be down. */
export async function keepDefaults(engine: Engine): Promise<void> {
  const { cluster, plan, emit } = engine;
  const done = engine.file('kept-defaults');
  if (plan.keeps === undefined || existsSync(done)) return;
  const { policies, files } = plan.keeps;
  await runClusterState(engine, 'keep-defaults', async (timeout) => {
    await mapSideBySide(files, async ({ node, path, lines }) => {
      const member = memberNamed(engine, node);
      if (member) await addSettingsFile(member, path, lines, timeout);
    });
    const present = policies.length === 0 ? [] : await listPolicies(cluster.api, undefined, 'operator-policies');
    const taken = new Set(present.map(objectKey));
    // The virtual host may have been deleted since the plan.
    await mapSideBySide(
      policies.filter((one) => !taken.has(objectKey(one))),
      ({ vhost, name, ...policy }) => isFound(putPolicy(cluster.api, vhost, name, policy, 'operator-policies')),
    );
    const added = [
      ...(policies.length > 0 ? [policiesText(policies)] : []),
      ...new Set(files.map(({ path }) => `the file ${path}`)),
    ];
    const message = `added ${added.join(' and ')}. Keep that in your configuration management`;
    emit({ event: 'note', message });
    await writingFile(done, async () => writeFileSync(done, ''));
  });
}

/**
 * Deletes the policies after an abort that leaves every node on RabbitMQ 3, where a delivery limit changes the order of
 * requeued messages. The files stay: they repeat the default of that version.
 */
export async function dropUnusedPolicies({ cluster, members, plan, emit }: Engine): Promise<void> {
  const { policies = [] } = plan.keeps ?? {};
  if (policies.length === 0) return;
  const versions = await Promise.all(
    members.map(async ({ packages }) => (await packages.installed().catch(asUnknown))?.rabbitmq),
  );
  if (versions.some((version) => !version || hasFeature(version, 'default_delivery_limit'))) return;
  const deleted = await mapSideBySide(policies, ({ vhost, name }) =>
    isFound(deletePolicy(cluster.api, vhost, name, 'operator-policies')),
  ).catch(asUnknown);
  if (deleted === undefined) emit({ event: 'warning', message: `could not delete ${policiesText(policies)}` });
}
