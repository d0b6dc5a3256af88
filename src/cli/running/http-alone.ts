import type { Settings } from '../../config/settings.ts';
import { NotOverHttp, Unavailable } from '../../errors.ts';
import { type Invocation, instanceWith } from '../connecting/invocation.ts';
import type { CommandInstance } from '../declaration/command.ts';
import { neverStarted } from '../fallback/node-tool-failover.ts';

/** Why HTTP did not answer, and the error of `combineFailures`. */
interface FailedFallback {
  readonly httpError: unknown;
  readonly failure: unknown;
}

/**
 * The last resort if HTTP has only a part of the answer and no node tool can be started, as behind a load balancer.
 * Calls `answer` with an instance that works as with --api-only, and so reports missing data. Throws `failure` for other
 * commands and other failures, and if HTTP has no answer at all.
 */
export async function answerOverHttpAlone<T>(
  { context }: CommandInstance,
  invocation: Invocation,
  { httpError, failure }: FailedFallback,
  answer: (instance: CommandInstance) => Promise<T>,
): Promise<T> {
  const { command, terminal } = invocation;
  const { partialAnswer } = command;
  const applies = partialAnswer === 'always' || (partialAnswer === 'with-one-url' && hasOnlyOneUrl(context.settings));
  const toolError = failure instanceof Unavailable ? failure.cause : undefined;
  if (!applies || !(httpError instanceof NotOverHttp) || !neverStarted(toolError)) throw failure;
  // Without the notes, an incomplete answer would look complete.
  if (terminal.hidesNotes) throw failure;
  terminal.note(`The node tool is not available (${toolError.message}): using only HTTP`);
  const settings = { ...context.settings, apiOnly: { value: true, origin: 'the node tool is not available' } };
  try {
    return await answer(instanceWith(invocation, context, { settings }));
  } catch (error) {
    throw error instanceof NotOverHttp ? failure : error;
  }
}

/** A user who names nodes expects their tools to work, and gets an error instead of empty columns. */
export const hasOnlyOneUrl = ({ nodes }: Settings): boolean =>
  nodes[0].name.value === undefined ||
  (nodes.length > 1 && nodes.every(({ api }) => api.url.value === nodes[0].api.url.value && !api.tunnel.value));
