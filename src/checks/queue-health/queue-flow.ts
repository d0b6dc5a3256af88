// What a queue gets is delivered, held or dropped. This finds the queues where it does not add up, or only grows.

import { printJson } from '../../api/json.ts';
import { type ManagementApi, path } from '../../api/management-api.ts';
import { statisticsModeOf } from '../../api/overview.ts';
import type { Queue } from '../../api/queues.ts';
import { asRecord, expectList, expectObject, rateOf } from '../../api/shapes.ts';
import { NotFound } from '../../errors.ts';
import { exactPatterns } from '../../queues/quorum/policies.ts';
import { deadLetterRoute, limitOf } from '../../queues/rules/policy.ts';
import { lengthLimitsOf } from '../../queues/rules/room.ts';
import { highDeliveryLimit } from '../../run-options/conversion.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { flowCounters, growthOf, recently, recentQuery, samplesOf, totalOf } from '../facts/flows.ts';
import { queueWithoutStatistics, whyNoRates } from '../facts/missing-data.ts';
import { askEach } from '../facts/node-queries.ts';
import type { ScannedQueue } from '../facts/queue-scan.ts';
import type { AnsweringNode, Snapshot } from '../facts/snapshot.ts';
import {
  formatNumber,
  joinQueueNames,
  joinTexts,
  mergeOutcomes,
  notChecked,
  noteOrFinding,
  type Outcome,
  outcome,
  queueName,
  queueSubjects,
  type Thresholds,
} from '../finding.ts';
import { asFull, type FullQueue, fullColumns, fullOutcome, rejectsExcess } from './full-queues.ts';
import { heldColumns, heldIn, judgeHeld } from './held-messages.ts';
import { judgeOwnerless } from './ownerless-messages.ts';

const { taken } = flowCounters;

// All of `message_stats` would double the size of the list.
const growthColumns = [
  ...['consumers', 'arguments', 'effective_policy_definition'],
  ...['messages_details', 'message_stats.deliver_get_details', 'message_stats.ack_details'],
];
const dropColumns = [...taken, 'publish', 'publish_details', 'deliver_get', 'redeliver', 'redeliver_details'].map(
  (name) => `message_stats.${name}`,
);

/** Each of these takes a request or two. */
const mostMeasured = 10;

interface Suspect {
  readonly queue: Queue;
  /** The limits that can have removed messages: `message-ttl 500`. Without any, only a loss that goes on counts. */
  readonly causes: readonly string[];
  readonly deadLetterExchange: string | undefined;
}

/** How a queue without consumers is used, or undefined if it has some. A delay queue has no consumer by design. */
export function withoutConsumers(queue: Queue): 'delay' | 'polled' | 'unread' | undefined {
  if (queue.consumers !== 0) return undefined;
  if ((rateOf(queue.message_stats, 'deliver_get') ?? 0) > 0) return 'polled';
  const policy = asRecord(queue.effective_policy_definition);
  const { exchange } = deadLetterRoute(queue.arguments, policy);
  return exchange !== undefined && Number.isFinite(limitOf('message-ttl', queue.arguments, policy))
    ? 'delay'
    : 'unread';
}

