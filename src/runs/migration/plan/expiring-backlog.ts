import { deadLetterRoute, limitOf } from '../../../queues/rules/policy.ts';
import { mustMatch, type Routes, reachedQueues } from '../../../queues/rules/routes.ts';
import type { PlannedQueue } from './vhost-plan.ts';

/**
 * Returns the ms after which the new arguments delete waiting messages that the old ones kept or dead-lettered, or
 * Infinity. `existing` has the names of all queues.
 */
export function backlogLifetime(queue: PlannedQueue, routes: Routes, existing: Pick<Set<string>, 'has'>): number {
  const { name, oldArguments, before, arguments: args, after } = queue;
  const limits = (key: string) =>
    [limitOf(key, oldArguments, before.definition), limitOf(key, args, after.definition)] as const;
  const [[oldTtl, ttl], [oldLease, lease]] = [limits('message-ttl'), limits('expires')];
  const [oldRoute, route] = [deadLetterRoute(oldArguments, before.definition), deadLetterRoute(args, after.definition)];
  const losesRoute =
    (oldRoute.exchange === '' || reachedQueues(routes, oldRoute).length > 0) &&
    (route.exchange !== oldRoute.exchange || route.routingKey !== oldRoute.routingKey);
  // The broker drops a message that expires into its own queue.
  const isCaught = reachedQueues(routes, route, mustMatch).some((target) => target !== name && existing.has(target));
  const never = Number.POSITIVE_INFINITY;
  return Math.min(lease < oldLease ? lease : never, (ttl < oldTtl || losesRoute) && !isCaught ? ttl : never);
}
