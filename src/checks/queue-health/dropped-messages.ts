import type { ManagementApi } from '../../api/management-api.ts';
import type { Queue } from '../../api/queues.ts';
import { asRecord, rateOf } from '../../api/shapes.ts';
import { CheckFailed } from '../../errors.ts';
import { type DeadLetters, followDeadLetters } from '../../queues/rules/dead-letters.ts';
import { deadLetterRoute, limitOf } from '../../queues/rules/policy.ts';
import { lengthLimitsOf } from '../../queues/rules/room.ts';
import { highDeliveryLimit } from '../../run-options/conversion.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { flowCounters, growthOf, recently, samplesOf, totalOf } from '../facts/flows.ts';
import {
  formatNumber,
  joinTexts,
  mergeOutcomes,
  noteOrFinding,
  type Outcome,
  queueName,
  queueSubjects,
  type Thresholds,
} from '../finding.ts';
import { keepAdvice, policyCommand, routeAdvice, routeFault } from './dead-letter-advice.ts';
import { rejectsExcess } from './full-queues.ts';
import { examineSuspects, readRecent } from './suspects.ts';

const { taken } = flowCounters;

export const dropColumns = [...taken, 'publish', 'publish_details', 'redeliver'].map((name) => `message_stats.${name}`);

const seconds = 300;

/** Whether the totals of a queue have a remainder that a limit explains, or that may be growing now. */
export function mayDrop(queue: Queue, version: string): boolean {
  if (unaccounted(queue, totalOf) <= 0 || hasUncountedConsumers(queue)) return false;
  if (causesOfDrops(queue, version).length > 0) return true;
  return lagOf(queue) > 0 && unaccounted(queue, totalOf) > lagOf(queue) && !rejectsExcess(queue, version);
}

const routeOf = (queue: Queue) => deadLetterRoute(queue.arguments, asRecord(queue.effective_policy_definition));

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

interface Scan {
  readonly version: string;
  readonly limits: Thresholds;
  /** The queues that the scan has seen, by virtual host. */
  readonly names: ReadonlyMap<string | undefined, ReadonlySet<string | undefined>>;
}

interface Loss {
  readonly queue: Queue;
  readonly count: number;
  /** The limits that can have removed messages: `message-ttl 500`. Without any, only a loss that goes on counts. */
  readonly causes: readonly string[];
  readonly route: DeadLetters;
}

/** The totals prove nothing: they include old purges, and a node that restarts forgets its part of them. */
export async function judgeDropped(api: ManagementApi, all: readonly Queue[], scan: Scan): Promise<Outcome> {
  const { version, limits, names } = scan;
  const hasLimit = (queue: Queue) => causesOfDrops(queue, version).length > 0;
  const sorted = all
    .flatMap((queue) => {
      const { exchange, routingKey } = routeOf(queue);
      // The default exchange takes these dead letters to a listed queue.
      const isListed = routingKey !== queue.name && names.get(queue.vhost)?.has(routingKey);
      if (exchange === '' && isListed) return [];
      const [isUnkept, loss] = [exchange === undefined, presentLoss(queue)];
      return { queue, rank: [hasLimit(queue), isUnkept && loss > 0, isUnkept, loss].map(Number) };
    })
    .toSorted((a, b) => b.rank.map((value, at) => value - (a.rank[at] ?? 0)).find(Boolean) ?? 0)
    .map(({ queue }) => queue)
    .filter((queue, at) => at < limit.most || hasLimit(queue));
  const { found, gap } = await examineSuspects(sorted, limit, (queue) => measureLoss(api, queue, version));
  const dropping = found.toSorted((a, b) => b.count - a.count);
  const [worst] = dropping;
  if (worst === undefined) return gap;
  const shown = joinTexts(dropping, ({ queue, count, causes, route }) => {
    const dead = route.exchange === null ? '' : `; ${routeFault(route)}`;
    return `${queueName(queue.vhost, queue.name)} (about ${formatNumber(count)}; ${causes.join(' or ') || 'no limit of the queue explains it'}${dead})`;
  });
  const note = noteOrFinding(limits, {
    check: 'dropped',
    value: worst.count,
    objects: queueSubjects(dropping.map(({ queue }) => queue)),
    problem: `queues have dropped messages ${recently}, and no dead letter queue got them: ${shown}`,
    advice: lines(
      worst.causes.length > 0
        ? limitAdvice(worst)
        : 'Check whether consumers reject messages without requeueing them, or publishers set the property expiration. The number also includes messages that consumers of AMQP 1.0 or MQTT have received.',
      worst.route.exchange === null ? keepAdvice(worst.queue) : routeAdvice(worst.queue, worst.route),
    ),
  });
  return mergeOutcomes([note, gap]);
}

