import type { Queue } from '../../api/queues.ts';
import { asRecord } from '../../api/shapes.ts';
import { listQueuesWithPolicies } from '../../queues/queue-policies.ts';
import { commandToType, lines, migrationAdvice } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import { type NamedNode, runsWith } from '../facts/node-queries.ts';
import { type HealthFinding, joinQueueNames, queueSubjects } from '../finding.ts';
import { type CriticalQueue, criticalQueues } from './quorum.ts';
import { maxAdvisedCommands } from './replica-commands.ts';

export type MirroredQueue = Pick<CriticalQueue, 'name' | 'vhost'>;

/** Describes queues with unsynchronised mirrors. */
export function staleMirrorsFinding(queues: readonly MirroredQueue[]): HealthFinding {
  return {
    check: 'mirrors',
    level: 'warning',
    objects: queueSubjects(queues),
    problem: `mirrored queues have mirrors that are not synchronised: ${joinQueueNames(queues)}`,
    advice: lines(
      'Wait until consumers have emptied them, or synchronise each queue, which blocks it meanwhile:',
      ...syncCommands(queues),
      migrationAdvice(),
    ),
  };
}

/** Describes queues that have no mirror, although their policy asks for one. */
export const missingMirrorsFinding = (queues: readonly MirroredQueue[]): HealthFinding => ({
  check: 'mirrors',
  level: 'warning',
  objects: queueSubjects(queues),
  problem: `mirrored queues have no mirror: ${joinQueueNames(queues)}`,
  advice: addMirrorsAdvice(),
});

/** A queue that is declared while the other nodes boot can stay without mirrors, and sync_queue adds none (3.13.7). */
export const addMirrorsAdvice = (): string =>
  `RabbitMQ adds missing mirrors when their policy changes. To cause such a change, add a key with its default value to the policy, for example: ${commandToType('update_policy', ['POLICY'], { vhost: 'VHOST', set: 'ha-promote-on-shutdown=when-synced' })}`;

/** Returns indented lines with the commands that synchronise the first few queues. */
export const syncCommands = (queues: readonly MirroredQueue[]): readonly string[] => [
  ...queues
    .slice(0, maxAdvisedCommands)
    .map(({ name, vhost }) => `  ${commandToType('sync_queue', [name], { vhost })}`),
  ...(queues.length > maxAdvisedCommands ? ['  and likewise for the others'] : []),
];

/** Classic queues whose mirrors are not synchronised; none from 4.0 on, which has no mirrors. */
export async function mirrorCritical(member: NamedNode): Promise<readonly CriticalQueue[]> {
  if (!(await runsWith(member, 'mirrored_queues'))) return [];
  return criticalQueues(member, 'node-is-mirror-sync-critical', 'check_if_node_is_mirror_sync_critical');
}

/**
 * True if new mirrors of a classic queue (before 4.0) synchronise automatically. By default they lack the older
 * messages until those are consumed or the queue is synchronised manually.
 */
export const syncsAutomatically = ({ effective_policy_definition: policy }: Queue): boolean =>
  asRecord(policy)['ha-sync-mode'] === 'automatic';

/** True if the queue has an unsynchronised mirror. */
export const hasStaleMirror = ({ slave_nodes: all, synchronised_slave_nodes: synchronised }: Queue): boolean =>
  Array.isArray(all) && all.length > (Array.isArray(synchronised) ? synchronised.length : 0);

/** True if the queue lists no mirror, although its policy asks for one on any other node. */
export function lacksMirrors({ slave_nodes: mirrors, exclusive, effective_policy_definition: policy }: Queue): boolean {
  if (!Array.isArray(mirrors) || mirrors.length > 0 || exclusive) return false;
  const { 'ha-mode': mode, 'ha-params': copies } = asRecord(policy);
  return mode === 'all' || (mode === 'exactly' && Number(copies) > 1);
}

/** True if the queue's mirrors are synchronising, or were 5 s ago. Needs the columns state and sync_messages. */
export const isSyncing = ({ state = '', sync_messages: sent }: Queue): boolean =>
  // 3.13 reports "running" even during synchronisation.
  state.includes('syncing') || sent !== undefined;

/** Returns the queues whose mirrors are synchronising or will do so automatically, as `VHOST\0NAME`. Throws API errors. */
export async function listSyncingQueues({ node }: NamedNode): Promise<ReadonlySet<string>> {
  const queues = await listQueuesWithPolicies(node.api, ['state', 'sync_messages']);
  const filling = queues.filter((queue) => isSyncing(queue) || syncsAutomatically(queue));
  return new Set(filling.map(objectKey));
}
