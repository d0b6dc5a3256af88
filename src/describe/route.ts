import { listQueues } from '../api/queues.ts';
import type { Binding } from '../api/topology.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { asUnknown, type CliError, type ReportGap, TimedOut, Unavailable } from '../errors.ts';
import { RouteReader } from '../queues/rules/route-reader.ts';
import { type Envelope, matchesMessage } from '../queues/rules/routes.ts';
import { endsOf, queuesAlong, type Step, traceRoute } from '../queues/rules/trace-route.ts';
import { editDistance } from '../text/nearest.ts';
import { askRouter, whyNotAsked } from './router.ts';

/** The JSON of a route, in `describe-exchange` and `publish_message --dry-run`. */
export type Route = Awaited<ReturnType<typeof describeRoute>>;

export interface RouteContext {
  readonly cluster: Cluster;
  readonly signal: AbortSignal;
  readonly reportGap: ReportGap;
  readonly mayReachNode: boolean;
  /** In seconds. */
  readonly timeout: number | undefined;
}

/** Why a route with the outcome `unknown` is a partial answer. */
export const unknownRoute = ['the whole route', 'a part of it cannot be predicted'] as const;

/** Says where a message would go, and publishes nothing. Throws API errors. */
export async function describeRoute(context: RouteContext, reader: RouteReader, message: Envelope) {
  const { steps, router } = await checkedByRouter(context, reader, message);
  const queues = queuesAlong(steps, 'routes');
  const possible = [...new Set(queuesAlong(steps, 'routes', 'possible')).difference(new Set(queues))];
  const isUnknown = possible.length > 0 || steps.some(({ isOpaque }) => isOpaque);
  const outcome = isUnknown ? 'unknown' : queues.length > 0 ? 'routed' : 'unroutable';
  // A message in the queue of an alternate exchange has usually missed its binding too.
  const missed = steps.filter(({ hops }) => outcome === 'unroutable' || hops.some(({ via }) => via === 'alternate'));
  const nearest = await Promise.all(missed.map((step) => nearestBindings(reader, step, message)));
  return {
    routing_key: message.routingKey,
    headers: message.headers,
    outcome,
    queues,
    possible_queues: possible,
    exchanges: steps.map(({ name, found, isOpaque }) => ({
      name,
      exists: found !== undefined,
      type: found?.type ?? null,
      internal: found?.record.internal ?? null,
      auto_delete: found?.record.auto_delete ?? null,
      predictable: !isOpaque,
    })),
    hops: steps.flatMap(({ hops }) => hops),
    nearest_bindings: nearest.flat().map(endsOf),
    router,
  };
}

async function checkedByRouter(context: RouteContext, reader: RouteReader, message: Envelope) {
  const { cluster, signal, timeout = 10 } = context;
  const predicted = await traceRoute(reader, message);
  const unasked = (reason: string) => ({ steps: predicted, router: { node: null, not_asked_because: reason } });
  const obstacle = whyNotAsked(predicted) ?? (context.mayReachNode ? undefined : 'that needs SSH to a node');
  if (obstacle !== undefined) return unasked(obstacle);
  const node = await cluster.answering();
  const routed = await askRouter(node, reader.vhost, message, { timeout, signal }).catch((error: CliError) => {
    asUnknown(error);
    // Without a working login on the machine, the listed bindings are all that there is.
    if (error instanceof TimedOut)
      context.reportGap(new Unavailable(`the router of ${node.name} did not confirm the route: ${error.message}`));
    return error.message;
  });
  if (typeof routed === 'string') return unasked(routed);
  let steps = await traceRoute(reader, message, routed);
  // A client may have changed a binding between the list and the router's answer.
  if (steps.some(({ hops }) => hops.some(({ via, state }) => state === 'broken' || via === 'unlisted-binding')))
    steps = await traceRoute(new RouteReader(reader.api, reader.vhost), message, routed);
  return { steps, router: { node: node.name, not_asked_because: null } };
}

/** Returns the three bindings of an exchange that the message misses most narrowly. */
async function nearestBindings({ api, vhost }: RouteReader, { name, found }: Step, message: Envelope) {
  if (found === undefined) return [];
  const bindings: readonly Binding[] =
    message.exchange === ''
      ? (await listQueues(api, vhost, ['name'])).map(({ name = '' }) => ({ destination: name, routing_key: name }))
      : found.bindings;
  const matches = matchesMessage(found.type, message);
  return bindings
    .filter((binding) => matches(binding) === false)
    .map((binding) => ({ ...binding, source: name, distance: distanceOf(found.type, binding, message) }))
    .toSorted((one, other) => one.distance - other.distance)
    .slice(0, 3);
}

function distanceOf(type: string, { routing_key: pattern = '', arguments: args = {} }: Binding, message: Envelope) {
  const { routingKey, headers } = message;
  if (type === 'headers') {
    // An equal value counts twice, and a header with another value once.
    const score = (key: string) => (Object.hasOwn(headers, key) ? 1 + Number(`${headers[key]}` === `${args[key]}`) : 0);
    return -Object.keys(args).reduce((sum, key) => sum + score(key), 0);
  }
  if (type !== 'topic') return editDistance(pattern, routingKey);
  // Each wildcard is replaced by the words of the key that stand in its place.
  const [parts, words] = [pattern.split('.'), routingKey.split('.')];
  const filled = parts.flatMap((part, at) => {
    const taken = words.splice(0, part === '#' ? words.length - (parts.length - 1 - at) : 1);
    return part === '#' || (part === '*' && taken.length > 0) ? taken : part;
  });
  return editDistance(filled.join('.'), routingKey);
}
