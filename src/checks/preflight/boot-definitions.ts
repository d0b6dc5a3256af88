// A node imports its definitions at every start, into the whole cluster. The import overwrites virtual hosts and
// policies, and the node does not start if it refuses one object.

import { posix } from 'node:path';
import { type Fields, objectKinds } from '../../api/definitions.ts';
import { asRecord } from '../../api/shapes.ts';
import { defaultQueueTypeOf, listVhosts } from '../../api/vhosts.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { isCorrected } from '../../definitions/boot/correct.ts';
import { kindSpecs, listOf } from '../../definitions/document.ts';
import { typeOfQueue } from '../../queues/quorum/convert.ts';
import { isWindows } from '../../system/platform.ts';
import { commandHere, commandToType, lines } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import { quoteWords } from '../../text/quote.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { settingsOf } from '../../versions/config-settings.ts';
import { findRefusals, type Refusal } from '../../versions/refusals/refusals.ts';
import { joinNames } from '../finding.ts';
import {
  type BootingNode,
  type BootSurvey,
  bootSettingsOf,
  type SharedBootFile,
  surveyBootDefinitions,
} from '../survey/boot-definitions.ts';
import { pendingMembers, type Survey, sourceVersion, targetVersion } from '../survey/survey.ts';
import { bindingName, sourceTypeAdder } from '../topology/live-definitions.ts';
import { isPermitted } from './features.ts';
import {
  answeringMembers,
  blocker,
  notChecked,
  type RunFinding,
  toVerdicts,
  type Verdict,
  withAdvice,
} from './verdict.ts';

/**
 * Checks that the nodes can boot with their definitions, and that these keep the default queue types. `planned` has the
 * types that a migration sets first. Reports nothing if no node imports definitions.
 */
export async function bootDefinitions(
  survey: Survey,
  options: RunOptions,
  planned: ReadonlyMap<string, string> = new Map(),
): Promise<readonly Verdict[]> {
  const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
  const [via] = answeringMembers(survey.members);
  if (from === undefined || via === undefined) return [];
  const nodes = pendingMembers(survey, options).flatMap(({ name, member, files }) =>
    files === undefined ? [] : [{ name, node: member.node, boot: bootSettingsOf(settingsOf(files)) }],
  );
  const found = await surveyBootDefinitions(nodes);
  const vhosts = found.files.length === 0 ? [] : await listVhosts(via.member.node.api);
  const durable = survey.queues?.filter(({ durable }) => durable !== false);
  const used = durable && new Set(durable.map((queue) => objectKey({ vhost: queue.vhost, name: typeOfQueue(queue) })));
  const current = vhosts
    .map((vhost) => [vhost.name ?? '', defaultQueueTypeOf(vhost) ?? nodes[0]?.boot.queueType ?? 'classic'] as const)
    .filter(([name, type]) => used?.has(objectKey({ vhost: name, name: type })) ?? true);
  const queues = new Set(survey.queues?.map(objectKey));
  const verdicts = bootVerdicts(found, {
    from,
    to,
    planned,
    current: new Map(current),
    hasQueue: (one) => queues.has(objectKey(one)),
    permits: (feature) => isPermitted(feature, survey),
  });
  // Such a restart imports the file only if it has changed, which rabbitctl cannot tell.
  const maySkip = to === undefined && nodes.every(({ boot }) => boot.skipsUnchanged);
  return verdicts.map((one) => (maySkip && one.level === 'blocker' ? { ...one, level: 'warning' } : one));
}

/** The cluster as the next boot will find it. */
export interface NextBoot {
  readonly from: string;
  /** The target of an upgrade. */
  readonly to?: string | undefined;
  /** By virtual host, the default queue types that clients need after a migration, and those that they need today. */
  readonly planned: ReadonlyMap<string, string>;
  readonly current?: ReadonlyMap<string, string>;
  readonly hasQueue?: (queue: Fields) => boolean;
  readonly permits?: (feature: string) => boolean;
}

/** Returns a blocker for each file that stops a node or changes a default queue type. */
export function bootVerdicts({ files, unread }: BootSurvey, next: NextBoot): readonly Verdict[] {
  const byHand =
    'Check yourself that the definitions have the default queue types of the cluster, and no ha-mode for 4.x.';
  const found = [
    ...files.flatMap((file, index) =>
      judgeFile(file, `corrected-${files.length > 1 ? `${index + 1}-` : ''}${posix.basename(file.path)}`, next),
    ),
    ...unread.map(({ node, reason }) => withAdvice(notChecked(reason, node), byHand)),
  ];
  return toVerdicts(
    'boot-definitions',
    found,
    files.length === 0 ? '' : 'the definitions that nodes import at boot fit',
  );
}

