import { listPolicies } from '../../api/policies.js';
import { listEveryQueue, listQueues, type Queue } from '../../api/queues.js';
import type { Cluster } from '../../cluster/cluster.js';
import { typeOfQueue } from '../../cluster/definitions/quorum/convert.js';
import { deliveryLimitOf } from '../../cluster/definitions/quorum/delivery-limit.js';
import { isServing } from '../../cluster/shards.js';
import { deadLetterRoute, limitOf } from '../migrate-queues/plan/record.js';
import { overflowInMove, policyDefinitionOf } from '../migrate-queues/plan/window-checks.js';

/** What a move needs to know about its source or a target. */
export interface QueueFacts {
  readonly name: string;
  readonly type: string;
  readonly definition: Queue;
  /** Undefined if the queue does not answer. `messages` includes the unacknowledged ones. */
  readonly counts: { readonly messages: number; readonly ready: number } | undefined;
  /** From the statistics; undefined without them, and if they were not asked for. */
  readonly sample: { readonly messages: number; readonly bytes: number } | undefined;
  /** Infinity without a limit. */
  readonly maxLength: number;
  readonly maxBytes: number;
  /** At its limit, it refuses a new message instead of dropping an old one. */
  readonly refuses: boolean;
  readonly deliveryLimit: number | undefined;
  /** In ms; Infinity without a limit. */
  readonly messageTtl: number;
  readonly expires: number;
  readonly deadLetters: boolean;
}

export type QueuesByName = ReadonlyMap<string, QueueFacts>;

/**
 * Reads all queues, or those of the named ones that exist. The count of a classic queue is current, and that of a quorum queue up to
 * 5 s old. Sizes are read for `withSizes`, and if a queue has a limit in bytes. Throws API errors.
 */
export async function readQueueFacts(
  cluster: Pick<Cluster, 'api' | 'version'>,
  vhost: string,
  names?: readonly string[],
  { withSizes = false } = {},
): Promise<QueuesByName> {
  const { api } = cluster;
  const [{ rabbitmq }, all, policies, operatorPolicies] = await Promise.all([
    cluster.version(),
    listEveryQueue(api, vhost, columns),
    listPolicies(api, vhost),
    listPolicies(api, vhost, 'operator-policies'),
  ]);
  const found = all
    .filter(({ name = '' }) => names?.includes(name) ?? true)
    .map((queue) => {
      const { name = '', state, messages, messages_ready: ready } = queue;
      const policy = policyDefinitionOf(queue, { policies, operatorPolicies }, rabbitmq);
      const operatorPolicy = policyDefinitionOf(queue, { policies: [], operatorPolicies }, rabbitmq);
      // A queue that is down may report 0.
      const answers = isServing(state) && typeof messages === 'number' && typeof ready === 'number';
      return {
        ...{ name, type: typeOfQueue(queue), definition: queue, counts: answers ? { messages, ready } : undefined },
        maxLength: limitOf('max-length', queue.arguments, policy),
        maxBytes: limitOf('max-length-bytes', queue.arguments, policy),
        refuses: overflowInMove(queue, policy, operatorPolicy, rabbitmq) === 'safe',
        deliveryLimit: deliveryLimitOf(queue, policy, rabbitmq),
        messageTtl: limitOf('message-ttl', queue.arguments, policy),
        expires: limitOf('expires', queue.arguments, policy),
        deadLetters: deadLetterRoute(queue.arguments, policy).exchange !== undefined,
      };
    });
  const needsSizes = withSizes || found.some(({ maxBytes }) => Number.isFinite(maxBytes));
  const statistics = needsSizes ? await listQueues(api, vhost, ['messages', 'message_bytes']) : [];
  const sampleOf = (wanted: string) => {
    const { messages, message_bytes: bytes } = statistics.find(({ name }) => name === wanted) ?? {};
    return typeof messages === 'number' && typeof bytes === 'number' ? { messages, bytes } : undefined;
  };
  return new Map(found.map((queue) => [queue.name, { ...queue, sample: sampleOf(queue.name) }]));
}

const columns = [
  ...['type', 'durable', 'auto_delete', 'exclusive', 'arguments', 'policy'],
  ...['state', 'messages', 'messages_ready'],
];

export const hasLimit = ({ maxLength, maxBytes }: QueueFacts): boolean =>
  Number.isFinite(Math.min(maxLength, maxBytes));

/** True if the queue's room is computed from figures that are seconds old. */
export const hasLateRoom = (queue: QueueFacts): boolean =>
  hasLimit(queue) && (queue.type === 'quorum' || Number.isFinite(queue.maxBytes));

/** Returns the bytes of the queue's bodies, or undefined if the statistics do not show them yet. */
export function bytesIn({ counts, sample }: QueueFacts): number | undefined {
  if (counts?.messages === 0) return 0;
  if (counts === undefined || !sample?.messages) return undefined;
  return Math.ceil(sample.bytes * Math.max(1, counts.messages / sample.messages));
}

/** Returns how many more messages of this size the queue takes. Undefined if a count or size that matters is unknown. */
export function roomIn(queue: QueueFacts, meanBytes: number | undefined): number | undefined {
  if (queue.counts === undefined) return undefined;
  const byLength = Math.max(0, queue.maxLength - queue.counts.messages);
  if (!Number.isFinite(queue.maxBytes)) return byLength;
  const used = bytesIn(queue);
  if (used === undefined || meanBytes === undefined) return undefined;
  return Math.min(byLength, Math.max(0, Math.floor((queue.maxBytes - used) / meanBytes)));
}
