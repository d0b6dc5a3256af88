import type { Fields } from '../api/definitions.ts';
import type { Policy, PolicyKind } from '../api/policies.ts';
import type { Queue } from '../api/queues.ts';
import { asRecord } from '../api/shapes.ts';
import { DataError } from '../errors.ts';
import { visible } from '../format/visible.ts';
import { type ConversionOptions, convertVhost, type QueueConversion, typeOfQueue } from '../queues/quorum/convert.ts';
import { type FullPolicy, freeName, noLimit, withDefaults } from '../queues/quorum/policies.ts';
import { defaultQueueTypeToSet } from '../queues/quorum/redeclaration.ts';
import { type Change, foreignKeys } from '../queues/quorum/settings.ts';
import { policyDefinitionOf } from '../queues/rules/policy.ts';
import { droppableFeatures, highDeliveryLimit } from '../run-options/conversion.ts';
import { joinFirst } from '../text/first-few.ts';
import { objectKey } from '../text/object-key.ts';
import { firstVersionWith, hasFeature } from '../versions/capabilities.ts';
import { changePolicies, listOf, policiesOf } from './document.ts';
import { withoutMirroring } from './mirroring-policies.ts';

export interface ExportTarget extends ConversionOptions {
  readonly warn: (line: string) => void;
}

/** Converts all classic queues of an export and their policies, as migrate-queues does. Throws DataError for a blocker. */
export function convertExport(document: Fields, target: ExportTarget): Fields {
  const deliveryLimit = hasFeature(target.version, 'meets_default_delivery_limit') ? highDeliveryLimit : undefined;
  const conversions = convertVhosts(document, { ...target, deliveryLimit });
  const queues = conversions.flatMap((conversion) => conversion.queues);
  const blockers = describeChanges(queues, 'blocks');
  if (blockers.length > 0) {
    const advice = `To convert the queues without these features, name the features in --drop: ${droppableFeatures.join(', ')}.`;
    throw new DataError(`some queues cannot become quorum queues on RabbitMQ ${target.version}`, {
      hint: [...blockers, advice].join('\n'),
    });
  }
  const withCopies = changePolicies(replaceQueues(document, queues, target), (policies, kind) => {
    const copies = conversions.flatMap(({ vhost, copies }) =>
      copies.filter((copy) => copy.kind === kind).map((copy) => ({ vhost, ...withDefaults(copy) })),
    );
    const all = [...policies, ...copies];
    return hasFeature(target.version, 'mirrored_queues')
      ? all
      : all.flatMap((policy) => policiesForVersion4(policy, kind, all, queues));
  });
  const vhosts = listOf(document, 'vhosts').map((vhost) => {
    const own = conversions.find((conversion) => conversion.vhost === vhost.name);
    if (!own?.queues.some(({ outcome }) => outcome === 'converted')) return vhost;
    const type = defaultQueueTypeToSet(target, { isNewVhost: true, leavesDurableClassic: own.leavesDurableClassic });
    if (type === undefined) return vhost;
    return { ...vhost, default_queue_type: type, metadata: { ...asRecord(vhost.metadata), default_queue_type: type } };
  });
  return { ...withCopies, vhosts };
}

/** Converts the queues that a policy mirrors, and applies `change` to the keys of every policy. Blocked queues stay. */
export function convertMirroredQueues(
  document: Fields,
  target: ExportTarget,
  change: (definition: Fields) => Fields,
): Fields {
  const mirrored = convertVhosts(document, target).flatMap(({ queues }) =>
    queues.filter(({ before }) => 'ha-mode' in before.definition),
  );
  for (const line of describeChanges(mirrored, 'blocks')) target.warn(`still classic, because ${line}`);
  const losses = mirrored.flatMap((queue) => {
    const definition = change(queue.before.definition);
    const foreign = foreignKeys(definition, target.version);
    const lost = Object.keys(definition).filter((key) => !foreign.includes(key));
    if (queue.outcome !== 'converted' || foreign.length === 0 || lost.length === 0) return [];
    return [
      [
        `quorum queues lose the policy keys ${lost.join(', ')}, because the policy has ${foreign.join(', ')}`,
        queue,
      ] as const,
    ];
  });
  for (const line of groupByReason(losses)) target.warn(line);
  return changePolicies(replaceQueues(document, mirrored, target), (policies) =>
    policies.map((policy) => ({ ...policy, definition: change(policy.definition ?? {}) })),
  );
}

