import type { ManagementApi } from '../../api/management-api.ts';
import { hasStatisticsDisabled } from '../../api/overview.ts';
import { isStatisticsColumn, listQueues, listTotals, type Queue, queueItems } from '../../api/queues.ts';
import { prefetchOrEmpty } from '../../api/refusals.ts';
import { type Items, prefetchFirstBatch } from '../../async/items.ts';
import { invokedTool } from '../../cli/process/program.ts';
import { healthAdvice } from '../../cluster/sick-errors.ts';
import { NotOverHttp, TimedOut, Unavailable } from '../../errors.ts';
import { AmqpTable, Atom, Float, type Properties, type Term } from '../../format/erlang/term.ts';
import { unknownBlank } from '../../format/result.ts';
import { type Listing, searchDeadline, withDownQueues } from '../../queues/down-queues.ts';
import { isServing } from '../../queues/shards.ts';
import { type Feature, hasFeature } from '../../versions/capabilities.ts';
import { isExactOverHttp, noneIfBlank, scalarTerm } from './http-column.ts';
import { messageRateColumn } from './rates.ts';

export interface QueueColumn {
  /** The HTTP source fields; undefined if only the node tool has the column. */
  readonly fields: readonly string[] | undefined;
  /** The value depends on the version. */
  readonly versioned?: true;
  /** Older versions refuse it; only with `versioned`. */
  readonly since?: Feature;
  readonly term: (queue: Queue, version: string) => Term;
}

type QueueType = 'classic' | 'quorum' | 'stream';

const emptyAtom = new Atom('');
const onlyOnNode: QueueColumn = { fields: undefined, term: () => unknownBlank };

/** A column with a field's value for the queue types that report it (rabbit_*_queue.erl `info_keys`); empty for the others. */
const field = (name: string, ...types: readonly QueueType[]): QueueColumn => ({
  fields: [name],
  term: (queue) =>
    types.length === 0 || types.some((type) => type === queue.type) ? scalarTerm(queue[name]) : unknownBlank,
});

const optional = ({ fields, term }: QueueColumn): QueueColumn => ({
  fields,
  term: (queue, version) => noneIfBlank(term(queue, version)),
});

/** The statistics of a quorum queue have its size, which the node tool leaves empty. */
const bytesColumn = (name: string): QueueColumn => ({
  fields: [name],
  term: (queue) =>
    queue.type === 'classic' || (queue.type === 'quorum' && invokedTool() === undefined)
      ? scalarTerm(queue[name])
      : unknownBlank,
});

const atom = (name: string): QueueColumn => ({
  fields: [name],
  term: (queue) => (typeof queue[name] === 'string' ? new Atom(queue[name]) : unknownBlank),
});

/** A fraction of time: float 1.0 for always, integer 0 without consumers. */
const fractionColumn = (name: string): QueueColumn => ({
  ...field(name, 'classic'),
  term: (queue) =>
    queue[name] === 1 && queue.type === 'classic' ? new Float(1) : field(name, 'classic').term(queue, ''),
});

/** Member columns of quorum queues and streams. Since 4.0.3, classic queues report their single node. */
const memberColumn = (name: 'leader' | 'members' | 'online'): QueueColumn => ({
  fields: [name, 'node'],
  versioned: true,
  since: 'leader_of_queue',
  term: (queue, version) => {
    if (queue.type === 'classic' && (name === 'online' || !hasFeature(version, 'classic_queue_leader')))
      return emptyAtom;
    if (name === 'leader') return new Atom(queue.leader ?? queue.node ?? '');
    const names = queue[name] ?? (queue.type === 'classic' && queue.node !== undefined ? [queue.node] : []);
    return names.map((node) => new Atom(node));
  },
});

/** Only a classic queue reports `idle_since`, and only while it rests. `term` gets that time in ms, or NaN for a busy queue. */
const idleColumn = (term: (since: number) => Term): QueueColumn => ({
  fields: ['idle_since', 'consumers', 'state'],
  term: (queue) =>
    queue.type === 'classic' && queue.consumers !== undefined && isServing(queue.state)
      ? term(Date.parse(String(queue.idle_since)))
      : unknownBlank,
});

