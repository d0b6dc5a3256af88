// Some queues keep their type and arguments, but their messages are not safe in them while clients are out. A run
// holds these messages too, and gives them back.

import type { Queue } from '../../../api/queues.ts';
import { isDeclarable } from '../../../definitions/own-objects.ts';
import { typeOfQueue } from '../../../queues/quorum/convert.ts';
import {
  deadLetterRoute,
  limitOf,
  mayHaveKey,
  policyDefinitionOf,
  type VhostPolicies,
} from '../../../queues/rules/policy.ts';
import { type Routes, reachedQueues } from '../../../queues/rules/routes.ts';
import { hasFeature } from '../../../versions/capabilities.ts';
import { isTemporary } from './record.ts';
import { withType } from './targets.ts';
import type { PlannedQueue } from './vhost-plan.ts';

interface Objects extends VhostPolicies {
  readonly queues: readonly Queue[];
  readonly routes: Routes;
}

/** A lease of this many ms outlasts the lock-out and a pause. */
const longLease = 3_600_000;
/** Dead letters that arrive more often than once in this many ms would keep their target from being empty. */
const quietGap = 10_000;

/** Returns the other queues whose messages must be held while the `replaced` ones are replaced. Pure. */
export function keptQueues(
  vhost: Objects,
  replaced: readonly { readonly name: string }[],
  version: string,
): readonly PlannedQueue[] {
  if (replaced.length === 0) return [];
  const names = new Set(replaced.map(({ name }) => name));
  return vhost.queues.filter(mayHaveKey(vhost, 'expires', 'dead-letter-exchange')).flatMap((queue): PlannedQueue[] => {
    const { name = '', arguments: args = {}, messages, message_bytes: bytes } = queue;
    if (names.has(name) || typeof messages !== 'number' || !canBeHeld(queue)) return [];
    const definition = policyDefinitionOf(queue, vhost, version);
    const [ttl, lease] = [limitOf('message-ttl', args, definition), limitOf('expires', args, definition)];
    const route = deadLetterRoute(args, definition);
    // A message that expires before the lease does is safe, and its delay stays exact if it does not move.
    const outlivesLease = messages > 0 && lease < longLease && ttl >= lease;
    const isBusy = messages * quietGap > ttl && reachedQueues(vhost.routes, route).some((one) => names.has(one));
    if (!outlivesLease && !isBusy && !fallsIntoGap(route, names)) return [];
    const policy = { policy: queue.policy ?? undefined, operatorPolicy: undefined, definition };
    return [
      {
        name,
        outcome: 'stays',
        types: { from: typeOfQueue(queue), to: typeOfQueue(queue) },
        mirrored: 'ha-mode' in definition && hasFeature(version, 'mirrored_queues'),
        oldArguments: args,
        arguments: withType(args, typeOfQueue(queue), version),
        changes: [],
        before: policy,
        after: policy,
        messages,
        bytes: typeof bytes === 'number' ? bytes : null,
        ...(queue.durable === false && { transient: true }),
      },
    ];
  });
}

/** No binding can catch a message that the default exchange routes to a missing queue. */
export const fallsIntoGap = (
  { exchange, routingKey }: ReturnType<typeof deadLetterRoute>,
  replaced: ReadonlySet<string>,
): boolean => exchange === '' && (routingKey === undefined || replaced.has(routingKey));

/** An auto-delete queue would vanish with its shovel. */
const canBeHeld = (queue: Queue): boolean =>
  ['classic', 'quorum'].includes(typeOfQueue(queue)) &&
  !queue.auto_delete &&
  isDeclarable(queue) &&
  !isTemporary(queue);
