// A booting node compares its settings with the cluster's data. A trial boot is isolated, so it cannot see these refusals.

import { listDeprecatedFeatures, listUsedDeprecatedFeatures } from '../../api/feature-flags.ts';
import { listVhostLimits } from '../../api/limits.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { listPolicies } from '../../api/policies.ts';
import { listQueueRecords } from '../../api/queues.ts';
import { listOf } from '../../definitions/document.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { permitKey, permitOf, type Setting, settingsOf } from '../../versions/config-settings.ts';
import { hasKhepri } from '../../versions/khepri.ts';
import { featuresCheckedAtBoot, isDenied } from '../../versions/version-requirements.ts';
import type { NamedNode } from '../facts/node-queries.ts';
import { joinNames, queueName, queueNames } from '../finding.ts';
import { bootSettingsOf, surveyBootDefinitions } from '../survey/boot-definitions.ts';
import { pendingMembers, sourceVersion, targetVersion } from '../survey/survey.ts';
import { stopOf } from './backlog.ts';
import { answeringMembers, blocker, type Check, type RunFinding, toVerdicts } from './verdict.ts';

/** Blocks if the cluster's data would keep a node from booting with the settings on its disk. */
export const bootRefusals: Check = async (survey, options) => {
  const [running, [via]] = [sourceVersion(survey), answeringMembers(survey.members)];
  if (running === undefined || via === undefined) return [];
  const nodes = pendingMembers(survey, options).flatMap(({ name, member, files }) =>
    files === undefined ? [] : [{ name, node: member.node, settings: settingsOf(files) }],
  );
  const found = await findBootRefusals(via.member.node.api, nodes, running, targetVersion(survey, options));
  const stopsAll = survey.members.length === 1 || stopOf(options.kind) === 'stop-all';
  return toVerdicts('boot-refusals', stopsAll && !hasKhepri(survey) ? withoutTransientQueues(found) : found, '');
};

/** Mnesia keeps transient queues only in memory, so they end when no node runs. */
export const withoutTransientQueues = (found: readonly RunFinding[]): readonly RunFinding[] =>
  found.filter(({ objects }) => objects?.[0]?.name !== 'transient_nonexcl_queues');

interface ConfiguredNode extends NamedNode {
  /** Those of its next boot. */
  readonly settings: readonly Setting[];
}

/** Returns a blocker for each node and cause. `target` is the version of an upgrade. Throws API errors. */
export async function findBootRefusals(
  api: ManagementApi,
  nodes: readonly ConfiguredNode[],
  running: string,
  target = running,
): Promise<readonly RunFinding[]> {
  const denials = featuresCheckedAtBoot(target).map(async (feature) => {
    const permits = nodes.map(({ settings }) => permitOf(settings, feature));
    // The check `deprecated-features` judges the defaults of another version. Debian's build has its own.
    const mayBeDefault = target === running && isDenied(feature, running) && permits.includes(undefined);
    const listed = mayBeDefault ? (await listDeprecatedFeatures(api))?.find(({ name }) => name === feature) : undefined;
    const byDefault = listed?.deprecation_phase !== 'denied_by_default';
    const denying = nodes.filter((_, index) => !(permits[index] ?? byDefault));
    const use = denying.length === 0 ? undefined : await useOf(api, feature);
    return use === undefined ? [] : denying.map(({ name }) => deniedInUse(name, feature, use));
  });
  return (await Promise.all([...denials, exceededQueueLimits(api, nodes)])).flat();
}

/** Names the objects that use the feature, or returns undefined if the cluster has no such object. */
async function useOf(api: ManagementApi, feature: string): Promise<string | undefined> {
  const isMirroring = feature === 'classic_queue_mirroring';
  const objects = isMirroring
    ? [...(await listPolicies(api)), ...(await listPolicies(api, undefined, 'operator-policies'))]
        .filter(({ definition = {} }) => 'ha-mode' in definition)
        .map(({ vhost, name }) => queueName(vhost, name))
    : queueNames(
        (await listQueueRecords(api, undefined, ['durable', 'exclusive'])).filter(
          ({ durable, exclusive }) => durable === false && !exclusive,
        ),
      );
  const kind = isMirroring ? 'policies have ha-mode' : 'queues are neither durable nor exclusive';
  if (objects.length > 0) return `These ${kind}: ${joinNames(objects)}`;
  const isUsed = (await listUsedDeprecatedFeatures(api))?.some(({ name }) => name === feature);
  return isUsed ? `Some ${kind}, in virtual hosts for which this user has no permission.` : undefined;
}

function deniedInUse(node: string, feature: string, use: string): RunFinding {
  const problem = `would not boot again: its settings deny the deprecated feature ${feature}, which the cluster uses`;
  const advice = lines(
    use,
    `Replace or delete them first, or set ${permitKey(feature)} = true in the settings of this node.`,
  );
  return {
    ...blocker(problem, '\n', advice),
    node,
    objects: [{ kind: 'deprecated_feature', name: feature }],
    override: 'deprecated-features',
  };
}

/** The import at boot counts the queues that the cluster lacks against max-queues, and ends the boot if they exceed it. */
async function exceededQueueLimits(api: ManagementApi, all: readonly ConfiguredNode[]): Promise<readonly RunFinding[]> {
  const nodes = all
    .map((node) => ({ ...node, boot: bootSettingsOf(node.settings) }))
    .filter(({ boot }) => boot.paths.length > 0);
  const limits = (nodes.length === 0 ? [] : await listVhostLimits(api))
    .map(({ vhost = '', value }) => ({ vhost, limit: Number(value?.['max-queues']) }))
    .filter(({ limit }) => limit >= 0);
  if (limits.length === 0) return [];
  const [{ files }, queues] = await Promise.all([surveyBootDefinitions(nodes), listQueueRecords(api, undefined, [])]);
  return limits.flatMap(({ vhost, limit }) => {
    const present = new Set(queues.filter((queue) => queue.vhost === vhost).map(({ name }) => name));
    return files.flatMap(({ path, document = {}, nodes: importing }) => {
      const added = listOf(document, 'queues').flatMap((queue) =>
        queue.vhost === vhost && !present.has(String(queue.name)) ? String(queue.name) : [],
      );
      const needed = present.size + added.length;
      if (added.length === 0 || needed <= limit) return [];
      const problem = `would not boot again: it imports ${path}, whose queues exceed max-queues = ${limit} of the virtual host ${joinNames([vhost])}`;
      const advice = lines(
        `The file has queues that the cluster lacks: ${joinNames(added)}`,
        `Remove them from the file, or raise the limit to at least ${needed}. To see the limits: ${commandToType('list_vhost_limits', [], { vhost })}`,
      );
      return importing.map(({ name, boot }): RunFinding => {
        // Such a node imports the file only if it has changed, which rabbitctl cannot tell.
        const level = boot.skipsUnchanged ? 'warning' : 'blocker';
        return { ...blocker(problem, '\n', advice), level, node: name, override: 'boot-definitions' };
      });
    });
  });
}