/** Collects suspects during the scan of all queues, and then judges them. */
export function flowWatcher({ node, overview }: AnsweringNode, { limits, hasNotes }: Snapshot) {
  const version = overview.rabbitmq_version ?? '';
  const wants = ({ warning }: Thresholds['dropped']) => warning !== undefined && (hasNotes || Number.isFinite(warning));
  const wantsDrops = wants(limits.dropped);
  const suspects: Suspect[] = [];
  const unconsumed: Queue[] = [];
  const unknown: Queue[] = [];
  const held: Queue[] = [];
  const holding: Queue[] = [];
  const full: FullQueue[] = [];
  return {
    columns: [...growthColumns, ...heldColumns, ...fullColumns, ...(wantsDrops ? dropColumns : [])],
    visit({ queue, hasStatistics }: ScannedQueue): void {
      if (queue.type === 'stream') return;
      if (!hasStatistics) {
        unknown.push(queue);
        return;
      }
      if (heldIn(queue) > 0) held.push(queue);
      if (totalOf(queue, 'messages_unacknowledged') > 0) holding.push(queue);
      full.push(...asFull(queue, version));
      const { exchange } = deadLetterRoute(queue.arguments, asRecord(queue.effective_policy_definition));
      if (withoutConsumers(queue) === 'unread' && (rateOf(queue, 'messages') ?? 0) > 0) unconsumed.push(queue);
      if (!wantsDrops || exchange === '' || unaccounted(queue, totalOf) <= 0) return;
      if (hasUncountedConsumers(queue)) return;
      const causes = causesOfDrops(queue, version);
      const isLosing = presentRate(queue.message_stats, 'publish') > 0 && unaccounted(queue, totalOf) > lagOf(queue);
      if (causes.length > 0 || (isLosing && !rejectsExcess(queue, version)))
        suspects.push({ queue, causes, deadLetterExchange: exchange });
    },
    async judge(): Promise<Outcome> {
      const checks = ['dropped', 'unconsumed', 'unaccounted', 'full'] as const;
      if (statisticsModeOf(overview) !== 'rates') return notChecked(checks, whyNoRates(overview));
      const reason = `unknown for ${joinQueueNames(unknown)}, because ${queueWithoutStatistics}`;
      return mergeOutcomes([
        ...(await Promise.all([
          judgeSuspects(node.api, suspects, limits),
          judgeHeld(node.api, held),
          judgeOwnerless(node.api, holding),
        ])),
        fullOutcome(full),
        unconsumedOutcome(unconsumed, limits),
        notChecked(unknown.length === 0 ? [] : checks, reason),
      ]);
    },
  };
}

/** The server counts no drops for a queue. They are what was published, and is neither taken nor still there. */
const unaccounted = (queue: Queue, measure: (counters: unknown, name: string) => number): number =>
  taken.reduce(
    (rest, name) => rest - measure(queue.message_stats, name),
    measure(queue.message_stats, 'publish') - measure(queue, 'messages'),
  );

const presentRate = (counters: unknown, name: string): number => rateOf(counters, name) ?? 0;

/** A message that is delivered again and again leaves the queue only once. */
const leavingRate = (stats: unknown): number =>
  Math.max(presentRate(stats, 'ack'), presentRate(stats, 'deliver_get') - presentRate(stats, 'redeliver'));

const presentLoss = ({ message_stats: stats, messages_details: growth }: Queue): number =>
  presentRate(stats, 'publish') - leavingRate(stats) - Number(asRecord(growth).rate ?? 0);

/** The length of a queue is sampled up to 5 s later than its counters, so this many messages may only seem to be missing. */
const lagOf = ({ message_stats: stats }: Queue): number =>
  7.5 * Math.max(presentRate(stats, 'publish'), leavingRate(stats));

function causesOfDrops(queue: Queue, version: string): readonly string[] {
  const policy = asRecord(queue.effective_policy_definition);
  const { maxLength, maxBytes, overflow } = lengthLimitsOf(queue, policy, version);
  const given = limitOf('delivery-limit', queue.arguments, policy);
  const deliveries = !Number.isFinite(given) && hasFeature(version, 'default_delivery_limit') ? 20 : given;
  const isRedelivered = queue.type === 'quorum' && totalOf(queue.message_stats, 'redeliver') >= deliveries;
  const limits = {
    'max-length': overflow === 'reject-publish' ? -1 : maxLength,
    'max-length-bytes': overflow === 'reject-publish' ? -1 : maxBytes,
    'message-ttl': limitOf('message-ttl', queue.arguments, policy),
    'delivery-limit': isRedelivered ? deliveries : -1,
  };
  return Object.entries(limits)
    .filter(([, limit]) => limit >= 0 && Number.isFinite(limit))
    .map(([key, limit]) => `${key} ${limit}`);
}