function judgeFile(file: SharedBootFile, copy: string, next: NextBoot): readonly RunFinding[] {
  const { path, document, nodes } = file;
  const blockers = (finding: RunFinding) =>
    nodes.map(({ name }): RunFinding => ({ ...finding, override: 'boot-definitions', node: name }));
  if (document === undefined) {
    const problem = `each start imports ${path}, which is not valid JSON`;
    const advice = 'Correct or remove it';
    return hasFeature(next.to ?? next.from, 'strict_json_at_boot')
      ? blockers(blocker(problem, '. ', advice))
      : nodes.map(({ name }) => ({ ...notChecked(problem, name), separator: '. ', advice }));
  }
  const changes = changedTypes(document, nodes, next);
  const refusals = newRefusals(document, next);
  if (changes.length + refusals.length === 0) return [];
  const effects = [
    ...(refusals.length > 0 ? [`keep ${next.to} from starting`] : []),
    ...(changes.length > 0 ? ['make the broker refuse clients that declare queues without a type (406)'] : []),
  ];
  const types = new Map([...next.planned, ...changes.map(({ vhost, needed }) => [vhost, needed] as const)]);
  const isEarly = changes.some(({ booted }) => booted === 'quorum');
  const corrects = changes.length > 0 || refusals.some(isCorrected);
  const advice = lines(
    ...refusals.map((one) => `${joinNames(one.objects)}: ${one.problem}.${isCorrected(one) ? '' : ` ${one.remedy}`}`),
    ...changes.map(
      ({ vhost, needed, booted }) =>
        `virtual host ${vhost}: the file sets the default queue type to ${booted}, and ${next.planned.has(vhost) ? 'the migration needs' : 'it is'} ${needed}.`,
    ),
    corrects && correctionLines(file, copy, types, next.to, isEarly),
  );
  const found = blocker(`each start imports ${path}, which would ${effects.join(', and ')}`, '\n', advice);
  return blockers(corrects ? { ...found, rule: 'boot-file' } : found);
}

function changedTypes(
  document: Fields,
  nodes: readonly BootingNode[],
  { from, to = from, planned, current }: NextBoot,
) {
  return listOf(document, 'vhosts').flatMap((entry) => {
    const vhost = String(entry.name);
    const needed = planned.get(vhost) ?? current?.get(vhost);
    // The relaxed check, for which a migration sets classic, does not work without a default.
    const fitting = needed === 'classic' && !planned.has(vhost) ? [needed, 'none'] : [needed];
    const booted = (planned.has(vhost) ? [to, from] : [to])
      .flatMap((version) => nodes.flatMap(({ boot }) => typeAfterBoot(entry, version, boot.queueType) ?? []))
      .find((type) => !fitting.includes(type));
    return needed === undefined || booted === undefined ? [] : [{ vhost, needed, booted }];
  });
}

/** Undefined if the type stays. An import reads only `metadata` (rabbit_definitions:add_vhost, vhost:new_metadata). */
function typeAfterBoot(entry: Fields, version: string, ofNode: string | undefined): string | undefined {
  const named = defaultQueueTypeOf({ metadata: asRecord(entry.metadata) });
  if (!hasFeature(version, 'default_queue_type')) return undefined;
  if (named !== undefined) return named;
  if (hasFeature(version, 'import_stores_queue_type')) return ofNode ?? 'classic';
  return hasFeature(version, 'import_keeps_queue_type') ? undefined : (ofNode ?? 'none');
}

/** Returns what only the target refuses. An import does not look at a queue that exists. */
function newRefusals(document: Fields, { from, to, hasQueue, permits }: NextBoot) {
  if (to === undefined) return [];
  const groups = new Map<string, Refusal & { readonly objects: string[] }>();
  const withSourceType = sourceTypeAdder(listOf(document, 'exchanges'));
  for (const kind of objectKinds) {
    for (const object of listOf(document, kind).filter((one) => kind !== 'queues' || !hasQueue?.(one))) {
      const refusedBy = (version: string) =>
        findRefusals(kind, kind === 'bindings' ? withSourceType(object) : object, { version }).filter(
          ({ effect, feature }) => effect === 'refused' && !(feature !== undefined && permits?.(feature)),
        );
      for (const refusal of refusedBy(to)) {
        if (refusedBy(from).some(({ problem }) => problem === refusal.problem)) continue;
        const group = groups.get(refusal.problem) ?? { ...refusal, objects: [] };
        const words = [
          kindSpecs[kind].noun,
          kind === 'bindings' ? bindingName(object) : object.name,
          object.vhost && `in ${object.vhost}`,
        ];
        group.objects.push(words.filter(Boolean).join(' '));
        groups.set(refusal.problem, group);
      }
    }
  }
  return [...groups.values()];
}

function correctionLines(
  { path, nodes }: SharedBootFile,
  copy: string,
  types: ReadonlyMap<string, string>,
  to: string | undefined,
  isEarly: boolean,
): string {
  const write = commandToType('export_definitions', [copy], {
    node: nodes[0]?.name,
    'boot-file': path,
    'target-version': to,
    'default-queue-type': [...types].map(([vhost, type]) => `${vhost}=${type}`),
  });
  // The broker would import a saved file inside its directory.
  const isInDirectory = nodes.some(({ boot }) => !boot.paths.includes(path));
  const saved = `${isInDirectory ? `${posix.dirname(path)}.${posix.basename(path)}` : path}.original`;
  const install = ({ name, node: { host } }: BootingNode) => {
    if (host.container)
      return `Keep a copy of the file that ${name} has at ${path}, and replace its source with ${copy}.`;
    // PowerShell has no `<`.
    if (isWindows || !/^\w[\w.@:-]*$/.test(host.name))
      return `On the machine of ${name}, save ${path} as ${saved}, and replace it with ${copy}.`;
    const destination = /^[^:]+:\d+$/.test(host.name) ? `ssh://${host.name}` : host.name;
    const save = quoteWords(['sudo', 'cp', '-p', '--backup=numbered', path, saved]);
    const remote = `${save} && ${quoteWords(['sudo', 'tee', path])} >/dev/null`;
    return `${commandHere(['ssh', destination, remote])} < ${quoteWords([copy])}`;
  };
  return lines(
    isEarly
      ? `If you installed this file for a migration that has not run yet, put ${saved} back. Otherwise write a corrected copy:`
      : 'Write a corrected copy:',
    `  ${write}`,
    'Install the corrected file last, after any restart that this plan advises, because each start of a node imports it. Also update the copy in your configuration management.',
    ...nodes.map((node) => `  ${install(node)}`),
  );
}
