import { amqp10Losses } from '../../amqp/amqp10.ts';
import { disorderText } from '../../amqp/held-messages.ts';
import { delayText } from '../../amqp/search.ts';
import { type RunFinding, toVerdicts } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { counted } from '../../format/prose.ts';
import { isLowLimit, raiseLimitAdvice } from '../../queues/rules/delivery-limit.ts';
import type { QueueFacts } from '../../queues/rules/queue-facts.ts';
import { hasSingleConsumer } from '../../queues/single-consumer.ts';
import { amqp10Lines, checkRetries, entranceLines } from '../../runs/steps/moved-messages.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import {
  blocker,
  checkCycle,
  checkLifetime,
  checkMirrors,
  checkProtocols,
  checkQueue,
  checkRoom,
  checkTarget,
  checkWithheld,
  missingQueue,
  type Planned,
  riskOfLoss,
} from './checks.ts';
import { countOrigins, type Group, type Tally } from './count-origins.ts';
import { readLock } from './lock.ts';
import { moveOptionsOf } from './move-run.ts';
import type { MoveOptions } from './options.ts';
import { readMoveQueues, readOriginFacts } from './origins.ts';
import { stayingAdvice } from './report.ts';
import { checkSearchLimit, spentFindings } from './search-limit.ts';

/** Reads the dead letters or the matches without removing them, and counts them by target. Throws the errors of AMQP. */
export async function planOrigins(
  cluster: Cluster,
  options: RunOptions,
  signal = new AbortController().signal,
  note?: (line: string) => void,
  isUnconfirmed = false,
): Promise<Planned> {
  const wanted = moveOptionsOf(options);
  const { vhost, to, filter } = wanted;
  const queues = await readMoveQueues(cluster, wanted);
  const source = queues.get(wanted.source);
  const target = to === undefined ? undefined : queues.get(to);
  if (source === undefined || (to !== undefined && target === undefined)) {
    const name = source === undefined ? wanted.source : (to ?? '');
    return { verdicts: toVerdicts('queues', [await missingQueue(cluster.api, vhost, name)], '') };
  }
  const { rabbitmq } = await cluster.version();
  const deliveries = filter
    ? await checkSearchLimit(cluster, options, source, 2, isUnconfirmed)
    : checkDeliveryLimit(options, source, rabbitmq);
  // Unlike a shovel, this move notices a message that no binding routes.
  const ofTarget = target ? [...checkQueue(target), ...checkTarget(source, target, false)] : [];
  const beforeReading = [
    ...toVerdicts('queues', [...checkQueue(source), ...checkReadable(source, wanted), ...ofTarget], ''),
    ...toVerdicts('expiry', target ? checkCycle(options, target, rabbitmq) : [], ''),
    ...toVerdicts('delivery-limit', deliveries, ''),
  ];
  if (beforeReading.some(({ level }) => level === 'blocker')) return { verdicts: beforeReading };

  // Another move would miss the messages that this plan holds. The runner reports the lock.
  if ((await readLock(cluster)).held !== undefined) return { verdicts: beforeReading };

  const facts = await readOriginFacts(cluster, wanted, queues);
  const { tally, memory, keepsOrder, taken, atLimit } = await countOrigins(
    cluster,
    options,
    source,
    facts,
    signal,
    note,
  );
  if (tally === undefined) return { verdicts: [...beforeReading, ...toVerdicts('memory', memory, '')] };
  const { groups, staying } = tally;
  const entered = [...new Set(groups.filter(({ needsEntrance }) => needsEntrance).map(({ queue }) => queue))];
  const origins = [...queues.values()].flatMap((queue) => {
    const own = groups.filter((group) => group.queue === queue.name);
    return own.length === 0 ? [] : [{ queue, messages: total(own, 'messages'), bytes: total(own, 'bytes') }];
  });
  const messages = total(groups, 'messages');
  const unseen: readonly RunFinding[] = [
    ...(taken ? [{ level: 'warning', problem: taken } as const] : []),
    ...(await checkWithheld(cluster.api, vhost, source)),
  ];
  const width = Math.max(...[...groups, ...staying].map((row) => String(row.messages).length));
  const line = (count: number, text: string) => `  ${String(count).padStart(width)}  ${text}`;
  return {
    move: {
      messages,
      ...(filter && { searched: tally.searched }),
      staying,
      targets: groups.map(({ queue, reason, messages }) => ({ queue, ...(reason && { reason }), messages })),
      ...(messages > 0 && { meanBytes: Math.ceil(total(groups, 'bytes') / messages) || 1 }),
    },
    details: [
      ...(filter ? [searchText(wanted, tally)] : []),
      filter
        ? `${counted(messages, 'message')} can move${messages > 0 ? ':' : '.'}`
        : `In vhost "${wanted.vhost}", ${counted(messages, 'message')} can return from ${source.name}${messages > 0 ? ':' : '.'}`,
      ...groups.map((group) =>
        line(group.messages, `to ${group.queue}${group.reason && ` (${group.reason})`}${expiryText(group)}`),
      ),
      ...(staying.length > 0 ? [`These stay in ${source.name}:`] : []),
      ...staying.map((row) => line(row.messages, row.cause)),
      ...(staying.length > 0 && !filter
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
      ...toVerdicts(
        'delivery-limit',
        filter && deliveries.length === 0 ? spentFindings(options, source, rabbitmq, atLimit) : [],
        '',
      ),
      ...toVerdicts('memory', memory, ''),
      ...toVerdicts('left-behind', unseenFindings(wanted, messages, unseen), ''),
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
        to === undefined ? 'every origin has room' : `queue ${to} has room`,
      ),
    ],
  };
}

