import { listPolicies } from '../api/policies.ts';
import { listQueueRecords, type Queue } from '../api/queues.ts';
import { findDeadLetterBlocker } from '../checks/preflight/dead-letters.ts';
import type { Context } from '../cli/declaration/context.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { aroundRequests } from '../cluster/retry.ts';
import { asUnknown, TimedOut } from '../errors.ts';
import type { Loss } from '../queues/loss.ts';
import { lines } from '../text/advice.ts';

export type DeadLetterContext = Pick<Context<unknown, { 'allow-dead-letter-loss': boolean }>, 'flags' | 'note'>;

/** In ms, for each request. A node that must be stopped may hang. */
const deadline = 5000;

/**
 * The `sideEffects` of a node tool's command that leaves the `isDisturbed` queues without a leader for a moment. These
 * commands need no HTTP, so there are none without it.
 */
export async function deadLetterLosses(
  { flags, note }: DeadLetterContext,
  via: Pick<Cluster, 'api' | 'version'>,
  isDisturbed: (queue: Queue) => boolean,
): Promise<readonly Loss[]> {
  if (flags['allow-dead-letter-loss']) return [];
  const api = aroundRequests(via.api, (_method, send, _isStreamed, _path, options) => send({ ...options, deadline }));
  const find = async () => {
    // These two lists need no statistics.
    const hasRoute =
      (await listPolicies(api)).some(({ definition = {} }) => 'dead-letter-exchange' in definition) ||
      (await listQueueRecords(api, undefined, ['arguments'])).some(
        (queue) => queue.arguments?.['x-dead-letter-exchange'] !== undefined,
      );
    return hasRoute ? findDeadLetterBlocker({ api, version: () => via.version() }, isDisturbed) : undefined;
  };
  const found = await find().catch((error: unknown) => {
    if (error instanceof TimedOut)
      note(`Warning: rabbitctl could not check for flowing dead letters: ${error.message}`);
    return asUnknown(error);
  });
  if (found === undefined) return [];
  const avoid = lines(found.advice, 'To accept only the loss of dead letters, add --allow-dead-letter-loss.');
  return [{ object: 'dead letters', effect: found.problem, avoid }];
}
