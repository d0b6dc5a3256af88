import type { Queue } from '../../../api/queues.ts';
import type { Binding } from '../../../api/topology.ts';
import { requestsAtOnce } from '../../../async/side-by-side.ts';
import { isDeclarable } from '../../../definitions/own-objects.ts';
import { quorumCountLagMs } from '../../../queues/message-counts.ts';
import {
  convertVhost,
  isKeptClassic,
  lackingFeature,
  type QueueConversion,
  type VhostConversion,
} from '../../../queues/quorum/convert.ts';
import {
  adviseClients,
  type ClientAdvice,
  type DefaultQueueType,
  defaultQueueTypeToSet,
} from '../../../queues/quorum/redeclaration.ts';
import {
  conversionAsFlags,
  highDeliveryLimit,
  queueTypeFor,
  splitQueueTypes,
} from '../../../run-options/conversion.ts';
import type { Selection } from '../../../run-options/migration.ts';
import { commandToType } from '../../../text/advice.ts';
import { hasFeature } from '../../../versions/capabilities.ts';
import { keptQueues } from './kept-queues.ts';
import { type Backlog, knownPart, predictSeconds, type Speed, totalOf } from './speed.ts';
import type { MigrationSurvey, VhostSurvey } from './survey.ts';
import { isLeased, typesOf } from './targets.ts';

/** Returns the command line that converts a selection, or that plans it if it has no virtual host or should `measure`. */
export function migrationCommandLine(
  {
    vhost,
    pattern,
    policy,
    into,
    'skip-federation': skipFederation,
    drop,
    'default-queue-type': defaultQueueType,
    'delivery-limit': deliveryLimit,
    'dead-letter-strategy': deadLetterStrategy,
    'keep-classic': keepClassic,
  }: Selection,
  { measure = false } = {},
): string {
  const flags = {
    vhost: vhost || undefined,
    pattern: pattern || undefined,
    policy: policy || undefined,
    'keep-classic': keepClassic || undefined,
    into,
    'skip-federation': skipFederation,
    drop: drop?.join() || undefined,
    ...conversionAsFlags({ ...splitQueueTypes(defaultQueueType), deliveryLimit, deadLetterStrategy }),
  };
  return vhost === undefined || measure
    ? commandToType('migrate-queues plan', [], { ...flags, measure })
    : commandToType('migrate-queues run', [], flags);
}

export interface PlannedQueue extends QueueConversion, Backlog {
  /** Absent for a classic queue that a migration converts. */
  readonly types?: { readonly from: string; readonly to: string };
  readonly transient?: true;
}

/** The plan for one virtual host. Its backlog counts the converted queues. */
export interface VhostPlan extends VhostConversion, Backlog {
  readonly name: string;
  readonly into: string | undefined;
  /** True if the queues of the new virtual host pull messages from the old one before `finish`. */
  readonly federates: boolean;
  readonly queues: readonly PlannedQueue[];
  /** The queues that stay as they are, and whose messages are held too. */
  readonly kept: readonly PlannedQueue[];
  /** The default queue type that the run gives to the virtual host with the converted queues, if any. */
  readonly setsDefaultQueueType: DefaultQueueType | undefined;
  /** The type of a durable queue that is declared there without one after the run. */
  readonly laterQueueType: string;
  /** The limit that the converted queues get unless they have one. */
  readonly deliveryLimit: number | undefined;
  readonly clients: readonly ClientAdvice[];
  /** Needed on each node, above its free disk limit. Null if a backlog is unknown. */
  readonly diskBytes: number | null;
  /** In place: the predicted window without clients. Otherwise the time to move today's backlog, as far as it is known. */
  readonly seconds: number;
}

/** Converts the selected queues of one virtual host on paper, and predicts disk, time and the effect on clients. */
export function planVhost(survey: MigrationSurvey, vhost: VhostSurvey, selection: Selection, speed: Speed): VhostPlan {
  const { version } = survey;
  const { into, policy, drop } = selection;
  const pattern = new RegExp(selection.pattern ?? '');
  const byName = new Map(vhost.queues.map((queue) => [queue.name, queue]));
  const selectsName = (name: string) => pattern.test(name) && !isKeptClassic(name, selection['keep-classic']);
  const selects = (name: string, policies: readonly string[], mirrored: boolean) =>
    (policy === undefined || policies.includes(policy)) &&
    (!selection.mirrored || (mirrored && lackingFeature(byName.get(name) ?? {}, version) === undefined));
  const deliveryLimit = deliveryLimitToSet(selection, version);
  const given = chosenType(selection, vhost.name);
  const { notInherited, ...conversion } = convertVhost(vhost, {
    version,
    drop,
    selectsName,
    selects,
    deliveryLimit,
    convertsConsumed: given === 'quorum',
    keepsDeadLetters: keepsDeadLetters(selection),
  });
  const queues = conversion.queues.map((queue) => {
    const { messages = null, message_bytes: bytes } = byName.get(queue.name) ?? {};
    return { ...queue, messages, bytes: typeof bytes === 'number' ? bytes : null };
  });
  const converted = convertedQueues({ queues });
  const { leavesDurableClassic } = conversion;
  const isNewVhost = into !== undefined;
  const now = {
    version,
    relaxedCheck: hasRelaxedNodes(survey),
    defaultQueueType: isNewVhost ? undefined : vhost.defaultQueueType,
  };
  const inherited = isNewVhost && vhost.defaultQueueType === 'quorum' ? 'quorum' : undefined;
  const chosen = given ?? inherited;
  const setsDefaultQueueType =
    converted.length === 0 ? undefined : defaultQueueTypeToSet(now, { isNewVhost, leavesDurableClassic, chosen });
  const laterQueueType = setsDefaultQueueType ?? now.defaultQueueType ?? 'classic';
  const [messages, bytes] = [totalOf(converted, 'messages'), totalOf(converted, 'bytes')];
  const kept = isNewVhost ? [] : keptQueues(vhost, converted, version);
  return {
    ...conversion,
    copies: conversion.copies.filter((copy) => copy.queues.length > 0 || laterQueueType === 'quorum'),
    notInherited: laterQueueType === 'quorum' ? notInherited : [],
    name: vhost.name,
    into,
    queues,
    kept,
    messages,
    bytes,
    setsDefaultQueueType,
    laterQueueType,
    deliveryLimit,
    clients: adviseClients({ ...now, defaultQueueType: setsDefaultQueueType ?? now.defaultQueueType }),
    federates: isNewVhost && !selection['skip-federation'] && hasFeature(version, 'quorum_federation_from_classic'),
    diskBytes: bytes === null ? null : leastDiskBytes({ queues, kept, into }),
    seconds: isNewVhost
      ? predictSeconds(
          { queues: converted, bindings: 0, connections: vhost.connections.length, hops: hopsOf(into) },
          speed,
        )
      : outageSeconds(vhost, [...converted, ...kept], speed),
  };
}