const limit = { most: 10, which: '10 queues with limits', checksOf: () => ['dropped' as const] };

function limitAdvice({ queue, causes }: Loss): string {
  const general = 'The number also includes purged and rejected messages. Add consumers, or raise the limit.';
  if (!causes.some(isDeliveryLimit)) return general;
  const own = queue.arguments?.['x-delivery-limit'] !== undefined || queue.operator_policy;
  return lines(
    causes.length > 1 && general,
    "A quorum queue drops a message that consumers return more often than its delivery-limit, which is 20 by default from RabbitMQ 4.0 on. Look for the error in the consumer's log.",
    own
      ? `See what sets the limit: ${commandToType('describe-queue', [queue.name ?? ''], { vhost: queue.vhost })}`
      : `If messages need more attempts, raise the limit: ${policyCommand(queue, 'delivery-limit', 'delivery-limit', highDeliveryLimit)}`,
  );
}

async function measureLoss(api: ManagementApi, queue: Queue, version: string): Promise<readonly Loss[]> {
  const route = await followDeadLetters(api, queue);
  // Behind a binding, the key of each message names its own target for the default exchange.
  if (route.outcome === 'queue' || (route.outcome === 'depends' && route.exchange === '')) return [];
  const recent = await readRecent(api, queue, seconds);
  const causes = causesOfDrops(queue, version);
  const gone = Math.min(unaccounted(recent, growthOf), unaccounted(queue, totalOf));
  if (gone <= lagOf(queue) || (causes.length === 0 && !keepsLosing(recent))) return [];
  const targets = route.outcome === 'depends' ? route.queues : [];
  if (targets.length > limit.most) throw new CheckFailed('its dead letters can reach too many queues to count them');
  const samples = await Promise.all(targets.map((name) => readRecent(api, { ...queue, name }, seconds)));
  const count = samples.reduce((rest, target) => rest - mostArrivals(target, version), gone);
  // If only the key for the default exchange lacks a route, all bindings of the queue have one.
  if (!Number.isFinite(count) && String(route.unrouted) !== queue.name)
    throw new CheckFailed('its dead letters may lack a route, and their targets do not show how many arrive');
  return count > lagOf(queue) ? [{ queue, count, causes, route }] : [];
}

const isDeliveryLimit = (cause: string): boolean => cause.startsWith('delivery-limit');

/** A dead letter does not count as published, so it shows as a surplus of its target, unless that can pass it on unseen. */
function mostArrivals(target: Queue, version: string): number {
  const lengths = samplesOf(target, 'messages');
  const isBrief = limitOf('message-ttl', target.arguments, asRecord(target.effective_policy_definition)) < 30_000;
  const mayRemove = causesOfDrops(target, version).length > 0 && lengths.some(({ sample }) => sample > 0);
  const passesOn = isBrief || mayRemove || routeOf(target).exchange !== undefined;
  if (passesOn || hasUncountedConsumers(target) || lengths.length < 2) return Number.POSITIVE_INFINITY;
  // Step by step, because a purge would hide earlier arrivals.
  return lengths.slice(1).reduce((sum, _, at) => {
    const growth = growthIn(at, at + 1);
    const grown = (name: string) => growth(target.message_stats, name);
    // Its consumers may reject what they get.
    const delivered = grown('deliver_get') - grown('redeliver') + growth(target, 'messages') - grown('publish');
    return sum + Math.max(0, -unaccounted(target, growth), delivered);
  }, 0);
}

/** Measures between two samples, which are counted from the newest. */
const growthIn = (newer: number, older: number) => (counters: unknown, name: string) => {
  const samples = samplesOf(counters, name);
  return (samples[newer]?.sample ?? 0) - (samples[older]?.sample ?? 0);
};

/** Whether messages keep leaving a queue without being taken. It needs the samples of at least 45 s, in steps of 5 s. */
export const keepsDropping = (recent: Queue): boolean =>
  !hasUncountedConsumers(recent) && unaccounted(recent, growthOf) > lagOf(recent) && keepsLosing(recent);

/** The server does not count what consumers of AMQP 1.0 or MQTT take. */
const hasUncountedConsumers = ({ consumers, message_stats: stats }: Queue): boolean =>
  consumers !== 0 && totalOf(stats, 'deliver_get') === 0;

/** A purge or a restart leaves one step in the counters. A real loss shows in each third of the last 45 s. */
const keepsLosing = (recent: Queue): boolean =>
  [0, 3, 6].every((from) => unaccounted(recent, growthIn(from, from + 3)) > 0);
