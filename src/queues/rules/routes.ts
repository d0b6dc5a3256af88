import { printJson } from '../../api/json.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { listPolicies, type Policy } from '../../api/policies.ts';
import {
  type Binding,
  type Exchange,
  exchangeItems,
  hasVoidValue,
  listBindings,
  sameArguments,
} from '../../api/topology.ts';
import { collectItems } from '../../async/items.ts';
import { temporaryPrefix } from '../../cluster/stored-runs/migration-objects.ts';
import { DataError } from '../../errors.ts';
import type { deadLetterRoute } from './policy.ts';

/** The exchanges of a virtual host by name, without the default exchange and the temporary ones. */
export type Routes = ReadonlyMap<string, RoutingExchange>;

export interface RoutingExchange {
  readonly type: string;
  readonly bindings: readonly Binding[];
  readonly alternate?: string | undefined;
  readonly isFederated?: boolean;
  readonly isAutoDelete?: boolean;
}

/** Throws API errors. */
export async function readRoutes(api: ManagementApi, vhost: string): Promise<Routes> {
  const [routing, policies] = await Promise.all([listRouting(api, vhost), listPolicies(api, vhost)]);
  return routesOf(routing, policies);
}

interface Routing {
  readonly exchanges: readonly Exchange[];
  readonly bindings: readonly Binding[];
}

/** Throws API errors. */
export async function listRouting(api: ManagementApi, vhost: string): Promise<Routing> {
  const [exchanges, bindings] = await Promise.all([
    collectItems(exchangeItems(api, vhost, ['name', 'type', 'arguments', 'policy'])),
    listBindings(api, vhost, ['source', 'destination', 'destination_type', 'routing_key', 'arguments']),
  ]);
  return { exchanges, bindings };
}

export function routesOf({ exchanges, bindings }: Routing, policies: readonly Policy[]): Routes {
  const routes = new Map<string, RoutingExchange & { bindings: Binding[] }>();
  for (const { name = '', type = '', arguments: args, policy } of exchanges) {
    if (name === '' || name.startsWith(temporaryPrefix)) continue;
    const keys = policies.find((one) => one.name === policy)?.definition ?? {};
    const alternate = alternateOf({ arguments: args, policy }, policies);
    routes.set(name, { type, alternate, isFederated: hasFederationKey(keys), bindings: [] });
  }
  for (const binding of bindings) routes.get(binding.source ?? '')?.bindings.push(binding);
  return routes;
}

/** An argument overrides the policy. */
export const alternateOf = (
  exchange: { arguments?: Exchange['arguments']; policy?: Exchange['policy'] },
  policies: readonly Policy[],
) =>
  (exchange.arguments?.['alternate-exchange'] ??
    policies.find(({ name }) => name === exchange.policy)?.definition?.['alternate-exchange']) as string | undefined;

export const federatedExchanges = (routes: Routes): readonly string[] =>
  [...routes].filter(([, { isFederated }]) => isFederated).map(([name]) => name);

export const hasFederationKey = (definition: object = {}): boolean =>
  Object.keys(definition).some((key) => key.startsWith('federation-upstream'));

/** Returns the queues that a message can reach from an exchange. Without a routing key, it may have any. */
export function reachedQueues(
  routes: Routes,
  { exchange, routingKey }: Partial<ReturnType<typeof deadLetterRoute>>,
  matches = canMatch,
): readonly string[] {
  const queues = new Set<string>();
  const exchanges = new Set(exchange === undefined ? [] : [exchange]);
  // The loop also visits the exchanges that it adds.
  for (const name of exchanges) {
    if (name === '' && routingKey !== undefined) queues.add(routingKey);
    const found = routes.get(name);
    if (found === undefined) continue;
    const matching = found.bindings.filter((binding) => matches(found.type, binding, routingKey));
    for (const { destination = '', destination_type } of matching)
      (destination_type === 'queue' ? queues : exchanges).add(destination);
    if (found.alternate !== undefined && (routingKey === undefined || matching.length === 0))
      exchanges.add(found.alternate);
  }
  return [...queues];
}

/** Like `reachedQueues`, for one message. Its headers can name more routing keys. */
export function queuesReachedBy(
  routes: Routes,
  exchange: string,
  routingKey: string,
  headers: Headers = {},
): readonly string[] {
  const keys = routingKeysOf({ routingKey, headers });
  const matches: typeof canMatch = (type, binding, key) =>
    type === 'headers' ? matchesHeaders(binding.arguments ?? {}, headers, looksSame) : canMatch(type, binding, key);
  return [...new Set(keys.flatMap((key) => reachedQueues(routes, { exchange, routingKey: key }, matches)))];
}

type Headers = Readonly<Record<string, unknown>>;

/** What routing depends on. The headers are parsed JSON. */
export interface Envelope {
  readonly exchange: string;
  readonly routingKey: string;
  readonly headers: Headers;
}

