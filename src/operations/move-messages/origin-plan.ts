import { amqp10Losses } from '../../amqp/amqp10.ts';
import { type RunFinding, toVerdicts } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { counted } from '../../format/prose.ts';
import { isLowLimit, raiseLimitAdvice } from '../../queues/rules/delivery-limit.ts';
import { type QueueFacts, readQueueFacts } from '../../queues/rules/queue-facts.ts';
import { hasSingleConsumer } from '../../queues/single-consumer.ts';
import { amqp10Lines, checkRetries, entranceLines } from '../../runs/steps/moved-messages.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import {
  blocker,
  checkLifetime,
  checkMirrors,
  checkProtocols,
  checkQueue,
  checkRoom,
  checkWithheld,
  missingQueue,
  type Planned,
  riskOfLoss,
} from './checks.ts';
import { countOrigins, type Group } from './count-origins.ts';
import { readLock } from './lock.ts';
import { moveOptionsOf } from './move-run.ts';
import { readOriginFacts } from './origins.ts';
import { disorderText, stayingAdvice } from './report.ts';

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
  if ((await readLock(cluster)).held !== undefined) return { verdicts: beforeReading };

  const facts = await readOriginFacts(cluster, wanted, queues);
  const { tally, memory, keepsOrder } = await countOrigins(cluster, options, source, facts, signal);
  if (tally === undefined) return { verdicts: [...beforeReading, ...toVerdicts('memory', memory, '')] };
  const { groups, staying } = tally;
  const entered = [...new Set(groups.filter(({ needsEntrance }) => needsEntrance).map(({ queue }) => queue))];
  const origins = [...queues.values()].flatMap((queue) => {
    const own = groups.filter((group) => group.queue === queue.name);
    return own.length === 0 ? [] : [{ queue, messages: total(own, 'messages'), bytes: total(own, 'bytes') }];
  });
  const messages = total(groups, 'messages');
  const width = Math.max(...[...groups, ...staying].map((row) => String(row.messages).length));
  const line = (count: number, text: string) => `  ${String(count).padStart(width)}  ${text}`;
  return {
    move: {
      messages,
      staying,
      targets: groups.map((group) => ({ queue: group.queue, reason: group.reason, messages: group.messages })),
      ...(messages > 0 && { meanBytes: Math.ceil(total(groups, 'bytes') / messages) || 1 }),
    },
    details: [
      `In vhost "${wanted.vhost}", ${counted(messages, 'message')} can return from ${source.name}${messages > 0 ? ':' : '.'}`,
      ...groups.map((group) => line(group.messages, `to ${group.queue} (${group.reason})${expiryText(group)}`)),
      ...(staying.length > 0 ? [`These stay in ${source.name}:`] : []),
      ...staying.map((row) => line(row.messages, row.cause)),
      ...(staying.length > 0
        ? [
            messages > 0
              ? stayingAdvice(wanted, 'QUEUE', 'After this run, to')
              : stayingAdvice(wanted, tally.targetOfStaying),
          ]
        : []),
      ...entranceLines(entered),
      ...(messages > 0 ? amqp10Lines(facts.version) : []),
    ],
    verdicts: [
      ...toVerdicts(
        'mirrors',
        origins.flatMap(({ queue }) => checkMirrors(options, source, queue)),
        '',
      ),
      ...beforeReading,
      ...toVerdicts('memory', memory, ''),
      ...toVerdicts('left-behind', await checkWithheld(cluster.api, wanted.vhost, source), ''),
      ...toVerdicts('order', keepsOrder ? [] : [{ level: 'warning', problem: disorderText(source.name) }], ''),
      ...toVerdicts('retries', await checkRetries(cluster.api, wanted.vhost, entered), ''),
      ...toVerdicts('protocols', messages > 0 ? await checkConverted(cluster, options, tally.fromAmqp10) : [], ''),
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

const total = (groups: readonly Group[], key: 'messages' | 'bytes'): number =>
  groups.reduce((sum, group) => sum + group[key], 0);

function expiryText({ reason, messages, waiting }: Group): string {
  if (waiting > 0) return `, where ${waiting < messages ? waiting : 'they'} wait for their original expiration`;
  return reason === 'expired' ? ", where only the queue's own message TTL can expire them again" : '';
}

async function checkConverted(
  cluster: Cluster,
  options: RunOptions,
  converted: number,
): Promise<readonly RunFinding[]> {
  if (converted === 0) return checkProtocols(cluster, options, moveOptionsOf(options).vhost);
  return [riskOfLoss(options, `${counted(converted, 'message')} came over AMQP 1.0, and would lose ${amqp10Losses}`)];
}

const checkDurable = (source: QueueFacts, { name, definition }: QueueFacts): readonly RunFinding[] =>
  source.definition.durable && !definition.durable
    ? [
        {
          level: 'warning',
          problem: `queue ${name} is not durable, so a restart of its node loses the returned messages`,
        },
      ]
    : [];

const checkReadable = ({ name, type, definition }: QueueFacts): readonly RunFinding[] =>
  type === 'quorum' && hasSingleConsumer(definition)
    ? [
        blocker(
          `quorum queue ${name} delivers only to its single active consumer, so rabbitctl cannot read where its messages came from`,
          'Stop its consumers, and move its messages to a temporary queue with --to. Then use --to-origin on that queue.',
        ),
      ]
    : [];

/** Runs before any message is read: repeated plans would otherwise drop the messages that they only count. */
function checkDeliveryLimit(options: RunOptions, source: QueueFacts, version: string): readonly RunFinding[] {
  const { name, deliveryLimit: limit } = source;
  if (!isLowLimit(limit) || (!hasFeature(version, 'requeue_counts_as_delivery') && limit >= 3)) return [];
  const problem = `queue ${name} has a delivery limit of ${limit}. Each plan and each run can add a delivery to its messages, and the queue drops or dead-letters those that pass the limit`;
  const advice = raiseLimitAdvice(moveOptionsOf(options).vhost, source, version);
  return [riskOfLoss(options, problem, advice ?? 'Move its messages to a queue without a limit first, with --to.')];
}
