import { type ManagementApi, type Path, path } from '../api/management-api.ts';
import { getFullOverview, getOverview, type Overview, statisticsModeOf } from '../api/overview.ts';
import { getQueueCounts, type Queue, withCurrentPlacement } from '../api/queues.ts';
import { expectList, expectObject, messageRate, rateOf } from '../api/shapes.ts';
import type { Binding } from '../api/topology.ts';
import { withChannelErrors } from '../checks/applications/client-errors.ts';
import { queueWithoutStatistics, statisticsOff, whyNoRates } from '../checks/facts/missing-data.ts';
import { isOutOfService, type ScannedQueue } from '../checks/facts/queue-scan.ts';
import { type AnsweringNode, withApi } from '../checks/facts/snapshot.ts';
import { checkQueue } from '../checks/queue-health/queues.ts';
import { stuckChecks } from '../checks/queue-health/stuck-texts.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { requireVisibility } from '../cluster/visibility.ts';
import type { Settings } from '../config/settings.ts';
import { asUnknown, CheckFailed, NotFound, type ReportGap } from '../errors.ts';
import { configuredOptions } from '../health/run-health.ts';
import { skippedChecks } from '../health/take-health.ts';
import { typeOfQueue } from '../queues/quorum/convert.ts';
import { followDeadLetters } from '../queues/rules/dead-letters.ts';
import { getDefinition } from '../queues/rules/delivery-limit.ts';
import { readVhostPolicies } from '../queues/rules/policy.ts';
import { countColumns, statesOf } from '../queues/withheld-messages.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { fetchMembers, numberOf } from '../watch/requests.ts';
import { describeConsumers } from './consumers.ts';
import { Gaps } from './gaps.ts';
import { explainSettings, type Setting } from './queue-settings.ts';
import { findSlowConsumers } from './slow-consumers.ts';

/** The JSON of `describe-queue`. Null means unknown, and `unknown` has the reasons. */
export type QueueDescription = NonNullable<Awaited<ReturnType<typeof describeQueue>>>;

interface DescribeContext {
  readonly cluster: Cluster;
  readonly settings: Settings;
  readonly reportGap: ReportGap;
  readonly mayReachNode: boolean;
  /** Asks the queue itself. Undefined if no node can be asked. */
  countConsumers(queue: Queue): Promise<number | undefined>;
}

/** Reads all about one queue. Undefined if it does not exist. Throws the API errors of its lookup. */
export async function describeQueue(context: DescribeContext, vhost: string, name: string) {
  const { cluster } = context;
  const record = await getDefinition(cluster.api, vhost, name).catch(async (error: unknown) => {
    if (!(error instanceof NotFound)) throw error;
    await requireVisibility(cluster.api, vhost);
  });
  if (record === undefined) return undefined;
  const { api } = cluster;
  const gaps = new Gaps(context.reportGap);
  const bindingsPath = path`queues/${vhost}/${name}/bindings`;
  const [{ rabbitmq: version }, statistics, policies, bindings, members] = await Promise.all([
    cluster.version(),
    readStatistics(api, path`queues/${vhost}/${name}`, gaps),
    gaps.read('settings, dead letters', () => readVhostPolicies(api, vhost)),
    gaps.read('bindings', async () => expectList<Binding>(api, await api.request('GET', bindingsPath))),
    gaps.read('health', () => fetchMembers(api, undefined)),
  ]);
  // The record of a classic queue still says "running" after its node has crashed.
  const isLost = typeOfQueue(record) === 'classic' && members?.some((one) => one.name === record.node && !one.running);
  const sampled = await readFigures(
    cluster,
    { ...record, vhost, name, ...(isLost && { state: 'down' }) },
    statistics,
    gaps,
  );
  const { overview } = statistics;
  const { hasStatistics } = sampled;
  const detailed = [sampled.queue.consumer_details ?? []].flat().length;
  // The statistics lack a consumer that has just subscribed.
  const current = hasStatistics && detailed === 0 ? await context.countConsumers(sampled.queue) : undefined;
  const queue: Queue = { ...sampled.queue, ...(current !== undefined && { consumers: current }) };
  const scanned = { queue, hasStatistics };
  const explained = policies && explainSettings(queue, policies, version, gaps);
  const [deadLetters, consumers, health] = await Promise.all([
    explained && gaps.read('dead letters', () => describeDeadLetters(api, queue, explained.settings)),
    hasStatistics ? describeConsumers(api, queue, gaps) : undefined,
    members && gaps.read('health', () => askHealth(context, overview, members, scanned)),
  ]);
  const count = (key: string) => (isOutOfService(queue) ? null : numberOf(queue[key]));
  const withheld = countColumns.some((key) => count(key) === null) ? undefined : statesOf(queue, sampled.statistics);
  return {
    vhost,
    name,
    type: queue.type ?? '',
    state: queue.state ?? null,
    durable: queue.durable === true,
    auto_delete: queue.auto_delete === true,
    exclusive: queue.exclusive === true,
    leader: (queue.leader ?? queue.node) || null,
    replicas: replicasOf(queue),
    messages: count('messages'),
    messages_ready: count('messages_ready'),
    messages_unacknowledged: count('messages_unacknowledged'),
    messages_delayed: withheld?.delayed ?? null,
    messages_dlx: withheld?.deadLetters ?? null,
    messages_in_unknown_state: withheld?.unknown ?? null,
    message_bytes: count('message_bytes'),
    ...ratesOf(scanned, overview ?? {}, consumers ?? [], gaps),
    settings: explained?.settings ?? null,
    policies: explained?.policies ?? null,
    bindings:
      bindings
        ?.filter(({ source }) => source !== '')
        .map(({ source = '', routing_key = '', arguments: args = {} }) => ({ source, routing_key, arguments: args })) ??
      null,
    dead_letters: deadLetters ?? null,
    consumer_count: consumers?.length ?? (hasStatistics ? count('consumers') : null),
    consumers: consumers ?? null,
    health: health ?? null,
    unknown: gaps.all,
  };
}