/** The columns that rabbitmqctl lacks. */
export const ownQueueColumns: Readonly<Record<string, QueueColumn>> = {
  publish_rate: messageRateColumn('consumers', 'publish'),
  deliver_rate: messageRateColumn('consumers', 'deliver_get'),
  ack_rate: messageRateColumn('consumers', 'ack'),
  idle_seconds: idleColumn((since) => Math.max(0, Math.floor((Date.now() - since) / 1000)) || 0),
  idle_since: idleColumn((since) => (since ? new Date(since).toISOString() : emptyAtom)),
};

/** rabbitmqctl's info keys, with their HTTP fields and their conversion to terms. */
export const queueColumns: Readonly<Record<string, QueueColumn>> = {
  name: field('name'),
  durable: field('durable'),
  auto_delete: field('auto_delete'),
  arguments: { fields: ['arguments'], versioned: true, term: (queue) => new AmqpTable(argumentsOf(queue)) },
  policy: optional(field('policy')),
  pid: onlyOnNode,
  owner_pid: onlyOnNode,
  exclusive: optional(field('exclusive', 'classic')),
  exclusive_consumer_pid: onlyOnNode,
  exclusive_consumer_tag: optional(field('exclusive_consumer_tag', 'classic')),
  messages_ready: field('messages_ready'),
  messages_unacknowledged: field('messages_unacknowledged'),
  messages: {
    fields: ['messages'],
    // An MQTT QoS 0 queue stores nothing: messages go to the connection or are dropped.
    term: (queue) => scalarTerm(queue.messages ?? (isQos0(queue) ? 0 : undefined)),
  },
  messages_ready_ram: field('messages_ready_ram', 'classic'),
  messages_unacknowledged_ram: field('messages_unacknowledged_ram', 'classic'),
  messages_ram: field('messages_ram', 'classic', 'quorum'),
  messages_persistent: field('messages_persistent', 'classic'),
  message_bytes: bytesColumn('message_bytes'),
  message_bytes_ready: bytesColumn('message_bytes_ready'),
  message_bytes_unacknowledged: bytesColumn('message_bytes_unacknowledged'),
  message_bytes_ram: field('message_bytes_ram', 'classic', 'quorum'),
  message_bytes_persistent: bytesColumn('message_bytes_persistent'),
  head_message_timestamp: field('head_message_timestamp', 'classic'),
  disk_reads: onlyOnNode,
  disk_writes: onlyOnNode,
  consumers: field('consumers'),
  consumer_utilisation: fractionColumn('consumer_utilisation'),
  consumer_capacity: { ...fractionColumn('consumer_capacity'), versioned: true, since: 'consumer_capacity_of_queue' },
  memory: field('memory'),
  slave_pids: onlyOnNode,
  synchronised_slave_pids: onlyOnNode,
  mirror_pids: onlyOnNode,
  synchronised_mirror_pids: onlyOnNode,
  state: atom('state'),
  type: { fields: ['type'], term: (queue) => (isQos0(queue) ? new Atom('MQTT QoS 0') : atom('type').term(queue, '')) },
  leader: memberColumn('leader'),
  members: memberColumn('members'),
  online: memberColumn('online'),
  operator_policy: { ...optional(field('operator_policy')), versioned: true, since: 'operator_policy_of_queue' },
  effective_policy_definition: onlyOnNode,
  ...ownQueueColumns,
};

/** The type is either the module name or, in the statistics, the display name. */
const isQos0 = ({ type }: Queue): boolean => type === 'rabbit_mqtt_qos0_queue' || type === 'MQTT QoS 0';

/** True if the queue's arguments from HTTP reproduce rabbitmqctl's output. */
export const hasExactArguments = (queue: Queue, version: string): boolean =>
  isExactOverHttp(argumentsOf(queue), hasFeature(version, 'queue_arguments_sorted'));

const argumentsOf = (queue: Queue): Properties => (queue.arguments ?? {}) as Properties;

/** Returns the HTTP fields to request. Includes `type`, which decides which columns are empty. */
export function httpFields(names: readonly string[], withNode: boolean): readonly string[] {
  const fields = names.flatMap((name) => queueColumns[name]?.fields ?? []);
  return [...new Set(['name', 'vhost', 'type', ...fields, ...(withNode ? ['node'] : [])])];
}

const totalFields = ['messages', 'messages_ready', 'messages_unacknowledged'];

/**
 * Streams a virtual host's queues with the given fields. Sends a second request only for counts that the first cannot
 * give: the totals lack those of streams, and the statistics can overstate those of quorum queues. As in rabbitmqctl,
 * an unknown virtual host gives an empty list.
 */
