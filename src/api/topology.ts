import { collectItems, type Items } from '../async/items.ts';
import { AlreadyExists } from '../errors.ts';
import { given } from './given.ts';
import { printJson } from './json.ts';
import { type ManagementApi, type Path, path } from './management-api.ts';
import type { Queue } from './queues.ts';
import {
  checkDeletableName,
  explainUnencodableError,
  isFound,
  mapNotFound,
  noSuchVhost,
  type RequiredPermission,
  unencodableHint,
  withPermissionHint,
} from './refusals.ts';
import { columnList, expectList, streamItems } from './shapes.ts';

export type DeclareArguments = Readonly<Record<string, unknown>>;

export interface QueueDefinition {
  readonly durable: boolean;
  readonly auto_delete: boolean;
  readonly arguments: DeclareArguments;
  /** The member that declares it, and by default gets the queue or its leader. */
  readonly node?: string | undefined;
}

export interface ExchangeDefinition extends QueueDefinition {
  readonly type: string;
  readonly internal: boolean;
}

/** Returns what declares a copy of the exchange. Throws NotOverHttp. */
export function exchangeBody(exchange: Exchange): ExchangeDefinition {
  const { type, durable, auto_delete, internal, arguments: args } = given('exchange', exchange);
  return { type, durable, auto_delete, internal, arguments: { ...args } };
}

/** Returns what declares a copy of the queue. Its own arguments override `added`. Throws NotOverHttp. */
export function queueBody(queue: Queue, added: DeclareArguments = {}): QueueDefinition {
  const { durable, auto_delete, arguments: args } = given('queue', queue);
  return { durable, auto_delete, arguments: { ...added, ...args } };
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
    if (!exists) return `${what} "${name}" was refused`;
    throw new AlreadyExists(`${what} "${name}" already exists with different properties`, { hint: unencodableHint });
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

/** Streams the exchanges of one virtual host or of all, without statistics. Throws NotFound for a missing virtual host. */
export function exchangeItems(
  api: ManagementApi,
  vhost: string | undefined,
  columns?: readonly string[],
): Items<Exchange> {
  const from = vhost === undefined ? path`exchanges` : path`exchanges/${vhost}`;
  const hasRates = columns?.some((column) => column.startsWith('message_stats'));
  return streamItems(api, from, { columns: columnsWithVhost(columns), ...(!hasRates && { disable_stats: true }) });
}

/** Rows that name their virtual host save the request that tests for a decoding proxy. */
const columnsWithVhost = (columns: readonly string[] | undefined): string | undefined =>
  columnList(columns?.length ? [...new Set([...columns, 'vhost'])] : undefined);

export type DestinationType = 'queue' | 'exchange';

/** A binding, possibly the implicit one from the default exchange (empty `source`) to a queue. */
export interface Binding {
  readonly source?: string;
  readonly vhost?: string;
  readonly destination?: string;
  readonly destination_type?: string;
  readonly routing_key?: string;
  readonly arguments?: Readonly<Record<string, unknown>>;
  /** The name of the binding in paths. */
  readonly properties_key?: string;
  readonly [column: string]: unknown;
}

/** True if arguments may have a void value. The HTTP API reports one as this text, and accepts none. */
export const hasVoidValue = (args: object = {}): boolean => Object.values(args).includes('undefined');

/** Source and destination of a binding. */
export interface BindingEnds {
  readonly vhost: string;
  readonly source: string;
  readonly destination: string;
  readonly destination_type: DestinationType;
}

/** Creates a binding unless it exists. Throws NotFound with the server's reason, or AccessRefused. */
export async function bind(
  api: ManagementApi,
  ends: BindingEnds,
  body: { readonly routing_key: string; readonly arguments: Readonly<Record<string, unknown>> },
): Promise<void> {
  const { vhost, source, destination, destination_type } = ends;
  const post = withPermissionHint(api.request('POST', betweenPath(ends), { body }), vhost, requiredPermissions(ends));
  await explainUnencodableError(post, [vhost, source, destination], async () => {
    if (!(await isFound(api.request('GET', path`exchanges/${vhost}/${source}`))))
      return missingMessage('exchange', source);
    const end = destination_type === 'queue' ? 'queues' : 'exchanges';
    if (await isFound(api.request('GET', path`${end}/${vhost}/${destination}`))) return undefined;
    return missingMessage(destination_type, destination);
  });
}

const missingMessage = (kind: string, name: string): string => `There is no ${kind} "${name}"`;

/** Throws NotFound if the binding no longer exists, or AccessRefused. */
export async function unbind(api: ManagementApi, ends: BindingEnds, propertiesKey: string): Promise<void> {
  const { vhost, source, destination, destination_type } = ends;
  checkDeletableName('binding from exchange', source);
  checkDeletableName(`binding to ${destination_type}`, destination);
  const target = path`bindings/${vhost}/e/${source}/${destinationLetter(ends)}/${destination}/${propertiesKey}`;
  await withPermissionHint(api.request('DELETE', target), vhost, requiredPermissions(ends));
}

/**
 * Lists the bindings between a source and a destination. If the exchange, queue or virtual host is missing, returns an
 * empty list or throws NotFound, depending on the version.
 */
export async function bindingsBetween(api: ManagementApi, ends: BindingEnds): Promise<readonly Binding[]> {
  return expectList(api, await api.request('GET', betweenPath(ends)));
}

/**
 * Lists all bindings of a virtual host, including the default exchange's. Throws NotFound if the virtual host does not
 * exist.
 */
export const listBindings = (...args: Parameters<typeof bindingItems>): Promise<readonly Binding[]> =>
  collectItems(bindingItems(...args));

/** Streaming version of `listBindings`. Without a virtual host, it lists the bindings of all. */
export function bindingItems(
  api: ManagementApi,
  vhost: string | undefined,
  columns?: readonly string[],
): Items<Binding> {
  return streamItems(api, vhost === undefined ? path`bindings` : path`bindings/${vhost}`, {
    columns: columnsWithVhost(columns),
  });
}

/** Compares two argument tables, ignoring key order. */
export const sameArguments = (one: unknown, other: unknown): boolean => sortedJson(one) === sortedJson(other);

const betweenPath = (ends: BindingEnds) =>
  path`bindings/${ends.vhost}/e/${ends.source}/${destinationLetter(ends)}/${ends.destination}`;

const destinationLetter = ({ destination_type }: BindingEnds): string => (destination_type === 'queue' ? 'q' : 'e');

const requiredPermissions = ({ source, destination, destination_type }: BindingEnds): readonly RequiredPermission[] => [
  { right: 'write', kind: destination_type, name: destination },
  { right: 'read', kind: 'exchange', name: source },
];

function sortedJson(value: unknown): string {
  return printJson(withSortedKeys(value));
}

function withSortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedKeys);
  if (value === null || typeof value !== 'object' || Object.getPrototypeOf(value) !== Object.prototype) return value;
  const entries = Object.entries(value).toSorted(([one], [other]) => (one < other ? -1 : 1));
  return Object.fromEntries(entries.map(([key, item]) => [key, withSortedKeys(item)]));
}
