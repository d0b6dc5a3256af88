import { collected, type Items } from '../items.js';
import { checkExact } from './exact-name.js';
import { isFound } from './is-found.js';
import { itemsOf } from './items.js';
import { printJson } from './json.js';
import { type ManagementApi, path } from './management-api.js';
import { orNamesRights, type Right } from './rights.js';
import { columnList, listOf } from './shapes.js';
import { orUnspoken } from './unspoken.js';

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

/** Source and destination of a binding. */
export interface Ends {
  readonly vhost: string;
  readonly source: string;
  readonly destination: string;
  readonly destination_type: DestinationType;
}

/** Creates a binding unless it exists. Throws NotFound with the server's reason, or AccessRefused. */
export async function bind(
  api: ManagementApi,
  ends: Ends,
  body: { readonly routing_key: string; readonly arguments: Readonly<Record<string, unknown>> },
): Promise<void> {
  const { vhost, source, destination, destination_type } = ends;
  const post = orNamesRights(api.request('POST', betweenPath(ends), { body }), vhost, rightsOf(ends));
  await orUnspoken(post, [vhost, source, destination], async () => {
    if (!(await isFound(api.request('GET', path`exchanges/${vhost}/${source}`)))) return missing('exchange', source);
    const end = destination_type === 'queue' ? 'queues' : 'exchanges';
    if (await isFound(api.request('GET', path`${end}/${vhost}/${destination}`))) return undefined;
    return missing(destination_type, destination);
  });
}

const missing = (what: string, name: string): string => `There is no ${what} "${name}"`;

/** Throws NotFound if the binding no longer exists, or AccessRefused. */
export async function unbind(api: ManagementApi, ends: Ends, propertiesKey: string): Promise<void> {
  const { vhost, source, destination, destination_type } = ends;
  checkExact('binding from exchange', source);
  checkExact(`binding to ${destination_type}`, destination);
  const target = path`bindings/${vhost}/e/${source}/${letter(ends)}/${destination}/${propertiesKey}`;
  await orNamesRights(api.request('DELETE', target), vhost, rightsOf(ends));
}

/**
 * Lists the bindings between a source and a destination. If the exchange, queue or virtual host is missing, returns an
 * empty list or throws NotFound, depending on the version.
 */
export async function bindingsBetween(api: ManagementApi, ends: Ends): Promise<readonly Binding[]> {
  return listOf(api, await api.request('GET', betweenPath(ends)));
}

/**
 * Lists all bindings of a virtual host, including the default exchange's. Throws NotFound if the virtual host does not
 * exist.
 */
export const listBindings = (...asked: Parameters<typeof bindingItems>): Promise<readonly Binding[]> =>
  collected(bindingItems(...asked));

/** Streaming version of `listBindings`. */
export function bindingItems(api: ManagementApi, vhost: string, columns?: readonly string[]): Items<Binding> {
  return itemsOf(api, path`bindings/${vhost}`, { columns: columnList(columns) });
}

/** Compares two argument tables, ignoring key order. */
export const sameArguments = (one: unknown, other: unknown): boolean => sorted(one) === sorted(other);

const betweenPath = (ends: Ends) => path`bindings/${ends.vhost}/e/${ends.source}/${letter(ends)}/${ends.destination}`;

const letter = ({ destination_type }: Ends): string => (destination_type === 'queue' ? 'q' : 'e');

const rightsOf = ({ source, destination, destination_type }: Ends): readonly Right[] => [
  { right: 'write', of: destination_type, name: destination },
  { right: 'read', of: 'exchange', name: source },
];

function sorted(value: unknown): string {
  return printJson(withSortedKeys(value));
}

function withSortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedKeys);
  if (value === null || typeof value !== 'object' || Object.getPrototypeOf(value) !== Object.prototype) return value;
  const entries = Object.entries(value).toSorted(([one], [other]) => (one < other ? -1 : 1));
  return Object.fromEntries(entries.map(([key, item]) => [key, withSortedKeys(item)]));
}
