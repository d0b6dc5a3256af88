// What a run in place makes of each queue in its record.

import type { Queue } from '../../../api/queues.ts';
import { sameArguments } from '../../../api/topology.ts';
import { typeOfQueue } from '../../../queues/quorum/convert.ts';
import type { Settings } from '../../../queues/quorum/settings.ts';
import { limitOf } from '../../../queues/rules/policy.ts';
import { hasFeature } from '../../../versions/capabilities.ts';
import type { PlannedQueue } from './vhost-plan.ts';

export const isKept = ({ outcome }: PlannedQueue): boolean => outcome === 'stays';

/** Returns the queues that a run deletes and declares again. */
export const replacedQueues = ({ queues }: { readonly queues: readonly PlannedQueue[] }): readonly PlannedQueue[] =>
  queues.filter((queue) => !isKept(queue));

export const typesOf = (queue: PlannedQueue): NonNullable<PlannedQueue['types']> =>
  queue.types ?? { from: 'classic', to: isKept(queue) ? 'classic' : 'quorum' };

/** Returns the queues that still exist in their `old` form, or already in their `new` one. It omits the kept ones. */
export const inForm = (
  form: 'old' | 'new',
  planned: readonly PlannedQueue[],
  present: ReadonlyMap<string, Queue>,
): readonly PlannedQueue[] =>
  planned.filter((queue) => {
    const [found, { from, to }] = [present.get(queue.name), typesOf(queue)];
    if (found === undefined || isKept(queue) || isPlaceholder(found)) return false;
    if (typeOfQueue(found) !== (form === 'old' ? from : to)) return false;
    if (from !== to) return true;
    if (haveSameArguments(found.arguments, queue.arguments)) return form === 'new';
    // An old queue that a run has declared again has a real type.
    return form === 'old' && sameArguments(withoutType(found.arguments ?? {}), withoutType(queue.oldArguments));
  });

/** The argument of an empty queue that only occupies a name. */
export const placeholderMark = 'x-rabbitctl-placeholder';

export const isPlaceholder = (queue: Queue | undefined): boolean => queue?.arguments?.[placeholderMark] === true;

/** Ignores the type, which only some versions add to the arguments, unless it is a word that refuses clients. */
export const haveSameArguments = (one: Settings = {}, other: Settings = {}): boolean =>
  sameArguments(withoutType(one), withoutType(other)) && hasUndefinedType(one) === hasUndefinedType(other);

/** A classic queue inherits this word from a virtual host that has imported it as its default queue type. */
export const hasUndefinedType = (args: Settings): boolean => args['x-queue-type'] === 'undefined';

export const withoutType = ({ 'x-queue-type': _, ...args }: Settings): Settings => args;

/** Without the argument, the default queue type would decide. */
export const withType = (args: Settings, type: string, version: string): Settings =>
  type !== 'classic' || hasFeature(version, 'default_queue_type')
    ? { ...args, 'x-queue-type': type }
    : withoutType(args);

export const oldDeclaration = (queue: PlannedQueue, version: string): Settings =>
  withType(queue.oldArguments, typesOf(queue).from, version);

const newLease = (queue: PlannedQueue): number => limitOf('expires', queue.arguments, queue.after.definition);

/** True if the run must keep a queue with `expires` alive. A migration converts those that have it from a policy only with a long lease. */
export const isLeased = (queue: PlannedQueue): boolean =>
  (isKept(queue) || queue.types !== undefined || Number.isFinite(limitOf('expires', queue.oldArguments))) &&
  Number.isFinite(Math.min(newLease(queue), limitOf('expires', queue.oldArguments, queue.before.definition)));

/** True if the messages return after the clients, because only these renew the lease while the run is paused. */
export const returnsLate = (queue: PlannedQueue): boolean =>
  isLeased(queue) && (isKept(queue) || queue.types === undefined || newLease(queue) < 60_000);

export const involvesQuorum = (queue: PlannedQueue): boolean => Object.values(typesOf(queue)).includes('quorum');