export function queuesWithTotals(api: ManagementApi, listing: Listing): Promise<Items<Queue>> {
  return prefetchOrEmpty(api, withDownQueues(api, listing, streamWithTotals(api, listing)));
}

async function* streamWithTotals(api: ManagementApi, listing: Listing): Items<Queue> {
  const { vhost, fields } = listing;
  const wanted = fields.filter((field) => totalFields.includes(field));
  const hasTotals = (queue: Queue) => wanted.every((field) => queue[field] !== undefined);
  // The totals would wake every classic queue, and so reset its idle time.
  const mayCount = fields.some(isStatisticsColumn) && !fields.includes('idle_since');
  // After an election, the statistics add what the former leader last counted, for seconds or minutes.
  const isDoubtful = (queue: Queue) => mayCount && queue.type === 'quorum' && wanted.some((field) => queue[field]);
  const rest: Queue[] = [];
  // The statistics can name a former replica for minutes. `listQueues` corrects them by the queue's record.
  const hasPlacement = fields.some((field) => ['members', 'leader', 'online'].includes(field));
  const batches = hasPlacement
    ? [await listQueues(api, vhost, [...fields, 'members'])]
    : queueItems(api, vhost, fields);
  let length = 0;
  for await (const batch of batches) {
    length += batch.length;
    if (rest.length === 0 && batch.every((queue) => hasTotals(queue) && !isDoubtful(queue))) yield batch;
    // The rest waits for the second answer: their order is the server's.
    else rest.push(...batch);
  }
  if (rest.length === 0) return;
  const counted = rest.some(isDoubtful) ? await leaderCounts(api, listing, wanted, length) : undefined;
  const queues = rest.map((queue) => (isDoubtful(queue) ? { ...queue, ...counted?.get(queue.name) } : queue));
  yield queues.every(hasTotals)
    ? queues
    : fillMissing(queues, await listQueues(api, vhost, [...fields, 'consumers']), wanted);
}

/** The counts by name. A 0 is left out, because a queue reports it while it is down, and in a leader's first seconds. */
async function leaderCounts(api: ManagementApi, listing: Listing, wanted: readonly string[], length: number) {
  const deadline = searchDeadline(listing, length);
  const queues = await listTotals(api, listing.vhost, ['messages', ...wanted], deadline).catch((cause: unknown) => {
    if (!(cause instanceof TimedOut)) throw cause;
    const problem = `the counts of quorum queues may be too high, because not all queues answered within ${Math.round(deadline / 1000)} s`;
    listing.reportGap(new Unavailable(problem, { hint: `A queue or a node may hang. ${healthAdvice()}`, cause }));
    return [];
  });
  return new Map(queues.flatMap(({ state, ...counts }) => (counts.messages ? [[counts.name, counts]] : [])));
}

/** Fills missing fields from the second response. */
function fillMissing(queues: readonly Queue[], others: readonly Queue[], fields: readonly string[]): readonly Queue[] {
  const byName = new Map(others.map((queue) => [queue.name, queue]));
  return queues.map((queue) => {
    const other = byName.get(queue.name);
    return { ...queue, ...Object.fromEntries(fields.map((field) => [field, queue[field] ?? other?.[field]])) };
  });
}

/**
 * Passes the queues through, for a list in which a blank cell means "none". Throws NotOverHttp before the first queue
 * if the fields need statistics and the node collects none. A new queue without statistics is still listed.
 */
export async function requireStatistics(
  api: ManagementApi,
  fields: readonly string[],
  queues: Promise<Items<Queue>>,
): Promise<Items<Queue>> {
  return prefetchFirstBatch(checkStatistics(api, fields, await queues));
}

async function* checkStatistics(api: ManagementApi, fields: readonly string[], queues: Items<Queue>): Items<Queue> {
  const statistics = fields.filter(isStatisticsColumn);
  let isChecked = statistics.length === 0;
  for await (const batch of queues) {
    if (!isChecked && batch.length > 0) {
      const none = batch.every((queue) => statistics.every((field) => queue[field] === undefined));
      if (none && (await hasStatisticsDisabled(api))) {
        throw new NotOverHttp(`this node has statistics disabled, so HTTP cannot provide ${statistics.join(', ')}`);
      }
      isChecked = true;
    }
    yield batch;
  }
}
