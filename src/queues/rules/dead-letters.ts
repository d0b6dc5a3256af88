import { type ManagementApi, path } from '../../api/management-api.ts';
import { listPolicies } from '../../api/policies.ts';
import type { Queue } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import { asRecord, expectList, expectObject } from '../../api/shapes.ts';
import type { Binding, Exchange } from '../../api/topology.ts';
import { NotFound } from '../../errors.ts';
import { getDefinition } from './delivery-limit.ts';
import { deadLetterRoute } from './policy.ts';
import { alternateOf, mustMatch, type RoutingExchange, reachedQueues } from './routes.ts';

export interface DeadLetters {
  readonly exchange: string | null;
  /** Null if each message keeps its own key. */
  readonly routing_key: string | null;
  /**
   * `depends`: the key or the headers of a message decide whether it reaches a queue.
   * `cycle`: the route leads only back to the queue itself.
   */
  readonly outcome: 'not-configured' | 'missing-exchange' | 'no-queue' | 'cycle' | 'depends' | 'queue';
  readonly queues: readonly string[];
  /** The routing keys that dead letters are known to have, and that lead to no queue. */
  readonly unrouted: readonly string[];
}

/** Finds out whether the dead letters of a queue end in a queue. Throws API errors. */
export async function followDeadLetters(
  api: ManagementApi,
  queue: Queue,
  { exchange, routingKey } = deadLetterRoute(queue.arguments, asRecord(queue.effective_policy_definition)),
): Promise<DeadLetters> {
  const { vhost = '/', name = '' } = queue;
  const ending = (outcome: DeadLetters['outcome'], queues: readonly string[] = [], unrouted: Keys = []) => ({
    exchange: exchange ?? null,
    routing_key: routingKey ?? null,
    outcome,
    queues,
    unrouted: unrouted.filter((key) => key !== undefined),
  });
  if (exchange === undefined) return ending('not-configured');
  if (exchange === '') {
    if (routingKey === undefined)
      return (await keysInto(api, vhost, name)).every((key) => key === name)
        ? ending('cycle', [name])
        : ending('depends');
    if (routingKey === name) return ending('cycle', [name]);
    const exists = routingKey !== '' && (await isFound(getDefinition(api, vhost, routingKey)));
    return exists ? ending('queue', [routingKey]) : ending('no-queue', [], [routingKey || undefined]);
  }
  const routes = await readRoutesFrom(api, vhost, exchange);
  if (!routes.has(exchange)) return ending('missing-exchange');
  const reached = (key: string | undefined, matches?: typeof mustMatch) =>
    reachedQueues(routes, { exchange, routingKey: key }, matches);
  const isOther = (other: string) => other !== name;
  const isSure = (key: string | undefined) => reached(key, mustMatch).some(isOther);
  const keys = routingKey !== undefined || isSure(undefined) ? [routingKey] : await keysInto(api, vhost, name);
  const queues = [...new Set(keys.flatMap((key) => reached(key)))];
  // Beside a binding that passes any key, the name of the queue is an unlikely key.
  const unrouted = keys.filter((key) => reached(key).length === 0 && !(key === name && keys.includes(undefined)));
  if (queues.length === 0) return ending('no-queue', [], unrouted);
  if (!queues.some(isOther)) return ending('cycle', queues);
  return ending(keys.every(isSure) ? 'queue' : 'depends', queues, unrouted);
}

/** Undefined stands for any key. */
type Keys = readonly (string | undefined)[];

/** Returns the routing keys with which messages can enter a queue. Its name, for the default exchange, comes last. */
async function keysInto(api: ManagementApi, vhost: string, name: string): Promise<Keys> {
  const all = expectList<Binding>(api, await api.request('GET', path`queues/${vhost}/${name}/bindings`));
  const sources = [...Map.groupBy(all, ({ source = '' }) => source)].filter(([source]) => source !== '');
  // Each source takes a request.
  if (sources.length > 10) return [undefined];
  const keys = await Promise.all(
    sources.map(async ([source, bindings]) => {
      const { type } = await getExchange(api, vhost, source);
      return bindings.map(({ routing_key: key = '' }) =>
        type === 'direct' || (type === 'topic' && !/[*#]/.test(key)) ? key : undefined,
      );
    }),
  );
  return [...new Set([...keys.flat(), name])];
}

const getExchange = async (api: ManagementApi, vhost: string, name: string): Promise<Exchange> =>
  expectObject(api, await api.request('GET', path`exchanges/${vhost}/${name}`, { query: { disable_stats: true } }));

/** Reads only the exchanges that follow `first`, because the list of all bindings has one for every queue. */
async function readRoutesFrom(api: ManagementApi, vhost: string, first: string) {
  const routes = new Map<string, RoutingExchange>();
  const names = new Set([first]);
  // The loop also visits the exchanges that it adds.
  for (const name of names) {
    const answers = await Promise.all([
      getExchange(api, vhost, name),
      api.request('GET', path`exchanges/${vhost}/${name}/bindings/source`),
    ]).catch((error: unknown) => (error instanceof NotFound ? undefined : Promise.reject(error)));
    if (answers === undefined) continue;
    const [exchange, bindings] = [answers[0], expectList<Binding>(api, answers[1])];
    const alternate = alternateOf(exchange, exchange.policy ? await listPolicies(api, vhost) : []);
    routes.set(name, { type: exchange.type ?? '', bindings, alternate });
    const next = bindings.filter((one) => one.destination_type === 'exchange').map((one) => one.destination);
    for (const other of [alternate, ...next]) if (other) names.add(other);
  }
  return routes;
}