/** The totals prove nothing: they include old purges, and a node that restarts forgets its part of them. */
async function judgeSuspects(api: ManagementApi, all: readonly Suspect[], limits: Thresholds): Promise<Outcome> {
  const rank = ({ queue, causes, deadLetterExchange }: Suspect) => [
    Number(causes.length > 0),
    Number(deadLetterExchange === undefined && presentLoss(queue) > 0),
    Number(deadLetterExchange === undefined),
    presentLoss(queue),
  ];
  const sorted = all
    .map((suspect) => ({ suspect, rank: rank(suspect) }))
    .toSorted((a, b) => b.rank.map((value, at) => value - (a.rank[at] ?? 0)).find(Boolean) ?? 0)
    .map(({ suspect }) => suspect);
  const { found, unchecked } = await askEach(sorted.slice(0, mostMeasured), async (suspect) => {
    const count = await recentDrops(api, suspect);
    return count > 0 ? [{ ...suspect, count }] : [];
  });
  const [failed] = unchecked.filter(({ error }) => !(error instanceof NotFound));
  const rest = sorted.slice(mostMeasured).flatMap(({ queue, causes }) => (causes.length > 0 ? [queue] : []));
  const gap = mergeOutcomes([
    failed === undefined ? outcome([]) : notChecked(['dropped'], failed.error.message),
    notChecked(
      rest.length === 0 ? [] : ['dropped'],
      `unknown for ${joinQueueNames(rest)}, because only ${mostMeasured} queues with limits are measured`,
    ),
  ]);
  const dropping = found.toSorted((a, b) => b.count - a.count);
  const [worst] = dropping;
  if (worst === undefined) return gap;
  const shown = joinTexts(dropping, ({ queue, count, causes, deadLetterExchange: exchange }) => {
    const dead = exchange === undefined ? '' : `; its dead letter exchange ${exchange} is missing or has no binding`;
    return `${queueName(queue.vhost, queue.name)} (about ${formatNumber(count)}; ${causes.join(' or ') || 'no limit of the queue explains it'}${dead})`;
  });
  const note = noteOrFinding(limits, {
    check: 'dropped',
    value: worst.count,
    objects: queueSubjects(dropping.map(({ queue }) => queue)),
    problem: `queues without a dead letter queue have dropped messages ${recently}: ${shown}`,
    advice: lines(
      worst.causes.length > 0
        ? limitAdvice(worst)
        : 'Check whether consumers reject messages without requeueing them, or publishers set the property expiration. The number also includes messages that consumers of AMQP 1.0 or MQTT have received.',
      keepAdvice(worst.queue, worst.deadLetterExchange),
    ),
  });
  return mergeOutcomes([note, gap]);
}

function limitAdvice({ queue, causes }: Suspect): string {
  const general = 'The number also includes purged and rejected messages. Add consumers, or raise the limit.';
  if (!causes.some((cause) => cause.startsWith('delivery-limit'))) return general;
  const own = queue.arguments?.['x-delivery-limit'] !== undefined || queue.operator_policy;
  return lines(
    causes.length > 1 && general,
    "A quorum queue drops a message that consumers return more often than its delivery-limit, which is 20 by default from RabbitMQ 4.0 on. Look for the error in the consumer's log.",
    own
      ? `See what sets the limit: ${commandToType('describe-queue', [queue.name ?? ''], { vhost: queue.vhost })}`
      : `If messages need more attempts, raise the limit: ${policyCommand(queue, 'delivery-limit', 'delivery-limit', highDeliveryLimit)}`,
  );
}

