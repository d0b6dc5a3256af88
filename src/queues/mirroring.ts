import {
  deletePolicy,
  listPolicies,
  type Policy,
  type PolicyKind,
  policyBody,
  putPolicy,
  type WholePolicy,
} from '../api/policies.ts';
import type { Cluster, NodeVersion } from '../cluster/cluster.ts';
import { CheckFailed, DataError } from '../errors.ts';
import { commandToType, migrationAdvice } from '../text/advice.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { policyKeys } from '../versions/refusals/accepted-keys.ts';

export interface MirroringContext {
  readonly cluster: Pick<Cluster, 'api'>;
  readonly version: () => Promise<{ readonly rabbitmq: string }>;
}

/**
 * Lists the classic mirroring policies of the virtual hosts that the user sees, like rabbit_mirror_queue_misc. Returns undefined before
 * 3.13, whose tools lack the command. Throws CheckFailed since 4.0, whose tools fail.
 */
export async function listMirroringPolicies(
  { cluster: { api }, version }: MirroringContext,
  kind: PolicyKind,
): Promise<readonly Policy[] | undefined> {
  const { rabbitmq } = await version();
  if (hasFeature(rabbitmq, 'lists_of_mirroring_policies')) {
    const policies = await listPolicies(api, undefined, kind);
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
  policy: WholePolicy,
): Promise<void> {
  const { vhost = '', name } = policy;
  const { definition } = withoutMirroring(policy) ?? {};
  if (definition === undefined) return deletePolicy(api, vhost, name, kind);
  await putPolicy(api, vhost, name, policyBody({ ...policy, definition }), kind);
}

/** Undefined if no keys remain. */
export function withoutMirroring(policy: Policy): Policy | undefined {
  const kept = Object.entries(policy.definition ?? {}).filter(
    ([key]) => !(key.startsWith('ha-') && policyKeys.has(key)),
  );
  return kept.length === 0 ? undefined : { ...policy, definition: Object.fromEntries(kept) };
}

/** A hint on the replacement for mirrored queues, for errors on RabbitMQ 4. */
const quorumQueueHint = (): string =>
  `RabbitMQ 4 has no mirrored queues. Use a quorum queue: ${declareQuorumCommand('NAME')}\n${migrationAdvice()}`;

/** Returns a command line that declares a replicated queue. */
export const declareQuorumCommand = (name: string): string =>
  commandToType('declare_queue', [name], { 'queue-type': 'quorum' });

/** Returns the `quorumQueueHint` hint, or undefined if the broker supports mirroring or its version is unknown. */
export async function quorumQueueHintFor(version: () => Promise<NodeVersion>): Promise<string | undefined> {
  const nodeVersion = await version().catch(() => undefined);
  return nodeVersion === undefined || hasFeature(nodeVersion.rabbitmq, 'mirrored_queues')
    ? undefined
    : quorumQueueHint();
}

/** Adds the `quorumQueueHint` hint if the broker rejects a policy for keys such as ha-mode or ha-params. */
export async function withQuorumQueueHint<T>(request: Promise<T>, version: () => Promise<NodeVersion>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    const isAboutMirrors = error instanceof DataError && /"ha-.*not recognised policy settings/s.test(error.message);
    const hint = isAboutMirrors ? await quorumQueueHintFor(version) : undefined;
    if (!isAboutMirrors || hint === undefined) throw error;
    throw new DataError(error.message, { exitCode: error.exitCode, hint, details: error.details, cause: error });
  }
}
