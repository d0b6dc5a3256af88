import { collectItems, type Items } from '../items.js';
import { streamItems } from './items.js';
import { type ManagementApi, path } from './management-api.js';
import { columnList } from './shapes.js';

/** A client connection of any protocol. Without statistics, the server reports only name, user, virtual host and node. */
export interface Connection {
  readonly name?: string;
  readonly vhost?: string;
  readonly user?: string;
  readonly node?: string;
  /** `network`, or `direct` for clients inside a node. */
  readonly type?: string;
  /** Such as `AMQP 0-9-1`, `MQTT 3.1.1`, `STOMP 1.2`, `stream`. */
  readonly protocol?: string;
  readonly host?: string;
  readonly peer_host?: string;
  readonly [column: string]: unknown;
}

/** Lists the connections of all virtual hosts visible to the user. The data is up to 5 s old. */
export const listConnections = (...args: Parameters<typeof connectionItems>): Promise<readonly Connection[]> =>
  collectItems(connectionItems(...args));

/** Streaming version of `listConnections`. */
export function connectionItems(api: ManagementApi, columns?: readonly string[]): Items<Connection> {
  return streamItems(api, path`connections`, { columns: columnList(columns) });
}
