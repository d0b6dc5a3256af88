import { deletePolicy, listPolicies, type Policy, type PolicyKind, putPolicy } from '../api/policies.js';
import { CheckFailed } from '../errors.js';
import { hasFeature } from './capabilities.js';
import type { Cluster } from './cluster.js';
import { quorumQueueHint } from './no-mirrored-queues.js';
import { warnIfFiltered } from './shown-to-user.js';

export interface MirroringContext {
  readonly cluster: Pick<Cluster, 'api'>;
  readonly version: () => Promise<{ readonly rabbitmq: string }>;
  readonly note: (line: string) => void;
}

/**
 * Lists the classic mirroring policies of all virtual hosts, like rabbit_mirror_queue_misc. Returns undefined before
 * 3.13, whose tools lack the command. Throws CheckFailed since 4.0, whose tools fail.
 */
export async function listMirroringPolicies(
  { cluster: { api }, version, note }: MirroringContext,
  kind: PolicyKind,
): Promise<readonly Policy[] | undefined> {
  const { rabbitmq } = await version();
  if (hasFeature(rabbitmq, 'lists_of_mirroring_policies')) {
    const policies = await warnIfFiltered(api, note, listPolicies(api, undefined, kind));
    return policies.filter(({ definition }) => definition?.['ha-mode'] !== undefined);
  }
  if (hasFeature(rabbitmq, 'mirrored_queues')) return undefined;
  throw new CheckFailed(`RabbitMQ ${rabbitmq} does not support classic queue mirroring policies`, {
    hint: quorumQueueHint(),
  });
}

/** Removes the mirroring keys from a policy, and deletes it if no keys remain. Propagates API errors. */
export async function stopMirroring(
  { cluster: { api } }: MirroringContext,
  kind: PolicyKind,
  policy: Policy,
): Promise<void> {
  const { vhost = '', name = '', pattern = '', priority = 0, 'apply-to': applyTo = 'all' } = policy;
  const kept = Object.entries(policy.definition ?? {}).filter(([key]) => !mirroringKeys.includes(key));
  if (kept.length === 0) return deletePolicy(api, vhost, name, kind);
  const definition = Object.fromEntries(kept);
  await putPolicy(api, vhost, name, { pattern, definition, priority, 'apply-to': applyTo }, kind);
}

const mirroringKeys = [
  'mode',
  'params',
  'sync-mode',
  'sync-batch-size',
  'promote-on-shutdown',
  'promote-on-failure',
].map((key) => `ha-${key}`);
