import { commandToType } from '../../advice.js';
import { countQueue } from '../../amqp/count-queue.js';
import { getCurrentUser } from '../../api/users.js';
import { type RunFinding, toVerdicts } from '../../checks/preflight/verdict.js';
import type { Cluster } from '../../cluster/cluster.js';
import { exactPatterns } from '../../cluster/definitions/quorum/policies.js';
import { isAtLeast } from '../../cluster/definitions/quorum/settings.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { counted } from '../../format/prose.js';
import { readClusterLock } from '../../runs/lock/read-lock.js';
import {
  blocker,
  checkLifetime,
  checkQueue,
  checkRoom,
  missingQueue,
  type Planned,
  riskOfLoss,
  unfitness,
} from './checks.js';
import { connect, hasSingleConsumer, originOf, readMessages, returnAndClose } from './dead-letters.js';
import { moveOptionsOf } from './move-run.js';
import type { MoveOptions } from './options.js';
import { type QueueFacts, type QueuesByName, readQueueFacts } from './queue-facts.js';

/** Reads the dead letters without removing them, and counts them by origin and reason. Throws the errors of AMQP. */
export async function planOrigins(
  cluster: Cluster,
  options: RunOptions,
  signal = new AbortController().signal,
): Promise<Planned> {
  const wanted = moveOptionsOf(options);
  const queues = await readQueueFacts(cluster, wanted.vhost);
  const source = queues.get(wanted.source);
  if (source === undefined)
    return { verdicts: toVerdicts('queues', [await missingQueue(cluster.api, wanted.vhost, wanted.source)], '') };
  const beforeReading = [
    ...toVerdicts('queues', [...checkQueue(source), ...checkReadable(source)], ''),
    ...toVerdicts('delivery-limit', checkDeliveryLimit(options, source, (await cluster.version()).rabbitmq), ''),
  ];
  if (beforeReading.some(({ level }) => level === 'blocker')) return { verdicts: beforeReading };

  // Another move would miss the messages that this plan holds. The runner reports the lock.
  if ((await readClusterLock(cluster)).held !== undefined) return { verdicts: beforeReading };

  const { groups, staying } = await countOrigins(cluster, wanted, source, queues, signal);
  const origins = [...queues.values()].flatMap((queue) => {
    const own = groups.filter((group) => group.queue === queue.name);
    return own.length === 0 ? [] : [{ queue, messages: total(own, 'messages'), bytes: total(own, 'bytes') }];
  });
  const messages = total(groups, 'messages');
  const width = Math.max(...[...groups, ...staying].map((row) => String(row.messages).length));
  const line = (count: number, text: string) => `  ${String(count).padStart(width)}  ${text}`;
  return {
    move: {
      ...{ messages, staying, targets: groups.map(({ bytes: _, ...group }) => group) },
      ...(messages > 0 && { meanBytes: Math.ceil(total(groups, 'bytes') / messages) || 1 }),
    },
    details: [
      `In vhost "${wanted.vhost}", ${counted(messages, 'message')} can return from ${source.name}${messages > 0 ? ':' : '.'}`,
      ...groups.map((group) => line(group.messages, `to ${group.queue} (${group.reason})`)),
      ...(staying.length > 0 ? [`These stay in ${source.name}:`] : []),
      ...staying.map((row) => line(row.messages, row.cause)),
    ],
    verdicts: [
      ...beforeReading,
      ...toVerdicts(
        'queues',
        origins.flatMap(({ queue }) => checkQueue(queue)),
        'every queue answers',
      ),
      ...toVerdicts(
        'expiry',
        origins.flatMap(({ queue }) => [...checkLifetime(queue), ...checkDurable(source, queue)]),
        '',
      ),
      ...toVerdicts(
        'room',
        origins.flatMap(({ queue, ...needed }) => checkRoom(options, queue, needed)),
        'every origin has room',
      ),
    ],
  };
}

interface Group {
  readonly queue: string;
  readonly reason: string;
  messages: number;
  bytes: number;
}

const total = (groups: readonly Group[], key: 'messages' | 'bytes'): number =>
  groups.reduce((sum, group) => sum + group[key], 0);

