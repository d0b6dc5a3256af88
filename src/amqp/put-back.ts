// For a fetch over HTTP that could not know beforehand which messages were on their last delivery.

import { AccessRefused } from '../api/errors.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { type Message, publish } from '../api/messages.ts';
import { asRecord } from '../api/shapes.ts';
import { openEntrance } from '../queues/rules/entrance.ts';
import { WayIn } from './way-in.ts';

/** The header of a first delivery is the publisher's. */
export const isLastDelivery = ({ redelivered, properties }: Message, limit: number): boolean =>
  (redelivered ? Number(asRecord(asRecord(properties).headers)['x-delivery-count'] ?? 0) : 0) >= limit;

export const bodyOf = ({ payload = '', payload_encoding: encoding }: Message): Buffer =>
  Buffer.from(payload, encoding === 'base64' ? 'base64' : 'utf8');

/** Publishes copies of whole messages to their queue alone. The login must have write for amq.default. Throws API errors. */
export async function putBack(api: ManagementApi, vhost: string, queue: string, messages: readonly Message[]) {
  const wayIn = new WayIn(api, vhost, (name) => openEntrance(api, vhost, name));
  for (const message of messages) {
    // The broker refuses the user_id of another user, and a CC header would reach other queues.
    const { user_id, headers: all, ...others } = asRecord(message.properties);
    const { 'x-delivery-count': count, CC, ...headers } = asRecord(all);
    const { exchange: original = '', routing_key: routingKey = '' } = message;
    const body = bodyOf(message);
    const route = await wayIn.find(queue, { exchange: original, routingKey, properties: {}, body }).then(
      (exchange) => ({ exchange, routing_key: routingKey }),
      (error: unknown) => {
        if (!(error instanceof AccessRefused)) throw error;
        return { exchange: '', routing_key: queue };
      },
    );
    await publish(api, vhost, { ...route, payload: body, properties: { ...others, headers } });
  }
}
