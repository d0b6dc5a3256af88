import type { Message } from './message.ts';
import type { Delivery } from './session.ts';

/** Drops the headers that the queue adds to a delivery: they are not part of the message. */
export function withoutHeaders(message: Message, names: readonly string[]): Message {
  const { headers = {}, ...others } = message.properties;
  if (!names.some((name) => name in headers)) return message;
  const kept = Object.entries(headers).filter(([name]) => !names.includes(name));
  return { ...message, properties: kept.length === 0 ? others : { ...others, headers: Object.fromEntries(kept) } };
}

/** For a delivery of a quorum queue. A first delivery has no counts, so headers of these names are the publisher's. */
export const withoutDeliveryCounts = (delivery: Delivery): Message =>
  delivery.redelivered ? withoutHeaders(delivery, ['x-delivery-count', 'x-acquired-count']) : delivery;