/** The settings are more current than the policy in the statistics. */
async function describeDeadLetters(api: ManagementApi, queue: Queue, settings: readonly Setting[]) {
  const [exchange, routingKey] = ['dead-letter-exchange', 'dead-letter-routing-key'].map(
    (key) => settings.find((one) => one.key === key)?.value as string | undefined,
  );
  const { unrouted: _, ...route } = await followDeadLetters(api, queue, { exchange, routingKey });
  return route;
}

interface Statistics {
  readonly overview?: Overview | undefined;
  /** Absent if the statistics are off. */
  readonly sampled?: Queue | undefined;
}

/** Only the full overview says whether the statistics are off. It adds up the whole cluster, so it is read only if the object lacks `marker`. */
export async function readStatistics(
  api: ManagementApi,
  place: Path,
  gaps: Gaps,
  marker = 'consumer_details',
): Promise<Statistics> {
  const brief = await gaps.read('statistics', () => getOverview(api));
  if (brief === undefined) return {};
  const sampled = await gaps.read('statistics', async () => expectObject<Queue>(api, await api.request('GET', place)));
  if (sampled?.[marker] !== undefined) return { overview: { ...brief, disable_stats: false }, sampled };
  const overview = await gaps.read('statistics', () => getFullOverview(api));
  return overview === undefined || overview.disable_stats ? { overview } : { overview, sampled };
}

/** Adds the statistics to the record of a queue. Without them, it adds the counts that the leader's node gives. */
async function readFigures(
  cluster: Cluster,
  record: Queue,
  { overview, sampled }: Statistics,
  gaps: Gaps,
): Promise<ScannedQueue & { readonly statistics?: Queue }> {
  const { api } = cluster;
  const place = path`queues/${record.vhost ?? ''}/${record.name ?? ''}`;
  const areOff = overview?.disable_stats === true;
  const merged = { ...(sampled ? withCurrentPlacement(sampled, record) : record), type: typeOfQueue(record) };
  // Statistics outlive the node that reported them, and the record knows which nodes run.
  const online = merged.online?.filter((node) => record.online?.includes(node) ?? true);
  const queue: Queue = { ...merged, ...(online && { online }), ...(isOutOfService(record) && { state: record.state }) };
  const countAt = async (at: ManagementApi): Promise<Queue> => {
    const query = { disable_stats: true, enable_queue_totals: true };
    const counted = expectObject<Queue>(at, await at.request('GET', place, { query }));
    return Object.fromEntries(
      [...countColumns, 'state'].flatMap((key) => (counted[key] === undefined ? [] : [[key, counted[key]]])),
    );
  };
  if (sampled?.messages !== undefined && !isOutOfService(queue)) {
    // For minutes after an election, the statistics add what the former leader last counted.
    const known = queue.type === 'quorum' ? [await cluster.answering(), ...cluster.nodes] : [];
    const leader = known.find(({ name }) => name === queue.leader);
    let counted = leader && (await countAt(leader.api).catch(asUnknown));
    // A follower behind a load balancer answers 0. The list asks the leader through any node, but wakes every queue.
    if (queue.type === 'quorum' && sampled.messages > 0 && !counted?.messages)
      counted = await gaps.read('counts', () => getQueueCounts(api, record.vhost ?? '', record.name ?? ''));
    // A leader answers 0 in its first seconds.
    const current = counted?.messages ? counted : {};
    return { queue: { ...queue, ...current, state: queue.state } as Queue, hasStatistics: true, statistics: queue };
  }
  if (areOff || sampled) gaps.add('rates, consumers', areOff ? statisticsOff : queueWithoutStatistics);
  const totals = await gaps.read('counts', async () => {
    if (isOutOfService(queue)) throw new CheckFailed(queueWithoutStatistics);
    if (queue.type === 'stream')
      throw new CheckFailed('only the management statistics have the message count of a stream');
    // Only a classic queue is asked itself. Other counts are 0 until the first sample.
    const isLive =
      queue.type === 'classic' && hasFeature((await cluster.version()).rabbitmq, 'current_counts_of_one_queue');
    if (!areOff && !isLive) throw new CheckFailed(sampled ? queueWithoutStatistics : 'they need the statistics');
    // Any other node answers 0 for a quorum queue.
    const [leader] = queue.type === 'quorum' ? await cluster.named([queue.leader ?? queue.node ?? '']) : [];
    const counted = await countAt(leader?.api ?? api);
    if (counted.messages === undefined) gaps.add('counts', 'the queue reports none');
    return { messages: undefined, messages_ready: undefined, messages_unacknowledged: undefined, ...counted } as Queue;
  });
  return { queue: { ...queue, ...totals }, hasStatistics: false };
}

