import { type ManagementApi, path } from '../api/management-api.ts';
import type { Policy } from '../api/policies.ts';
import type { Queue } from '../api/queues.ts';
import { isFound } from '../api/refusals.ts';
import { expectList, expectObject } from '../api/shapes.ts';
import type { Binding, Exchange } from '../api/topology.ts';
import { NotFound } from '../errors.ts';
import { getDefinition } from '../queues/rules/delivery-limit.ts';
import { alternateOf, mustMatch, type RoutingExchange, reachedQueues } from '../queues/rules/routes.ts';
import type { Setting } from './queue-settings.ts';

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
}

/** Finds out whether the dead letters of a queue end in a queue. Throws API errors. */
export async function followDeadLetters(
  api: ManagementApi,
  { vhost = '', name }: Queue,
  settings: readonly Setting[],
  policies: readonly Policy[],
): Promise<DeadLetters> {
  const [exchange, routingKey] = ['dead-letter-exchange', 'dead-letter-routing-key'].map(
    (key) => settings.find((one) => one.key === key)?.value as string | undefined,
  );
  const ending = (outcome: DeadLetters['outcome'], queues: readonly string[] = []) => ({
    exchange: exchange ?? null,
    routing_key: routingKey ?? null,
    outcome,
    queues,
  });
  if (exchange === undefined) return ending('not-configured');
  if (exchange === '') {
    if (routingKey === undefined) return ending('depends');
    if (routingKey === name) return ending('cycle', [name]);
    const exists = routingKey !== '' && (await isFound(getDefinition(api, vhost, routingKey)));
    return exists ? ending('queue', [routingKey]) : ending('no-queue');
  }
  const routes = await readRoutesFrom(api, vhost, exchange, policies);
  if (!routes.has(exchange)) return ending('missing-exchange');
  const queues = reachedQueues(routes, { exchange, routingKey });
  if (queues.length === 0) return ending('no-queue');
  const isOther = (queue: string) => queue !== name;
  if (!queues.some(isOther)) return ending('cycle', queues);
  return ending(reachedQueues(routes, { exchange, routingKey }, mustMatch).some(isOther) ? 'queue' : 'depends', queues);
}

/** Reads only the exchanges that follow `first`, because the list of all bindings has one for every queue. */
async function readRoutesFrom(api: ManagementApi, vhost: string, first: string, policies: readonly Policy[]) {
  const routes = new Map<string, RoutingExchange>();
  const names = new Set([first]);
  // The loop also visits the exchanges that it adds.
  for (const name of names) {
    const answers = await Promise.all([
      api.request('GET', path`exchanges/${vhost}/${name}`, { query: { disable_stats: true } }),
      api.request('GET', path`exchanges/${vhost}/${name}/bindings/source`),
    ]).catch((error: unknown) => (error instanceof NotFound ? undefined : Promise.reject(error)));
    if (answers === undefined) continue;
    const [exchange, bindings] = [expectObject<Exchange>(api, answers[0]), expectList<Binding>(api, answers[1])];
    const alternate = alternateOf(exchange, policies);
    routes.set(name, { type: exchange.type ?? '', bindings, alternate });
    const next = bindings.filter((one) => one.destination_type === 'exchange').map((one) => one.destination);
    for (const other of [alternate, ...next]) if (other) names.add(other);
  }
  return routes;
}