/** Ends mirroring and converts no queue. Throws DataError if the target cannot limit a policy to classic queues. */
export function dropMirroring(document: Fields, { version, sourceVersion = version, warn }: ExportTarget): Fields {
  const queues = listOf(document, 'queues');
  const [policies, operatorPolicies] = [policiesOf(document, 'policies'), policiesOf(document, 'operator-policies')];
  const isMirrored = (queue: Queue) => {
    const own = (list: readonly Policy[]) => list.filter(({ vhost }) => vhost === queue.vhost);
    const both = { policies: own(policies), operatorPolicies: own(operatorPolicies) };
    const { 'ha-mode': mode, 'ha-params': count } = policyDefinitionOf(queue, both, sourceVersion);
    return typeOfQueue(queue) === 'classic' && mode !== undefined && !(mode === 'exactly' && Number(count) === 1);
  };
  const changed = changePolicies(document, (all) =>
    all.flatMap((policy) => {
      if (!hasMirroringKeys(policy)) return [policy];
      const neighbours = neighboursOf(policy, all);
      // Queues that are declared later count too, so any lower policy that keeps a key is a rival.
      const hidesOthers = lowerThan(policy, neighbours).some(
        (other) =>
          ['all', 'queues', 'classic_queues'].includes(other['apply-to']) &&
          withoutMirroring(other, neighbours, false).length > 0,
      );
      return replacementsOf(policy, neighbours, hidesOthers);
    }),
  );
  const isByType = (policy: Policy) => policy['apply-to'] === 'classic_queues';
  if (
    !hasFeature(version, 'policies_by_queue_type') &&
    [...policiesOf(changed, 'policies'), ...policiesOf(changed, 'operator-policies')].some(isByType)
  )
    throw new DataError(`RabbitMQ ${version} cannot limit the other keys of a mirroring policy to classic queues`, {
      hint: `Give a --target-version of ${firstVersionWith('policies_by_queue_type')} or later, or omit drop_mirroring.`,
    });
  const reason = 'these queues lose their replicas, and are down whenever their node is';
  for (const line of groupByReason(queues.filter(isMirrored).map((queue) => [reason, queue]))) warn(line);
  return { ...changed, queues: queues.map((queue) => withOwnType(queue, version)) };
}

/** Without the argument, the default queue type of the importing virtual host would decide. */
function withOwnType(queue: Fields, version: string): Fields {
  const type = typeOfQueue(queue);
  if (type === 'classic' && !hasFeature(version, 'default_queue_type')) return queue;
  return { ...queue, arguments: { 'x-queue-type': type, ...asRecord(queue.arguments) } };
}

type PlacedQueue = QueueConversion & { readonly vhost: string };

function convertVhosts(document: Fields, target: ConversionOptions) {
  const byVhost = Map.groupBy<string, Queue>(listOf(document, 'queues'), ({ vhost }) => String(vhost));
  const [policies, operatorPolicies] = [policiesOf(document, 'policies'), policiesOf(document, 'operator-policies')];
  return [...byVhost].map(([vhost, all]) => {
    const isOwn = (policy: Policy) => policy.vhost === vhost;
    const conversion = convertVhost(
      { queues: all, policies: policies.filter(isOwn), operatorPolicies: operatorPolicies.filter(isOwn) },
      target,
    );
    return { ...conversion, vhost, queues: conversion.queues.map((queue): PlacedQueue => ({ ...queue, vhost })) };
  });
}

