import { type Channel, type Connection, channelItems } from '../../api/connections.ts';
import { type ManagementApi, path } from '../../api/management-api.ts';
import { statisticsModeOf } from '../../api/overview.ts';
import { asRecord, expectObject, rateOf, streamItems } from '../../api/shapes.ts';
import type { Exchange } from '../../api/topology.ts';
import { asUnknown } from '../../errors.ts';
import { delayingType } from '../../queues/rules/routes.ts';
import { clientText, groupClients } from '../../status/clients.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { growthOf, recently, recentQuery, totalOf } from '../facts/flows.ts';
import { whyNoRates } from '../facts/missing-data.ts';
import { askEach, isUnanswered, unanswered } from '../facts/node-queries.ts';
import { type AnsweringNode, answering, type Snapshot } from '../facts/snapshot.ts';
import {
  formatNumber,
  joinNames,
  levelOf,
  mergeOutcomes,
  notChecked,
  noteOrFinding,
  type Outcome,
  outcome,
  queueName,
} from '../finding.ts';

const counters = ['drop_unroutable', 'return_unroutable'];

/** Reads a counter as its present rate, or as its total if nothing is unroutable right now. */
type Measure = (stats: unknown, counter: string) => number;

/** Finds messages that reach no queue. It asks for exchanges and clients only if the overview has counted some. */
export async function checkUnroutable(snapshot: Snapshot): Promise<Outcome> {
  const [first] = answering(snapshot.nodes);
  if (first === undefined) return outcome([]);
  if (statisticsModeOf(first.overview) !== 'rates') return notChecked(['unroutable'], whyNoRates(first.overview));
  const isWanted = Number.isFinite(snapshot.limits.unroutable.warning);
  const { found, unchecked } = await askEach(
    [first],
    async () => [await findUnroutable(first, snapshot)],
    ({ name }, error) =>
      isUnanswered(error) && isWanted ? outcome([unanswered('unroutable', name, error)]) : undefined,
  );
  return mergeOutcomes([...found, ...unchecked.map(({ error }) => notChecked(['unroutable'], error.message))]);
}

async function findUnroutable({ node, overview }: AnsweringNode, { limits, hasNotes }: Snapshot): Promise<Outcome> {
  const { api } = node;
  const stats = overview.message_stats;
  const [dropRate = 0, returnRate = 0] = counters.map((counter) => rateOf(stats, counter));
  const rate = dropRate + returnRate;
  if (totalOf(stats, ...counters) === 0 || (!hasNotes && levelOf('unroutable', rate, limits) === 'ok'))
    return outcome([]);
  const [dropped = 0, returned = 0] = rate > 0 ? [dropRate, returnRate] : await recentCounts(api);
  if (dropped + returned <= 0) return outcome([]);
  const measure: Measure = rate > 0 ? (all, counter) => rateOf(all, counter) ?? 0 : totalOf;
  const mayDelay = overview.exchange_types?.some(({ name }) => name === delayingType) === true;
  const gaps = rate > 0 ? busyExchanges(api, measure) : busyExchanges(api, growthOf, recentQuery);
  const [all = [], counting = []] = await Promise.all([
    // With that plugin, the gaps decide, so they must be known.
    mayDelay ? gaps : gaps.catch(asUnknown),
    publishersOf(api, measure).catch(asUnknown),
  ]);
  const leaking = all.filter(({ type, gap }) => gap > 0 && type !== delayingType);
  // The broker counts each delayed message as unroutable, also for its publisher.
  const hasDelayed = all.some(({ type }) => type === delayingType);
  const amount = Math.min(dropped + returned, hasDelayed ? sumOfGaps(leaking) : Number.POSITIVE_INFINITY);
  if (amount <= 0) return outcome([]);
  const publishers = hasDelayed ? [] : counting;
  // A direct reply leaves the default exchange without reaching a queue, so that one is named only if its gap fits the rest.
  const named = leaking.filter(({ name }) => name !== '');
  const explained = sumOfGaps(named);
  const fitsDefault = sumOfGaps(leaking) <= amount * 1.25;
  const exchanges = explained < amount * 0.8 && fitsDefault ? leaking : named;
  const mayBeReplies =
    hasFeature(overview.rabbitmq_version ?? '', 'direct_replies_count_as_unroutable') &&
    explained < amount * 0.8 &&
    leaking.some(({ name }) => name === '');
  const fate = returned === 0 ? 'dropped' : dropped === 0 ? 'returned' : 'dropped or returned';
  const [flowing, past] =
    formatNumber(amount) === '1'
      ? ['message a second reaches no queue and is', 'message was']
      : ['messages a second reach no queue and are', 'messages were'];
  const what = rate > 0 ? `${flowing} ${fate}` : `${past} ${fate} ${recently}`;
  const where = exchanges.map(({ vhost, name }) => queueName(vhost, name || '(default)'));
  const [worst] = exchanges;
  return noteOrFinding(limits, {
    check: 'unroutable',
    value: Math.min(rate, mayBeReplies ? explained : amount),
    objects: [
      ...exchanges.map(({ vhost, name }) => ({ kind: 'exchange', vhost, name }) as const),
      ...publishers.map((name) => ({ kind: 'client', name }) as const),
    ],
    problem: [
      `${formatNumber(amount)} ${what}`,
      `exchange: ${joinNames(where) || 'unknown, because the counters of the exchanges do not tell'}`,
      `publisher: ${joinNames(publishers) || (hasDelayed ? 'unknown, because delayed messages are counted as unroutable too' : 'unknown, or no longer connected')}`,
    ].join('; '),
    advice: lines(
      mayBeReplies &&
        'This version also counts replies through direct reply-to on the default exchange, although they arrive.',
      adviceFor(worst),
    ),
  });
}

