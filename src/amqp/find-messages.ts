// The searches of `get_messages` and of a dry run.

import { isUtf8 } from 'node:buffer';
import type { AckMode, Message } from '../api/messages.ts';
import { CheckFailed, CliError, DataError, type ReportGap, Unavailable } from '../errors.ts';
import { commandToType, lines } from '../text/advice.ts';
import { findQueue } from './find-queue.ts';
import { MemoryGuard } from './memory-guard.ts';
import { openAmqp } from './open.ts';
import { type ReadContext, Search, type SearchRequest, strandedAdvice } from './search.ts';
import type { Delivery } from './session.ts';

interface FindRequest extends Omit<SearchRequest, 'removes'> {
  readonly amqpUrl: string | undefined;
  /** Without one, the matches are only counted. */
  readonly ackMode: AckMode | undefined;
}

/**
 * Returns the matches as the HTTP API would. A search that breaks off reports a gap, and returns what it has found.
 * Throws DataError for a stream, Interrupted, and the errors of AMQP and the API.
 */
export async function findMessages(
  request: FindRequest,
  context: ReadContext & { readonly reportGap: ReportGap },
): Promise<readonly Message[]> {
  const { vhost, queue, limit, ackMode, amqpUrl: url } = request;
  const { cluster, signal, note, reportGap } = context;
  const definition = await findQueue(cluster, vhost, queue);
  if (definition.type === 'stream')
    throw new DataError(`queue "${queue}" is a stream, and fetching is not supported by stream queues`, {
      hint: `To search it: ${commandToType('dump-messages', [queue], { vhost, filter: 'CONDITION' })}`,
    });
  const guard = await MemoryGuard.open(cluster.api, vhost, { ...definition, name: queue });
  const session = await openAmqp(cluster, { vhost, url, signal, name: 'rabbitctl (search)', warn: note });
  const removes = ackMode?.endsWith('false') === true;
  const search = new Search(session, { ...request, removes }, context);
  const found: Delivery[] = [];
  let isClosed: boolean;
  try {
    try {
      for await (const { deliveries } of search.read(definition, guard)) if (ackMode) found.push(...deliveries);
    } catch (error) {
      if (!(error instanceof CliError) || signal.aborted || search.searched === 0) throw error;
      reportGap(new CheckFailed(`the search stopped early: ${error.message}`, { hint: error.hint, cause: error }));
    }
    if (removes) search.remove(ackMode === 'reject_requeue_false');
  } finally {
    isClosed = await search.close();
  }
  if (removes && !isClosed)
    reportGap(new Unavailable('the broker did not confirm the removal, so the messages may still be in the queue'));
  const isCut = search.matched === limit;
  if (search.unseen !== undefined && !isCut)
    reportGap(
      new CheckFailed(search.unseen, { hint: lines(definition.type === 'quorum' && strandedAdvice(), unseenAdvice) }),
    );
  const more = isCut && search.searched < search.ready ? ' A higher --count searches further.' : '';
  if (!request.isQuiet || !ackMode) note(search.summary + more);
  return found.map((delivery) => asFetched(delivery, search.ready));
}

const unseenAdvice = 'Search again when all messages are ready.';

/** The tags of a channel count its deliveries from 1. */
function asFetched({ routingKey, exchange, body, redelivered, properties, tag }: Delivery, ready: number): Message {
  const isText = isUtf8(body);
  return {
    routing_key: routingKey,
    exchange,
    message_count: Math.max(0, ready - tag),
    payload: body.toString(isText ? 'utf8' : 'base64'),
    payload_bytes: body.length,
    payload_encoding: isText ? 'string' : 'base64',
    redelivered,
    properties,
  };
}
