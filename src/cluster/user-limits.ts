import { isMissingRoute } from '../api/refusals.js';
import { UsageError } from '../errors.js';
import { hasFeature } from './capabilities.js';
import type { NodeVersion } from './cluster.js';

/** Awaits a request about an existing user's limits. Throws UsageError if the server's version has no user limits. */
export async function explainUnsupportedUserLimits<T>(
  request: Promise<T>,
  version: () => Promise<NodeVersion>,
): Promise<T> {
  try {
    return await request;
  } catch (cause) {
    if (!isMissingRoute(cause)) throw cause;
    const { rabbitmq } = await version();
    if (hasFeature(rabbitmq, 'user_limits')) throw cause;
    throw new UsageError(`RabbitMQ ${rabbitmq} does not support user limits`, {
      hint: 'They were added in 3.8.10.',
      cause,
    });
  }
}
