import { type Channel, type Connection, type Consumer, isActiveConsumer } from '../api/connections.ts';
import { type ManagementApi, path } from '../api/management-api.ts';
import type { Queue } from '../api/queues.ts';
import { filterObjects, streamItems } from '../api/shapes.ts';
import { collectItems } from '../async/items.ts';
import { givenName } from '../watch/clients.ts';
import { numberOf } from '../watch/requests.ts';
import type { Gaps } from './gaps.ts';

/**
 * Returns the consumers in a queue's statistics, those that hold most messages first. The server counts unacknowledged
 * messages by channel, so the count is an upper limit if `shares_channel` is true.
 */
export async function describeConsumers(api: ManagementApi, queue: Queue, gaps: Gaps) {
  const consumers = filterObjects<Consumer>([queue.consumer_details].flat());
  if (consumers.length === 0)
    return queue.consumers
      ? gaps.add(
          'consumers',
          'the management statistics have no details of them, as in the first seconds after they subscribe',
        )
      : [];
  const list = async <Item extends Channel | Connection>(kind: string, columns: string) => {
    const request = () => collectItems(streamItems<Item>(api, path`vhosts/${queue.vhost ?? ''}/${kind}`, { columns }));
    return new Map((await gaps.read(`${kind} of consumers`, request))?.map((one) => [one.name, one]));
  };
  const [channels, connections] = await Promise.all([
    list<Channel>('channels', 'name,user,vhost,consumer_count,messages_unacknowledged'),
    list<Connection>('connections', 'name,user,vhost,client_properties.connection_name'),
  ]);
  const described = consumers.map(({ channel_details: place = {}, ...consumer }) => {
    const channel = channels.get(place.name);
    const isShared = channel === undefined ? null : Number(channel.consumer_count) > 1;
    const held = consumer.ack_required === false ? 0 : numberOf(channel?.messages_unacknowledged);
    const most = Math.min(
      consumer.prefetch_count || Number.POSITIVE_INFINITY,
      queue.messages_unacknowledged ?? Number.POSITIVE_INFINITY,
    );
    return {
      tag: consumer.consumer_tag ?? '',
      connection_name: givenName(connections.get(place.connection_name) ?? {}),
      user: place.user ?? null,
      peer_host: place.peer_host ?? null,
      channel: place.name ?? null,
      active: isActiveConsumer(consumer, queue),
      ack_required: consumer.ack_required !== false,
      prefetch_count: numberOf(consumer.prefetch_count),
      unacknowledged: isShared && held !== null ? Math.min(held, most) : held,
      shares_channel: isShared,
    };
  });
  if (described.some(({ unacknowledged }) => unacknowledged === null))
    gaps.add(
      'unacknowledged messages of a consumer',
      'its channel is new, is not AMQP 0-9-1, or is visible only with the tag monitoring',
    );
  return described.toSorted((one, other) => (other.unacknowledged ?? -1) - (one.unacknowledged ?? -1));
}
