import { type ManagementApi, path } from '../../api/management-api.ts';
import { getQueue, listEveryQueue, listQueues, type Queue } from '../../api/queues.ts';
import { asRecord } from '../../api/shapes.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { CliError, Interrupted, TimedOut } from '../../errors.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { typeOfQueue } from '../quorum/convert.ts';
import type { Settings } from '../quorum/settings.ts';
import { isServing } from '../shards.ts';
import { countColumns } from '../withheld-messages.ts';
import { deliveryLimitOf } from './delivery-limit.ts';
import { deadLetterRoute, limitOf, policyDefinitionOf, readVhostPolicies } from './policy.ts';
import { hasLimit, type LengthLimits, lengthLimitsOf, refusesExcess } from './room.ts';

/** What a command needs to know about a queue that gives or takes messages. */
export interface QueueFacts extends LengthLimits {
  readonly name: string;
  readonly type: string;
  readonly definition: Queue;
  /** Undefined if the queue does not answer. `messages` includes the unacknowledged ones. */
  readonly counts: { readonly messages: number; readonly ready: number } | undefined;
  /** From the statistics; undefined without them, and if they were not asked for. */
  readonly sample: Sample | undefined;
  /** At its limit, it refuses a new message instead of dropping an old one. */
  readonly refuses: boolean;
  readonly isMirrored: boolean;
  readonly deliveryLimit: number | undefined;
  /** In ms; Infinity without a limit. */
  readonly messageTtl: number;
  readonly expires: number;
  /** Infinity if the node's setting applies. */
  readonly consumerTimeout: number;
  /** A requeued message waits for a delayed retry. */
  readonly delaysReturns: boolean;
  readonly deadLetters: ReturnType<typeof deadLetterRoute>;
}

export interface Sample {
  readonly messages: number;
  readonly bytes: number;
  readonly consumers: number | undefined;
}

export type QueuesByName = ReadonlyMap<string, QueueFacts>;

/**
 * Reads all queues, or those of the named ones that exist. The count of a classic queue is current, and that of a quorum queue up to
 * 5 s old. Samples are read for `withSizes`, and if a queue has a limit in bytes. Throws API errors.
 */
export async function readQueueFacts(
  cluster: Pick<Cluster, 'api' | 'version'>,
  vhost: string,
  names?: readonly string[],
  { withSizes = false } = {},
): Promise<QueuesByName> {
  const { api } = cluster;
  const { rabbitmq } = await cluster.version();
  const few = names !== undefined && names.length <= mostByName ? names : undefined;
  const [all, policies] = await Promise.all([
    few && hasFeature(rabbitmq, 'counts_of_one_queue')
      ? readByName(api, vhost, few)
      : listEveryQueue(api, vhost, columns, ({ name = '' }) => names?.includes(name) ?? true),
    readVhostPolicies(api, vhost),
  ]);
  const found = all
    .filter(({ name = '' }) => names?.includes(name) ?? true)
    .map((queue) => factsOf(queue, policyDefinitionOf(queue, policies, rabbitmq), rabbitmq));
  const sized = found.filter(({ maxBytes }) => withSizes || Number.isFinite(maxBytes));
  const statistics =
    sized.length > mostByName
      ? await listQueues(api, vhost, sampleColumns)
      : await Promise.all(sized.map(({ name }) => readStatistics(api, vhost, name, sampleColumns)));
  const samples = new Map(statistics.map((row) => [row.name, sampleOf(row)]));
  return new Map(found.map((queue) => [queue.name, { ...queue, sample: samples.get(queue.name) }]));
}

/** `policy` has the keys that apply to the queue. */
export function factsOf(queue: Queue, policy: Settings, version: string): QueueFacts {
  const { name = '', state, messages, messages_ready: ready } = queue;
  const limits = lengthLimitsOf(queue, policy, version);
  // A queue that is down may report 0.
  const answers = isServing(state) && typeof messages === 'number' && typeof ready === 'number';
  return {
    name,
    type: typeOfQueue(queue),
    definition: queue,
    counts: answers ? { messages, ready } : undefined,
    sample: undefined,
    ...limits,
    refuses: refusesExcess(limits),
    isMirrored: 'ha-mode' in policy && hasFeature(version, 'mirrored_queues'),
    deliveryLimit: deliveryLimitOf(queue, policy, version),
    messageTtl: limitOf('message-ttl', queue.arguments, policy),
    expires: limitOf('expires', queue.arguments, policy),
    consumerTimeout: limitOf('consumer-timeout', queue.arguments, policy),
    delaysReturns:
      typeOfQueue(queue) === 'quorum' &&
      hasFeature(version, 'quorum_delayed_messages') &&
      ['all', 'returned'].includes(String(policy['delayed-retry-type'] ?? queue.arguments?.['x-delayed-retry-type'])),
    deadLetters: deadLetterRoute(queue.arguments, policy),
  };
}

/** Returns the number and size of a queue's ready messages from the statistics, if they have them. Throws API errors. */
export async function readReadySample(api: ManagementApi, vhost: string, name: string): Promise<Sample | undefined> {
  const row = await readStatistics(api, vhost, name, ['messages_ready', 'message_bytes_ready']);
  return sampleOf({ messages: row.messages_ready, message_bytes: row.message_bytes_ready });
}

const mostByName = 8;
const sampleColumns = ['name', 'messages', 'message_bytes', 'consumers'];

const sampleOf = ({
  messages,
  message_bytes: bytes,
  consumers,
}: Readonly<Record<string, unknown>>): Sample | undefined =>
  typeof messages === 'number' && typeof bytes === 'number'
    ? { messages, bytes, consumers: typeof consumers === 'number' ? consumers : undefined }
    : undefined;

const readStatistics = async (api: ManagementApi, vhost: string, name: string, wanted: readonly string[]) =>
  asRecord(await api.request('GET', path`queues/${vhost}/${name}`, { query: { columns: wanted.join() } }));

/** The server fails for a queue that is missing or restarts. Only the list tells these apart, and counts a quorum queue. */
async function readByName(api: ManagementApi, vhost: string, names: readonly string[]): Promise<readonly Queue[]> {
  try {
    const queues = await Promise.all(names.map((name) => getQueue(api, vhost, name)));
    if (queues.every(({ messages }) => typeof messages === 'number')) return queues;
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted || error instanceof TimedOut) throw error;
  }
  return listEveryQueue(api, vhost, columns, ({ name = '' }) => names.includes(name));
}

const columns = [
  ...['type', 'durable', 'auto_delete', 'exclusive', 'arguments', 'policy'],
  ...['state', ...countColumns],
];

/** True if the queue's room is computed from figures that are seconds old. */
export const hasLateRoom = (queue: QueueFacts): boolean =>
  hasLimit(queue) && (queue.type === 'quorum' || Number.isFinite(queue.maxBytes));