function replaceQueues(document: Fields, queues: readonly PlacedQueue[], { version, warn }: ExportTarget): Fields {
  const converted = queues.filter(({ outcome }) => outcome === 'converted');
  const staying = queues.flatMap((queue) =>
    queue.staysBecause ? [[`a queue stays classic if ${queue.staysBecause}`, queue] as const] : [],
  );
  for (const line of [...describeChanges(converted, 'differs'), ...groupByReason(staying)]) warn(line);
  const byName = new Map(converted.map((queue) => [objectKey(queue), queue.arguments]));
  return {
    ...document,
    queues: listOf(document, 'queues').map((queue) => {
      const args = byName.get(objectKey(queue));
      if (args === undefined) return withOwnType(queue, version);
      return { ...queue, ...('type' in queue && { type: 'quorum' }), arguments: args };
    }),
  };
}

const describeChanges = (queues: readonly PlacedQueue[], effect: Change['effect']): readonly string[] =>
  groupByReason(
    queues.flatMap((queue) =>
      queue.changes
        .filter((change) => change.effect === effect)
        .map(({ key, reason }) => [`${reason} (${key})`, queue] as const),
    ),
  );

/** Returns one line for each reason, with its first objects. */
export function groupByReason(
  found: readonly (readonly [string, { readonly vhost?: unknown; readonly name?: unknown }])[],
): readonly string[] {
  const groups = new Map<string, string[]>();
  for (const [reason, { vhost, name }] of found) {
    if (groups.get(reason)?.push(`${name} in ${vhost}`) === undefined) groups.set(reason, [`${name} in ${vhost}`]);
  }
  return [...groups].map(([reason, names]) => `${reason}: ${visible(joinFirst(names, 5))}`);
}

function policiesForVersion4(
  policy: Policy,
  kind: PolicyKind,
  all: readonly Policy[],
  queues: readonly PlacedQueue[],
): readonly Policy[] {
  if (!hasMirroringKeys(policy)) return [policy];
  const { name, priority } = withDefaults(policy);
  const neighbours = neighboursOf(policy, all);
  const keepsLowerPoliciesAway =
    neighbours.some((other) => other.priority < priority && other['apply-to'] !== 'quorum_queues') &&
    queues.some(
      ({ vhost, outcome, before }) =>
        outcome === 'stays' &&
        vhost === policy.vhost &&
        (kind === 'policies' ? before.policy : before.operatorPolicy) === name,
    );
  return replacementsOf(policy, neighbours, keepsLowerPoliciesAway);
}

/** A policy without keys for exchanges still keeps lower ones from them, such as one with an alternate exchange. */
function replacementsOf(policy: Policy, neighbours: readonly FullPolicy[], hidesOthers: boolean): readonly Policy[] {
  const replacements = withoutMirroring(policy, neighbours, hidesOthers);
  const isForExchanges = (one: Policy) => one['apply-to'] === 'exchanges';
  const routes = (other: FullPolicy) => withoutMirroring(other, neighbours, false).some(isForExchanges);
  const { name, 'apply-to': applyTo } = withDefaults(policy);
  if (!['all', 'exchanges'].includes(applyTo) || replacements.some(isForExchanges)) return replacements;
  if (!lowerThan(policy, neighbours).some(routes)) return replacements;
  const guard = { name: freeName(`${name}-exchanges`, neighbours), 'apply-to': 'exchanges', definition: noLimit };
  return [...replacements, { ...policy, ...guard }];
}

const hasMirroringKeys = ({ definition = {} }: Policy): boolean =>
  Object.keys(definition).some((key) => key.startsWith('ha-'));

const neighboursOf = (policy: Policy, all: readonly Policy[]): readonly FullPolicy[] =>
  all.filter(({ vhost }) => vhost === policy.vhost).map(withDefaults);

const lowerThan = (policy: Policy, neighbours: readonly FullPolicy[]): readonly FullPolicy[] =>
  neighbours.filter(({ priority }) => priority < withDefaults(policy).priority);