/** Throws DataError for a message that the broker would refuse, and that therefore has no route. */
export function checkEnvelope({ routingKey, headers }: Envelope): void {
  if (Buffer.byteLength(routingKey) > 255) throw new DataError('a routing key must not exceed 255 bytes');
  for (const [name, value] of Object.entries(headers)) {
    if (value === null) throw new DataError(`the header ${name} must not be null`);
    if (/^B?CC$/.test(name) && !Array.isArray(value))
      throw new DataError(`the header ${name} must be a list of routing keys, such as ["a.b"]`);
  }
}

export const routingKeysOf = ({ routingKey, headers }: Omit<Envelope, 'exchange'>): readonly string[] => [
  routingKey,
  ...[headers.CC, headers.BCC].flatMap((more) =>
    Array.isArray(more) ? more.filter((key) => typeof key === 'string') : [],
  ),
];

/** The exchange type of the plugin that holds messages back, and routes them later. */
export const delayingType = 'x-delayed-message';

export const predictableTypes: readonly string[] = ['direct', 'fanout', 'topic', 'headers'];

export const isPredictable = (type: string): boolean => predictableTypes.includes(type);

/** Returns a test for the bindings of an exchange of this type. Its answer is undefined if only the broker knows. */
export function matchesMessage(type: string, message: Envelope): (binding: Binding) => boolean | undefined {
  if (!isPredictable(type)) return () => undefined;
  const keys = routingKeysOf(message);
  if (type !== 'headers') return (binding) => keys.some((key) => canMatch(type, binding, key));
  // The broker removes BCC before it routes.
  const { BCC: _, ...headers } = message.headers;
  return ({ arguments: args = {} }) =>
    matchesHeaders(args, headers, isSame) || (matchesHeaders(args, headers, mayBeSame) ? undefined : false);
}

type Comparison = (wanted: unknown, given: unknown) => boolean;

function matchesHeaders({ 'x-match': mode = 'all', ...wanted }: Headers, headers: Headers, same: Comparison): boolean {
  const keys = Object.keys(wanted).filter((key) => String(mode).endsWith('-with-x') || !key.startsWith('x-'));
  const matches = (key: string) => Object.hasOwn(headers, key) && same(wanted[key], headers[key]);
  return String(mode).startsWith('any') ? keys.some(matches) : keys.every(matches);
}

/** HTTP shows a void value, which matches any other, as "undefined". */
const looksSame: Comparison = (wanted, given) => ['undefined', String(given)].includes(String(wanted));

/** Inside an array or a table, the broker also compares the sizes of numbers, which HTTP does not show. */
const isSame: Comparison = (wanted, given) => printJson(wanted) === printJson(given) && !/^[[{]/.test(printJson(given));

/** Only 3.12 takes 1.0 for 1. */
const mayBeSame: Comparison = (wanted, given) =>
  (wanted ?? 'undefined') === 'undefined' ||
  sameArguments(wanted, given) ||
  Number(printJson(wanted)) === Number(printJson(given));

function canMatch(type: string, { routing_key: pattern = '' }: Binding, key: string | undefined): boolean {
  if (key === undefined) return true;
  if (type === 'direct') return pattern === key;
  return type !== 'topic' || matchesTopic(pattern, key);
}

/** For `reachedQueues`, to get only the queues that every message reaches, whatever its headers or an unknown key. */
export function mustMatch(type: string, binding: Binding, key: string | undefined): boolean {
  if (type === 'fanout' || (type === 'topic' && binding.routing_key === '#')) return true;
  return key !== undefined && ['direct', 'topic'].includes(type) && canMatch(type, binding, key);
}

function matchesTopic(pattern: string, key: string): boolean {
  const wordsOf = (text: string) => (text === '' ? [] : text.split('.'));
  const words = wordsOf(key);
  // For each number of leading words, whether the pattern so far matches exactly these.
  let matched = [true, ...words.map(() => false)];
  for (const part of wordsOf(pattern)) {
    matched = matched.map((_, count, before) =>
      part === '#'
        ? before.slice(0, count + 1).includes(true)
        : before[count - 1] === true && (part === '*' || part === words[count - 1]),
    );
  }
  return matched.at(-1) === true;
}

/** Lists the bindings that match on a header without a value. HTTP cannot declare them. */
export const voidBindings = (routes: Routes): readonly Binding[] =>
  [...routes.values()]
    .filter(({ type }) => !['direct', 'fanout', 'topic'].includes(type))
    .flatMap(({ bindings }) => bindings.filter((binding) => hasVoidValue(binding.arguments)));

export const bindingText = ({ source, destination }: Binding): string => `${source} → ${destination}`;

export const voidProblem =
  'bindings match a header with a void value or the text "undefined", and HTTP can declare only the text';

export const voidAdvice =
  'With an AMQP client, move each to a new fanout exchange that is bound to the queue, or remove it until the run has ended.';
