import { ApiRefused } from '../api/errors.ts';
import { getQueue } from '../api/queues.ts';
import { isFound, isMissingRoute } from '../api/refusals.ts';
import {
  CheckFailed,
  CliError,
  DataError,
  type ErrorFacts,
  Interrupted,
  NoSuchUser,
  NotFound,
  NotOverHttp,
  UsageError,
} from '../errors.ts';
import { commandToType } from '../text/advice.ts';
import { hasFeature } from '../versions/capabilities.ts';
import type { Cluster, NodeVersion } from './cluster.ts';

/** rabbitmqctl's error for a missing queue in the given version. */
export const noSuchQueue = (queue: string, vhost: string, rabbitmq: string): DataError =>
  new DataError(`queue '${queue}' was not found in virtual host '${vhost}'`, {
    exitCode: hasFeature(rabbitmq, 'not_found_is_data_error') ? 65 : 69,
  });

/** Call this after a 404, which RabbitMQ also sends for a queue whose node is down. Throws CheckFailed for such a queue. */
export async function requireQueueGone(api: Cluster['api'], vhost: string, queue: string): Promise<void> {
  if (queue === '' || !(await isFound(getQueue(api, vhost, queue)))) return;
  throw new CheckFailed(`queue "${queue}" in virtual host "${vhost}" exists, but is not available`, {
    hint: `Its node may be down: ${commandToType('health')}`,
  });
}

/**
 * Translates a refused quorum queue request into rabbitmqctl's error. Throws NotOverHttp if the endpoint itself is
 * forbidden.
 */
export async function explainQuorumRefusal<T>(
  request: Promise<T>,
  { queue, vhost, version }: { readonly queue: string; readonly vhost: string; readonly version: Cluster['version'] },
): Promise<T> {
  try {
    return await request;
  } catch (error) {
    const refused = error instanceof ApiRefused;
    const isGone = error instanceof NotFound || (refused && error.message === 'not_found');
    if (isGone) throw noSuchQueue(queue, vhost, (await version()).rabbitmq);
    if (!refused) throw error;
    if (error.status === 405) throw new NotOverHttp('membership changes are not allowed over HTTP', { cause: error });
    throw new CheckFailed(refusalMessages[error.message] ?? error.message, { cause: error });
  }
}

const refusalMessages: Readonly<Record<string, string>> = {
  classic_queue_not_supported: 'this is a classic queue, which has no members',
  stream_queue_not_supported: 'this is a stream, not a quorum queue',
  not_quorum_queue: 'this is not a quorum queue',
  node_not_running: 'the node is not running',
  last_node: 'the last member cannot be removed',
};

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

/**
 * Adds the progress so far to an error that stopped a task halfway. Interrupted stays Interrupted. Anything but a
 * CliError is returned unchanged, so a bug does not look like a broker failure.
 */
export function withPartialProgress(
  cause: unknown,
  progress: string,
  facts: ErrorFacts & { readonly message?: string } = {},
): unknown {
  if (!(cause instanceof CliError)) return cause;
  const Failure = cause instanceof Interrupted ? Interrupted : CheckFailed;
  const answered = [DataError, NoSuchUser, CheckFailed].some((Kind) => cause instanceof Kind) && !cause.sameInJson;
  return new Failure(facts.message ?? cause.message, {
    hint: cause.hint === undefined ? progress : `${cause.hint}\n${progress}`,
    exitCode: cause.exitCode,
    cause,
    ...(answered ? {} : { sameInJson: true as const }),
    ...facts,
  });
}
