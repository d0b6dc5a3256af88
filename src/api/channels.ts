import type { Items } from '../items.js';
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
