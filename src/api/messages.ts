import { DataError } from '../errors.ts';
import { ApiUnavailable } from './errors.ts';
import { type ManagementApi, path } from './management-api.ts';
import { explainUnencodableError, withPermissionHint } from './refusals.ts';
import { asRecord, expectList, expectObject } from './shapes.ts';

export type MessageProperties = Readonly<Record<string, unknown>>;

export interface OutgoingMessage {
  readonly exchange: string;
  readonly routing_key: string;
  readonly payload: Uint8Array;
  readonly properties: MessageProperties;
}

/** A message that was taken from a queue. */
export interface Message {
  readonly routing_key?: string;
  readonly exchange?: string;
  /** Number of messages left in the queue after this one. */
  readonly message_count?: number;
  readonly payload?: string;
  readonly payload_bytes?: number;
  /** `base64` if the payload is not valid UTF-8. */
  readonly payload_encoding?: string;
  readonly redelivered?: boolean;
  /** An empty list if there are no properties. */
  readonly properties?: MessageProperties | readonly never[];
}

/** Whether fetched messages are requeued or removed. */
export const ackModes = [
  'ack_requeue_true',
  'reject_requeue_true',
  'ack_requeue_false',
  'reject_requeue_false',
] as const;
export type AckMode = (typeof ackModes)[number];

/**
 * Publishes a message and returns whether it was routed to a queue or exchange. An empty name means the default
 * exchange. Throws NotFound, DataError with the server's reason, ApiRefused during an alarm, or AccessRefused.
 */
export async function publish(api: ManagementApi, vhost: string, message: OutgoingMessage): Promise<boolean> {
  const { exchange: name, routing_key, payload, properties } = message;
  const body = {
    routing_key,
    properties,
    // Base64 preserves every byte; a text payload would have to be valid UTF-8.
    payload: Buffer.from(payload).toString('base64'),
    payload_encoding: 'base64',
  };
  const target = path`exchanges/${vhost}/${name === '' ? 'amq.default' : name}/publish`;
  const request = api.request('POST', target, { body });
  const post = withPermissionHint(request, vhost, [{ right: 'write', kind: 'exchange', name }]);
  const answer = await explainUnencodableError(post, [vhost, name], async () => {
    return `exchange "${name}" refused the message: the write permission may be missing, or a property is invalid`;
  });
  return expectObject<{ readonly routed?: boolean }>(api, answer).routed === true;
}

/** Fetches messages from the head of a queue. Throws NotFound, DataError (streams do not support this) or AccessRefused. */
export async function getMessages(
  api: ManagementApi,
  vhost: string,
  queue: string,
  options: { readonly count: number; readonly ackmode: AckMode; readonly truncate: number | undefined },
): Promise<readonly Message[]> {
  const body = { ...options, encoding: 'auto' };
  const request = api.request('POST', path`queues/${vhost}/${queue}/get`, { body });
  const post = withPermissionHint(request, vhost, [{ right: 'read', kind: 'queue', name: queue }]);
  try {
    return expectList(api, await post);
  } catch (cause) {
    // A stream's refusal closes the server's own AMQP connection, and now and then arrives as HTTP 500.
    if (!(cause instanceof ApiUnavailable && cause.why === 'server')) throw cause;
    const lookup = api.request('GET', path`queues/${vhost}/${queue}`, { query: { columns: 'type' } });
    if (asRecord(await lookup.catch(() => Promise.reject(cause))).type !== 'stream') throw cause;
    throw new DataError(`queue "${queue}" is a stream, and fetching is not supported by stream queues`, {
      hint: 'Read it with a stream client, or with an AMQP consumer.',
      cause,
    });
  }
}