function adviceFor(exchange: { readonly vhost: string; readonly name: string } | undefined) {
  if (exchange === undefined)
    return `Compare the routing keys of the publisher with the bindings: ${commandToType('list_bindings', [], { 'all-vhosts': true })}`;
  const { vhost, name } = exchange;
  if (name === '')
    return `The routing key must be the name of a queue: ${commandToType('list_queues', ['name'], { vhost })}`;
  const columns = ['source_name', 'routing_key', 'destination_name'];
  return lines(
    `Compare the routing keys of the publisher with the bindings: ${commandToType('list_bindings', columns, { vhost, filter: `source_name=${name}` })}`,
    `Add a missing one: ${commandToType('declare_binding', [], { vhost, source: name, destination: 'QUEUE', 'routing-key': 'KEY' })}`,
  );
}

async function recentCounts(api: ManagementApi): Promise<readonly number[]> {
  const query = { ...recentQuery, columns: counters.map((counter) => `message_stats.${counter}_details`).join() };
  const { message_stats: stats } = asRecord(await api.request('GET', path`overview`, { query }));
  return counters.map((counter) => growthOf(stats, counter));
}

/** The server has no such count for an exchange, so this compares what enters it with what leaves. */
async function busyExchanges(api: ManagementApi, measure: Measure, window: object = {}) {
  const found: { vhost: string; name: string; type: string | undefined; gap: number }[] = [];
  const query = { ...window, columns: 'vhost,name,type,message_stats' };
  for await (const batch of streamItems<Exchange>(api, path`exchanges`, query))
    for (const { vhost = '/', name = '', type, message_stats: stats } of batch) {
      const entered = measure(stats, 'publish_in');
      if (entered > 0) found.push({ vhost, name, type, gap: entered - measure(stats, 'publish_out') });
    }
  return found.toSorted((a, b) => b.gap - a.gap);
}

const sumOfGaps = (exchanges: readonly { readonly gap: number }[]): number =>
  exchanges.reduce((sum, { gap }) => sum + gap, 0);

/** Names the clients of the five channels that count most. A list of all connections would cost more. */
async function publishersOf(api: ManagementApi, measure: Measure): Promise<readonly string[]> {
  const lost = ({ message_stats: stats }: Channel) => counters.reduce((sum, name) => sum + measure(stats, name), 0);
  const columns = counters.flatMap((name) => [`message_stats.${name}`, `message_stats.${name}_details`]);
  let worst: readonly Channel[] = [];
  for await (const batch of channelItems(api, ['user', 'connection_details.name', ...columns]))
    worst = [...worst, ...batch.filter((one) => lost(one) > 0)].toSorted((a, b) => lost(b) - lost(a)).slice(0, 5);
  const connections = await Promise.all(
    worst.map(async ({ user = '', connection_details: { name = '' } = {} }): Promise<Connection> => {
      const query = { columns: 'client_properties.connection_name' };
      const answer = await api.request('GET', path`connections/${name}`, { query }).catch(asUnknown);
      return { ...expectObject<Connection>(api, answer ?? {}), user, name };
    }),
  );
  return groupClients(connections).map(clientText);
}