function ratesOf(
  { queue, hasStatistics }: ScannedQueue,
  overview: Overview,
  consumers: readonly { readonly shares_channel: boolean | null }[],
  gaps: Gaps,
) {
  const hasRates = hasStatistics && statisticsModeOf(overview) === 'rates';
  if (hasStatistics && !hasRates) gaps.add('rates', whyNoRates(overview));
  const rate = (counter: string, mayBeUncounted: boolean) => {
    const measured = hasRates ? (messageRate(queue, [counter], 'messages') ?? null) : null;
    return measured === 0 && mayBeUncounted ? null : measured;
  };
  // Only channels count messages. Dead letters and the clients of other protocols have none.
  const hasOtherReaders = rate('deliver_get', false) === 0 && consumers.some((one) => one.shares_channel === null);
  // Messages arrive if the queue shrinks clearly more slowly than consumers empty it. Reading does not empty a stream.
  const removals = queue.type === 'stream' ? [] : ['ack', 'deliver_no_ack', 'get_no_ack'];
  const leaving = messageRate(queue, removals, 'messages') ?? 0;
  const rates = {
    publish_rate: rate('publish', (rateOf(queue, 'messages') ?? 0) + leaving > leaving / 10),
    deliver_rate: rate('deliver_get', hasOtherReaders),
    ack_rate: rate('ack', hasOtherReaders),
    redeliver_rate: rate('redeliver', hasOtherReaders),
  };
  if (hasRates && Object.values(rates).includes(null))
    gaps.add('rates', 'the server counts only what clients of AMQP 0-9-1 and STOMP publish and consume');
  return rates;
}

/** The members of a quorum queue or stream, or the mirrors of a classic queue. */
function replicasOf({ type, members, online, slave_nodes: mirrors, synchronised_slave_nodes: synchronised }: Queue) {
  const stateIn = (good: unknown, node: string, [yes, no]: readonly [string, string]) => ({
    node,
    state: Array.isArray(good) ? (good.includes(node) ? yes : no) : null,
  });
  if (type === 'quorum' || type === 'stream')
    return members?.toSorted().map((node) => stateIn(online, node, ['online', 'offline'])) ?? null;
  const nodes: readonly string[] = Array.isArray(mirrors) ? mirrors : [];
  return nodes.toSorted().map((node) => stateIn(synchronised, node, ['synchronised', 'unsynchronised']));
}

/** Runs the checks that `health` has for each queue, with the thresholds of the config file. */
async function askHealth(
  { cluster, settings, mayReachNode }: DescribeContext,
  overview: Overview | undefined,
  view: AnsweringNode['view'],
  scanned: ScannedQueue,
) {
  if (overview === undefined) throw new CheckFailed('its checks need the statistics');
  const node = withApi(await cluster.answering(), cluster.api);
  const member: AnsweringNode = { name: node.name, node, overview, view, answersWhoami: true };
  const options = configuredOptions(settings);
  const snapshot = { cluster, limits: options.limits, nodes: [member], apiOnly: true, hasNotes: true };
  const { found, notes = [], notChecked } = await checkQueue(member, snapshot, scanned);
  const isStuck = [...found, ...notes].some(({ check }) => stuckChecks.some((one) => one === check));
  const slow = await findSlowConsumers(cluster.api, scanned.hasStatistics && !isStuck ? [scanned.queue] : []);
  const isWanted = ({ check }: { readonly check: string }) => !skippedChecks(options).includes(check);
  const logging = mayReachNode ? view.flatMap(({ name, running }) => (name && running ? name : [])) : [];
  const findings = await withChannelErrors([...found, ...notes].filter(isWanted), () => cluster.named(logging));
  return {
    findings: [...findings, ...slow.found.filter(isWanted)].map(({ check, level, problem, advice }) => ({
      check,
      level: level === 'ok' ? 'note' : level,
      message: problem,
      advice,
    })),
    not_checked: [...notChecked, ...slow.gap.notChecked]
      .filter(isWanted)
      .map(({ check, reason }) => ({ check, reason })),
  };
}
