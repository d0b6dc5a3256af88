// The temporary shovels with which operations move messages inside a cluster.

import type { ManagementApi } from '../../api/management-api.ts';
import { putParameter } from '../../api/parameters.ts';
import { counted } from '../../format/prose.ts';
import { duration } from '../../format/time-text.ts';

export interface TemporaryShovel {
  readonly name: string;
  /** The virtual hosts of the source queue and of the exchange. */
  readonly from: string;
  readonly to: string;
  readonly source: string;
  readonly exchange: string;
  readonly prefetch: number;
  /** The shovel deletes itself when the target has confirmed or refused this many messages. */
  readonly count?: number;
}

/** Starts a shovel that acknowledges a message only after its target confirmed it, and that keeps routing keys. */
export async function putShovel(api: ManagementApi, shovel: TemporaryShovel): Promise<void> {
  const { name, from, to, source, exchange, prefetch, count } = shovel;
  const value = {
    'src-uri': localUri(from),
    'src-queue': source,
    'dest-uri': localUri(to),
    'dest-exchange': exchange,
    'ack-mode': 'on-confirm',
    'src-prefetch-count': prefetch,
    // After a failure, a shovel that reconnects would count from zero. A delay of 0 keeps it stopped.
    ...(count === undefined ? { 'reconnect-delay': 1 } : { 'reconnect-delay': 0, 'src-delete-after': count }),
  };
  await putParameter(api, { component: 'shovel', vhost: from, name, value });
}

/** The unconfirmed messages of a shovel are held in memory. */
export const bytesInFlight = 16 * 2 ** 20;

/** Returns how many messages fit into `memory` bytes, at most 1000. An unknown mean size counts as 32 KiB. */
export const prefetchFor = (meanBytes: number | undefined, memory = bytesInFlight): number =>
  Math.min(1000, Math.ceil(memory / (meanBytes ?? 32 * 1024)));

/** The URI of a connection inside the node, which has no user and needs no permission. */
export const localUri = (vhost: string): string =>
  `amqp:///${encodeURIComponent(vhost).replace(/[!'()*]/g, (mark) => `%${mark.charCodeAt(0).toString(16)}`)}`;

/** `2500 of 10000 messages moved, about 6.0 s left`. `movedBefore` had moved when the `seconds` began. */
export function progressText(total: number, left: number, seconds: number, movedBefore = 0): string {
  const moved = total - left;
  const estimate = moved <= movedBefore ? '' : `, about ${duration((seconds * left) / (moved - movedBefore))} left`;
  return `${moved} of ${counted(total, 'message')} moved${estimate}`;
}