/** Stops at the limit, which counts only the messages that can return. */
async function countOrigins(
  cluster: Cluster,
  { vhost, limit }: MoveOptions,
  source: QueueFacts,
  queues: QueuesByName,
  signal: AbortSignal,
) {
  const [groups, staying] = [new Map<string, Group>(), new Map<string, number>()];
  const user = await getCurrentUser(cluster.api);
  const session = await connect(cluster, vhost);
  try {
    let [found, skipped] = [0, 0];
    const { ready: count } = await countQueue(session, cluster, vhost, { name: source.name, type: source.type });
    const wanted = () => ({ missing: (limit ?? Number.POSITIVE_INFINITY) - found, skipped });
    for await (const message of readMessages(session, source, {
      count,
      wanted,
      signal,
    })) {
      const origin = originOf(message, source.name, user);
      const cause = typeof origin === 'string' ? origin : problemOfOrigin(origin.queue, queues);
      if (cause !== undefined) {
        staying.set(cause, (staying.get(cause) ?? 0) + 1);
        skipped++;
      }
      if (cause !== undefined || typeof origin === 'string') continue;
      const key = JSON.stringify([origin.queue, origin.reason]);
      const group = groups.get(key) ?? { queue: origin.queue, reason: origin.reason, messages: 0, bytes: 0 };
      groups.set(key, { ...group, messages: group.messages + 1, bytes: group.bytes + message.body.length });
      if (++found === limit) break;
    }
  } finally {
    await returnAndClose(session, source);
  }
  return {
    groups: [...groups].toSorted(([one], [other]) => one.localeCompare(other)).map(([, group]) => group),
    staying: [...staying].map(([cause, messages]) => ({ cause, messages })),
  };
}

function problemOfOrigin(name: string, queues: QueuesByName): string | undefined {
  const queue = queues.get(name);
  return queue === undefined ? `queue ${name} does not exist` : unfitness(queue);
}

const checkDurable = (source: QueueFacts, { name, definition }: QueueFacts): readonly RunFinding[] =>
  source.definition.durable && !definition.durable
    ? [
        {
          level: 'warning',
          message: `queue ${name} is not durable, so a restart of its node loses the returned messages`,
        },
      ]
    : [];

const checkReadable = ({ name, type, definition }: QueueFacts): readonly RunFinding[] =>
  type === 'quorum' && hasSingleConsumer(definition)
    ? [
        blocker(
          `quorum queue ${name} delivers only to its single active consumer\nStop its consumers, and move its messages to another queue with --to first.`,
        ),
      ]
    : [];

/** Runs before any message is read: repeated plans would otherwise drop the messages that they only count. */
function checkDeliveryLimit(options: RunOptions, source: QueueFacts, version: string): readonly RunFinding[] {
  const { name, deliveryLimit: limit } = source;
  if (limit === undefined || (isAtLeast(version, '4.3.0') && limit >= 3)) return [];
  const problem = `queue ${name} has a delivery limit of ${limit}. Each plan and each run can add a delivery to its messages, and the queue drops or dead-letters those that pass the limit`;
  return [riskOfLoss(options, `${problem}\n${liftAdvice(moveOptionsOf(options).vhost, source, version)}`)];
}

function liftAdvice(vhost: string, { name, definition, deliveryLimit }: QueueFacts, version: string): string {
  const { policy } = definition;
  const hasDefault = isAtLeast(version, '4.0.0');
  if (definition.arguments?.['x-delivery-limit'] !== undefined)
    return 'Move its messages to a queue without a limit first, with --to.';
  if (policy && !hasDefault) return `Remove delivery-limit from policy ${policy}, or from its operator policy.`;
  if (policy)
    return `Unless an operator policy sets it, lift the limit for all queues of policy ${policy}: ${commandToType('update_policy', [policy], { vhost, set: 'delivery-limit=-1' })}`;
  if (!hasDefault || deliveryLimit !== 20) return 'Lift the limit in its operator policy.';
  const [pattern = ''] = exactPatterns([name]).map((exact) => exact.pattern);
  return `Lift the limit: ${commandToType('set_policy', [`${name}-unlimited`, pattern, '{"delivery-limit":-1}'], { vhost, 'apply-to': 'queues' })}`;
}
