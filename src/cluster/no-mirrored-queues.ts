import { commandToType } from '../advice.js';
import { DataError } from '../errors.js';
import { hasFeature } from './capabilities.js';
import type { NodeVersion } from './cluster.js';

/** A hint on the replacement for mirrored queues, for errors on RabbitMQ 4. */
export const quorumQueueHint = (): string =>
  `RabbitMQ 4 has no mirrored queues. Use a quorum queue: ${declareQuorumCommand('NAME')}`;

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
