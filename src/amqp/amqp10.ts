// Since 4.0, the broker stores AMQP 1.0 messages as they are, and converts them for each reader of AMQP 0-9-1
// (mc_amqpl:convert_from). Before, the plugin converted them on arrival, so a copy has all that the queue had.

import { listConnections } from '../api/connections.ts';
import { getCurrentUser } from '../api/users.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { canSeeAllObjects } from '../cluster/visibility.ts';
import { asUnknown } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { hasFeature } from '../versions/capabilities.ts';
import type { Message } from './message.ts';

/** What the conversion loses, as the object of a sentence. */
export const amqp10Losses =
  'subject, to, group-sequence, reply-to-group-id, absolute-expiry-time, the types of message-id and correlation-id, and the milliseconds of times';

/** True if a reader of AMQP 0-9-1 loses properties of AMQP 1.0 messages in this version of RabbitMQ. */
export const convertsAmqp10 = (version: string): boolean => hasFeature(version, 'native_amqp10');

/**
 * True if the message shows traces of the conversion; ask only if `convertsAmqp10`. A message with a binary body and no
 * binary id has none, so also ask `findAmqp10Use`.
 */
export function isFromAmqp10({ properties, headerTypes }: Pick<Message, 'properties' | 'headerTypes'>): boolean {
  const hasTrace =
    properties.type === 'amqp-1.0' ||
    headerTypes?.['x-message-id'] === 'bytes' ||
    headerTypes?.['x-correlation-id'] === 'bytes';
  // The plugin of 3.x has kept the properties in this header.
  return hasTrace && properties.headers?.['x-amqp-1.0-properties'] === undefined;
}

export interface Amqp10Use {
  /** False if the user cannot see the protocol of every connection. */
  readonly isKnown: boolean;
  /** Whole sentences, without advice. */
  readonly text: string;
}

/** Looks for connected AMQP 1.0 clients in the virtual hosts. Undefined if there is none, or the version loses nothing. */
export async function findAmqp10Use(
  cluster: Pick<Cluster, 'api' | 'version'>,
  vhosts: readonly string[],
): Promise<Amqp10Use | undefined> {
  if (!convertsAmqp10((await cluster.version()).rabbitmq)) return undefined;
  const [all, user] = await Promise.all([
    listConnections(cluster.api, ['vhost', 'protocol']).catch(asUnknown),
    getCurrentUser(cluster.api).catch(asUnknown),
  ]);
  const connections = all?.filter(({ vhost = '' }) => vhosts.includes(vhost));
  const found = connections?.filter(({ protocol = '' }) => /AMQP 1[.-]0/.test(protocol)) ?? [];
  const loss = `A copy of an AMQP 1.0 message lacks ${amqp10Losses}.`;
  if (found.length > 0) {
    const places = [...new Set(found.map(({ vhost }) => JSON.stringify(vhost)))].join(', ');
    return {
      isKnown: true,
      text: `AMQP 1.0 clients have ${counted(found.length, 'connection')} to ${places}. ${loss}`,
    };
  }
  const seesAll = user !== undefined && canSeeAllObjects(user);
  if (seesAll && connections?.every(({ protocol }) => protocol !== undefined)) return undefined;
  return {
    isKnown: false,
    text: `Without the tag monitoring and statistics, rabbitctl cannot see AMQP 1.0 clients. ${loss}`,
  };
}