async function recentDrops(api: ManagementApi, { queue, causes, deadLetterExchange }: Suspect): Promise<number> {
  const { vhost = '/', name = '' } = queue;
  if (deadLetterExchange !== undefined && (await hasBinding(api, vhost, deadLetterExchange))) return 0;
  const query = { ...recentQuery, columns: 'vhost,messages_details,message_stats' };
  const recent: Queue = expectObject(api, await api.request('GET', path`queues/${vhost}/${name}`, { query }));
  const count = Math.min(unaccounted(recent, growthOf), unaccounted(queue, totalOf));
  return count > lagOf(queue) && (causes.length > 0 || keepsLosing(recent)) ? count : 0;
}

/** Whether messages keep leaving a queue without being taken. It needs the samples of at least 45 s, in steps of 5 s. */
export const keepsDropping = (recent: Queue): boolean =>
  !hasUncountedConsumers(recent) && unaccounted(recent, growthOf) > lagOf(recent) && keepsLosing(recent);

/** The server does not count what consumers of AMQP 1.0 or MQTT take. */
const hasUncountedConsumers = ({ consumers, message_stats: stats }: Queue): boolean =>
  consumers !== 0 && totalOf(stats, 'deliver_get') === 0;

/** A purge or a restart leaves one step in the counters. A real loss shows in each third of the last 45 s. */
const keepsLosing = (recent: Queue): boolean =>
  [0, 3, 6].every(
    (from) =>
      unaccounted(recent, (counters, name) => {
        const samples = samplesOf(counters, name);
        return (samples[from]?.sample ?? 0) - (samples[from + 3]?.sample ?? 0);
      }) > 0,
  );

async function hasBinding(api: ManagementApi, vhost: string, exchange: string): Promise<boolean> {
  try {
    const query = { columns: 'vhost' };
    const answer = await api.request('GET', path`exchanges/${vhost}/${exchange}/bindings/source`, { query });
    return expectList(api, answer).length > 0;
  } catch (error) {
    if (error instanceof NotFound) return false;
    throw error;
  }
}

/** Says how to keep what a queue drops. `exchange` is its dead letter exchange, if that leads to no queue. */
export function keepAdvice(queue: Queue, exchange?: string): string {
  const { vhost } = queue;
  if (exchange !== undefined)
    return lines(
      `To keep such messages, declare the exchange if it is missing: ${commandToType('declare_exchange', [exchange], { vhost, type: 'fanout' })}`,
      `Then bind a queue: ${commandToType('declare_binding', [], { vhost, source: exchange, destination: 'QUEUE' })}`,
    );
  return `To keep such messages, name an exchange that has a queue: ${policyCommand(queue, 'dead-letters', 'dead-letter-exchange', 'EXCHANGE')}`;
}

function policyCommand({ vhost, name = '', policy }: Queue, suffix: string, key: string, value: string | number) {
  const definition = printJson({ [key]: value });
  // A second policy would replace the present one.
  return policy
    ? commandToType('update_policy', [policy], { vhost, set: `${key}=${value}` })
    : commandToType('set_policy', [`${name}-${suffix}`, exactPatterns([name])[0]?.pattern ?? '', definition], {
        vhost,
        'apply-to': 'queues',
      });
}

function unconsumedOutcome(queues: readonly Queue[], limits: Thresholds): Outcome {
  const sorted = queues.toSorted((a, b) => (b.messages ?? 0) - (a.messages ?? 0));
  const [longest] = sorted;
  if (longest === undefined) return outcome([]);
  const shown = joinTexts(
    sorted,
    (queue) =>
      `${queueName(queue.vhost, queue.name)} (${formatNumber(queue.messages ?? 0)}, and ${formatNumber(presentRate(queue, 'messages'))} more a second)`,
  );
  const publishers = commandToType('list_connections', [], { 'group-clients': true, sort: '-publish_rate' });
  return noteOrFinding(limits, {
    check: 'unconsumed',
    value: longest.messages ?? 0,
    objects: queueSubjects(sorted),
    problem: `queues grow and have no consumer: ${shown}`,
    advice: lines(
      `Start their consumers. If these run, see whether the broker refuses them: ${commandToType('doctor')}`,
      `See who publishes: ${publishers}`,
    ),
  });
}