const total = (groups: readonly Group[], key: 'messages' | 'bytes'): number =>
  groups.reduce((sum, group) => sum + group[key], 0);

/** A search that has neither seen every message nor reached its limit may lack matches, so it blocks. */
export function unseenFindings({ filter, limit }: MoveOptions, found: number, unseen: readonly RunFinding[]) {
  if (!filter || found === limit) return unseen;
  const part = found > 0 ? ` To move only the matches that were found, use --limit ${found}.` : '';
  const advice = `More messages may match. Repeat the command when the queue has no consumers and all messages are ready.${part}`;
  return unseen.map(({ problem }) => blocker(problem, advice));
}

function searchText({ vhost, source, filter = [] }: MoveOptions, { searched, found, staying }: Tally): string {
  const matches = staying.reduce((sum, { messages }) => sum + messages, found);
  return `In vhost "${vhost}", searched ${counted(searched, 'message')} of ${source}, and found ${matches} with ${filter.join(' and ')}. The others stay.`;
}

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

function checkReadable(
  { name, type, definition, delaysReturns }: QueueFacts,
  { filter }: MoveOptions,
): readonly RunFinding[] {
  const [need, option] = filter ? ['search it', '--filter'] : ['read where its messages came from', '--to-origin'];
  const advice = `move its messages to a temporary queue with --to. Then use ${option} on that queue.`;
  if (type === 'quorum' && hasSingleConsumer(definition)) {
    const problem = `quorum queue ${name} delivers only to its single active consumer, so rabbitctl cannot ${need}`;
    return [blocker(problem, `Stop its consumers, and ${advice}`)];
  }
  // The run would not find the messages that its plan has counted.
  return filter && delaysReturns ? [blocker(delayText(name), `First ${advice}`)] : [];
}

/** Runs before any message is read: repeated plans would otherwise drop the messages that they only count. */
function checkDeliveryLimit(options: RunOptions, source: QueueFacts, version: string): readonly RunFinding[] {
  const { name, deliveryLimit: limit } = source;
  if (!isLowLimit(limit) || (!hasFeature(version, 'requeue_counts_as_delivery') && limit >= 3)) return [];
  const problem = `queue ${name} has a delivery limit of ${limit}. Each plan and each run can add a delivery to its messages, and the queue drops or dead-letters those that pass the limit`;
  const advice = raiseLimitAdvice(moveOptionsOf(options).vhost, source, version);
  return [riskOfLoss(options, problem, advice ?? 'Move its messages to a queue without a limit first, with --to.')];
}
