import type { Binding } from '../api/topology.ts';
import { CheckFailed } from '../errors.ts';
import { isPredictable, mustMatch, type Routes, type RoutingExchange } from '../queues/rules/routes.ts';

/** A binding of the queue that watches an exchange. */
export type Copy = Required<Pick<Binding, 'routing_key' | 'arguments'>>;

export interface WatchBindings {
  readonly copies: readonly Copy[];
  /** Why each other binding cannot be copied, as a sentence without its full stop. */
  readonly omitted: readonly string[];
  /** The only copy matches every wanted message. */
  readonly coversAll?: true;
}

/** The end of the name of such a queue. */
const watchQueueEnd = /rabbitctl-follow\.[0-9a-f]{12}$/;

/** Each message reaches exactly one binding of these. */
const sharingTypes = ['x-consistent-hash', 'x-modulus-hash', 'x-random', 'x-local-random'];

/**
 * Chooses bindings that match only messages which reach a queue anyway, so that no alternate exchange loses a message and
 * no publisher a `mandatory` return. `wanted` is a topic pattern, which the copies may exceed. `fleeting` names the queues
 * that can end by themselves. Throws CheckFailed if the type of the exchange allows no copy.
 */
export function watchBindings(
  routes: Routes,
  name: string,
  wanted: string,
  fleeting: ReadonlySet<string>,
): WatchBindings {
  const exchange = routes.get(name) as RoutingExchange;
  const { type, alternate, isFederated } = exchange;
  if (!isPredictable(type)) throw unsafeType(name, type);
  // Only the broker publishes to its exchanges for traces, events and logs.
  if (name.startsWith('amq.rabbitmq.') && alternate === undefined)
    return { copies: [{ routing_key: wanted, arguments: {} }], omitted: [] };
  const copies = new Map<string, Copy>();
  const omitted: { readonly keys: string; readonly why: string }[] = [];
  for (const binding of othersOf(exchange)) {
    const { destination = '', destination_type: kind, routing_key: key = '' } = binding;
    const own = type === 'direct' || type === 'topic' ? key : '#';
    if (areDisjoint(own, wanted)) continue;
    // Only a topic binding can be narrowed to a part of its keys.
    const keys = type === 'topic' && covers(own, wanted) ? wanted : own;
    const omit = (why: string) => omitted.push({ keys, why: `The binding to ${kind} "${destination}" ${why}` });
    // A federation link passes arguments on to the upstream. Otherwise only a headers exchange reads them.
    const args = type === 'headers' || isFederated ? (binding.arguments ?? {}) : {};
    const found = kind === 'queue' ? [keys] : reachingKeys(routes, destination, keys, [name]);
    const isWhole = found.includes(keys);
    const isFleeting =
      kind === 'queue' ? fleeting.has(destination) : alternate !== undefined && routes.get(destination)?.isAutoDelete;
    if (!Object.values(args).every(isPlain)) omit('has arguments whose types the HTTP API does not show');
    else if (isFleeting)
      omit(
        `can vanish, because the ${kind} ${kind === 'queue' ? 'is exclusive, is auto-delete or may expire' : 'is auto-delete'}. A copy would then take messages from the alternate exchange "${alternate}"`,
      );
    else {
      const safe = type === 'topic' ? (isWhole ? [keys] : found) : isWhole ? [type === 'direct' ? key : ''] : [];
      for (const part of safe)
        if (part !== undefined)
          copies.set(copyId({ routing_key: part, arguments: args }), { routing_key: part, arguments: args });
      if (!isWhole && found.some((part) => type !== 'topic' || part === undefined))
        omit('may lead some messages to no queue, so a copy could hide a mandatory return');
    }
  }
  const all = [...copies.values()];
  const widest = all.find(({ routing_key: key }) => type === 'fanout' || (type === 'topic' && key === wanted));
  if (widest !== undefined) return { copies: [widest], omitted: [], coversAll: true };
  const isSeen = (keys: string) =>
    all.some(({ routing_key: key }) => (type === 'topic' ? covers(key, keys) : type === 'direct' && key === keys));
  return { copies: all, omitted: omitted.filter(({ keys }) => !isSeen(keys)).map(({ why }) => why) };
}

