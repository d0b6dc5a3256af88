import type { Items } from '../items.js';
import { type ManagementApi, type Path, path } from './management-api.js';
import {
  checkDeletableName,
  explainUnencodableError,
  isFound,
  mapNotFound,
  noSuchVhost,
  type RequiredPermission,
  withPermissionHint,
} from './refusals.js';
import { columnList, expectList, streamItems } from './shapes.js';

export type DeclareArguments = Readonly<Record<string, unknown>>;

export interface QueueDefinition {
  readonly durable: boolean;
  readonly auto_delete: boolean;
  readonly arguments: DeclareArguments;
}

export interface ExchangeDefinition extends QueueDefinition {
  readonly type: string;
  readonly internal: boolean;
}

/** An entry in a list of exchanges. */
export interface NamedExchange {
  readonly name?: string;
}

/**
 * Declares a queue; an existing one must be equivalent. Throws DataError (the server's reason, or a missing virtual
 * host), or AccessRefused naming the permission.
 */
export async function declareQueue(
  api: ManagementApi,
  vhost: string,
  name: string,
  body: QueueDefinition,
): Promise<void> {
  const rights: RequiredPermission[] = [{ right: 'configure', kind: 'queue', name }];
  const deadLetterExchange = body.arguments['x-dead-letter-exchange'];
  if (typeof deadLetterExchange === 'string') {
    rights.push({ right: 'read', kind: 'queue', name }, { right: 'write', kind: 'exchange', name: deadLetterExchange });
  }
  const place = path`queues/${vhost}/${name}`;
  await declare(api, vhost, { place, name, what: 'queue' }, body, rights);
}

/** Declares an exchange; an existing one must be equivalent. Throws like `declareQueue`. */
export async function declareExchange(
  api: ManagementApi,
  vhost: string,
  name: string,
  body: ExchangeDefinition,
): Promise<void> {
  const rights: RequiredPermission[] = [{ right: 'configure', kind: 'exchange', name }];
  const alternate = body.arguments['alternate-exchange'];
  if (typeof alternate === 'string') {
    rights.push({ right: 'read', kind: 'exchange', name }, { right: 'write', kind: 'exchange', name: alternate });
  }
  const place = path`exchanges/${vhost}/${name}`;
  await declare(api, vhost, { place, name, what: 'exchange' }, body, rights);
}

interface DeclareTarget {
  readonly place: Path;
  readonly name: string;
  readonly what: 'queue' | 'exchange';
}

async function declare(
  api: ManagementApi,
  vhost: string,
  { place, name, what }: DeclareTarget,
  body: QueueDefinition,
  rights: readonly RequiredPermission[],
): Promise<void> {
  const put = withPermissionHint(mapNotFound(api.request('PUT', place, { body }), noSuchVhost(vhost)), vhost, rights);
  await explainUnencodableError(put, [vhost, name], async () => {
    const exists = await isFound(api.request('GET', place));
    return `${what} "${name}" ${exists ? 'already exists with different properties' : 'was refused'}`;
  });
}

/** Throws NotFound for a missing exchange or virtual host, AccessRefused, or DataError if HTTP cannot address the name. */
export async function deleteExchange(api: ManagementApi, vhost: string, name: string): Promise<void> {
  checkDeletableName('exchange', name);
  const request = api.request('DELETE', path`exchanges/${vhost}/${name}`);
  await withPermissionHint(request, vhost, [{ right: 'configure', kind: 'exchange', name }]);
}

/** Throws NotFound when there is no such virtual host. */
export async function listExchangeNames(api: ManagementApi, vhost: string): Promise<readonly string[]> {
  const query = { columns: 'name', disable_stats: true };
  const exchanges = expectList<NamedExchange>(api, await api.request('GET', path`exchanges/${vhost}`, { query }));
  return exchanges.map(({ name = '' }) => name);
}

/** Throws NotFound when there is no such exchange or virtual host. */
export async function getExchange(api: ManagementApi, vhost: string, name: string): Promise<void> {
  await api.request('GET', path`exchanges/${vhost}/${name}`, { query: { disable_stats: true } });
}

/** An exchange; the default one has an empty name. `policy` is missing if no policy applies. */
export interface Exchange {
  readonly name?: string;
  readonly vhost?: string;
  readonly type?: string;
  readonly durable?: boolean;
  readonly auto_delete?: boolean;
  readonly internal?: boolean;
  readonly arguments?: Readonly<Record<string, unknown>>;
  readonly policy?: string | null;
  readonly [column: string]: unknown;
}

/** Streams the exchanges of a virtual host, without statistics. Throws NotFound if the virtual host does not exist. */
export function exchangeItems(api: ManagementApi, vhost: string, columns?: readonly string[]): Items<Exchange> {
  return streamItems(api, path`exchanges/${vhost}`, { columns: columnList(columns), disable_stats: true });
}
