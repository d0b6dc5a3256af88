import { type Items, mapBatches } from '../items.js';
import { streamItems } from './items.js';
import { type ManagementApi, path } from './management-api.js';
import { columnList } from './shapes.js';

/** A channel of AMQP 0-9-1; a new one has no counts yet. */
export interface Channel {
  readonly name?: string;
  readonly number?: number;
  readonly user?: string;
  readonly vhost?: string;
  readonly connection_details?: { readonly name?: string };
  readonly [column: string]: unknown;
}

/** Streams the channels of all virtual hosts visible to the user. The data is up to 5 s old. */
export function channelItems(api: ManagementApi, columns?: readonly string[]): Items<Channel> {
  return streamItems(api, path`channels`, { columns: columnList(columns) });
}

/** A consumer, as its channel knows it. HTTP has no pids: `channel_details` names the connection instead. */
export interface Consumer {
  readonly consumer_tag?: string;
  readonly queue?: { readonly name?: string; readonly vhost?: string };
  readonly channel_details?: {
    readonly name?: string;
    readonly connection_name?: string;
    readonly node?: string;
    readonly number?: number;
    readonly user?: string;
  };
  readonly ack_required?: boolean;
  readonly exclusive?: boolean;
  readonly prefetch_count?: number;
  readonly active?: boolean;
  readonly activity_status?: string;
  /** Timeout in ms. */
  readonly consumer_timeout?: number | string;
  readonly arguments?: Readonly<Record<string, unknown>>;
  readonly [column: string]: unknown;
}

/**
 * Streams the consumers of one virtual host, or of all visible to the user. Throws NotFound if the virtual host does
 * not exist.
 */
export function consumerItems(api: ManagementApi, vhost?: string, columns?: readonly string[]): Items<Consumer> {
  const target = vhost === undefined ? path`consumers` : path`consumers/${vhost}`;
  return streamItems(api, target, { columns: columnList(columns) });
}

/** Like `consumerItems`, without the subscriptions of the stream protocol. They have a generated tag and channel 0 or none. */
export function queueConsumerItems(api: ManagementApi, vhost: string, columns: readonly string[]): Items<Consumer> {
  const isSubscription = ({ consumer_tag = '', channel_details }: Consumer) =>
    /^stream\.subid-\d+$/.test(consumer_tag) && !channel_details?.number;
  const all = consumerItems(api, vhost, [...new Set([...columns, 'consumer_tag', 'channel_details'])]);
  return mapBatches(all, (batch) => batch.filter((consumer) => !isSubscription(consumer)));
}