/** Equal for equal bindings. The broker lists arguments in an order of its own. */
export const copyId = ({ routing_key: key, arguments: args = {} }: Binding): string =>
  JSON.stringify([key, Object.entries(args).toSorted()]);

/** The patterns within `keys` whose messages certainly reach a queue from this exchange. Undefined stands for unknown ones. */
function reachingKeys(
  routes: Routes,
  name: string,
  keys: string,
  path: readonly string[],
): readonly (string | undefined)[] {
  const exchange = routes.get(name);
  if (exchange === undefined || path.includes(name)) return [];
  // The number of paths can grow exponentially with their length.
  if (path.length > 4) return [undefined];
  const { type, alternate } = exchange;
  const bindings = othersOf(exchange);
  const onlyQueues = bindings.every(({ destination_type: kind }) => kind === 'queue');
  // x-local-random routes only to queues on the publisher's node.
  if (sharingTypes.includes(type) && type !== 'x-local-random' && onlyQueues && bindings.length > 0) return [keys];
  if (!isPredictable(type)) return [undefined];
  const next = (other: string, part: string) => reachingKeys(routes, other, part, [...path, name]);
  const found = bindings.flatMap(({ routing_key: key = '', destination = '', destination_type: kind }) => {
    if (type === 'headers' || (type === 'direct' && hasWildcard(key))) return [undefined];
    const own = type === 'fanout' ? '#' : key;
    const part = covers(own, keys) ? keys : covers(keys, own) ? own : undefined;
    if (part === undefined) return areDisjoint(own, keys) ? [] : [undefined];
    return kind === 'queue' ? [part] : next(destination, part);
  });
  // A binding to an exchange keeps a message from the alternate exchange, even if it leads to no queue.
  return alternate === undefined ? found : [...found, ...(onlyQueues ? next(alternate, keys) : [undefined])];
}

/** Two watchers must not keep each other's copies alive. */
export const othersOf = ({ bindings }: RoutingExchange): readonly Binding[] =>
  bindings.filter(({ destination = '' }) => !watchQueueEnd.test(destination));

export const matchesKey = (pattern: string, key: string): boolean => mustMatch('topic', { routing_key: pattern }, key);

const hasWildcard = (pattern: string): boolean => /(^|\.)[*#](\.|$)/.test(pattern);

/** True only if `outer` matches every key that `inner` does. A `*` matches the word `#`, but not all that it stands for. */
const covers = (outer: string, inner: string): boolean =>
  outer === inner || (!(inner.split('.').includes('#') && outer.split('.').includes('*')) && matchesKey(outer, inner));

/** True only if no key matches both patterns. */
function areDisjoint(one: string, other: string): boolean {
  if (!hasWildcard(one)) return !matchesKey(other, one);
  if (!hasWildcard(other)) return !matchesKey(one, other);
  const [first = [], second = []] = [one, other]
    .map((pattern) => pattern.split('.'))
    .map((words) => words.slice(0, [...words, '#'].indexOf('#')));
  return first.some((word, at) => word !== '*' && ![word, '*', undefined].includes(second[at]));
}

/** HTTP shows a void value as "undefined". */
const isPlain = (value: unknown): boolean =>
  ['string', 'number', 'boolean'].includes(typeof value) && value !== 'undefined';

function unsafeType(name: string, type: string): CheckFailed {
  const why = sharingTypes.includes(type)
    ? 'gives each message to only one binding, so watching it would take messages from the applications'
    : 'routes by rules that rabbitctl does not know, so one more binding might change what applications receive';
  return new CheckFailed(`exchange "${name}" has the type ${type}, which ${why}`, {
    hint: 'If its messages come through another exchange, follow that one.',
  });
}