export const chosenType = (selection: Selection, vhost: string): DefaultQueueType | undefined =>
  queueTypeFor(splitQueueTypes(selection['default-queue-type']), vhost);

export const keepsDeadLetters = (selection: Selection): boolean =>
  selection['dead-letter-strategy'] === 'at-least-once';

/** A classic queue keeps a message however often it is requeued. */
function deliveryLimitToSet({ 'delivery-limit': chosen }: Selection, version: string): number | undefined {
  if (chosen !== undefined) return chosen === 'default' ? undefined : Number(chosen);
  return hasFeature(version, 'meets_default_delivery_limit') ? highDeliveryLimit : undefined;
}

/**
 * Predicts how long a run in place keeps clients out. Unless it can ask its quorum queues for their counts (`isDirect`),
 * it waits for their statistics: those of the old, the holding and the new queues.
 */
export function outageSeconds(
  vhost: VhostSurvey,
  queues: readonly PlannedQueue[],
  speed: Speed,
  { hasAmqp = false, isDirect = false } = {},
): number {
  const inPhases = queues.length > requestsAtOnce && queues.every((queue) => typesOf(queue).from !== 'quorum');
  const bindings = bindingsOf(vhost, queues).length;
  const work = { queues, bindings, connections: vhost.connections.length, hops: 2, inPhases };
  if (isDirect) return predictSeconds(work, speed) + directCountsPerRun * (0.05 + 3 * speed.roundTripSeconds);
  const counts = (side: 'from' | 'to') =>
    queues.some((queue) => typesOf(queue)[side] === 'quorum' && (side === 'from' || queue.messages !== 0))
      ? countingSeconds
      : 0;
  // AMQP can confirm that messages are there, but not that a queue is empty.
  const confirms = hasAmqp && !queues.some(isLeased);
  const waitsFirst = queues.some((queue) => typesOf(queue).from === 'quorum' && !(confirms && queue.messages));
  const first = waitsFirst ? quorumCountLagMs / 1000 : 0;
  return predictSeconds(work, speed) + first + 2 * counts('from') + (hasAmqp ? 0 : counts('to'));
}

/** Returns the bindings that lead to these queues. */
export function bindingsOf({ routes }: VhostSurvey, queues: readonly PlannedQueue[]): readonly Binding[] {
  const names = new Set(queues.map(({ name }) => name));
  return [...routes.values()]
    .flatMap(({ bindings }) => bindings)
    .filter(({ destination = '', destination_type }) => destination_type === 'queue' && names.has(destination));
}

const hopsOf = (into: string | undefined): number => (into === undefined ? 2 : 1);

/** Returns the disk space that the known part of the backlog needs on each node. */
export function leastDiskBytes(plan: Pick<VhostPlan, 'queues' | 'kept' | 'into'>): number {
  const queues = [...convertedQueues(plan), ...plan.kept];
  const stored = hopsOf(plan.into) * (knownPart(queues, 'bytes') + knownPart(queues, 'messages') * bytesPerEntry);
  return stored + Math.min(stored, writeAheadLogBytes);
}

export { isDeclarable };

/** True for a queue that a run declares in the new virtual host. */
export const isCopied = (queue: Queue): boolean => queue.durable === true && !queue.auto_delete && isDeclarable(queue);

export const convertedQueues = ({ queues }: Pick<VhostPlan, 'queues'>): readonly PlannedQueue[] =>
  queues.filter(({ outcome }) => outcome === 'converted');

/** The last comparison waits until the quorum queues have published their counts. */
const countingSeconds = 5;

const directCountsPerRun = 12;
/** An allowance for the properties and the log entry of a message; the broker counts only bodies. */
export const bytesPerEntry = 512;
/** The default of raft.wal_max_size_bytes. The log holds a second copy until it is flushed. */
const writeAheadLogBytes = 512 * 2 ** 20;

export function hasRelaxedNodes({ settings }: Pick<MigrationSurvey, 'settings'>): boolean | undefined {
  const values = settings.map(({ relaxedCheck }) => relaxedCheck);
  if (values.includes(false)) return false;
  return values.length === 0 || values.includes(undefined) ? undefined : true;
}

/** `1.5 MiB`. */
