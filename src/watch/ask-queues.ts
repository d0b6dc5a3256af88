import { type ManagementApi, path } from '../api/management-api.js';
import { asRecord, columnList } from '../api/shapes.js';
import { rateIn } from './ask-cluster.js';
import type { QueueRecord, QueueSort, QueuesRecord } from './record.js';

/** Number of queues to request. The server sorts them, since a cluster may have 100,000. */
const pageSize = 100;

/** Fetches the longest queues and the total queue count. API errors propagate. */
export async function fetchLongestQueues(
  api: ManagementApi,
  sort: QueueSort,
  time: string,
  deadline: number,
): Promise<QueuesRecord> {
  const query = {
    page: 1,
    page_size: pageSize,
    sort: sortFields[sort],
    sort_reverse: true,
    columns: columnList(queueColumns),
  };
  const answer = asRecord(await api.request('GET', path`queues`, { query, deadline }));
  const items = Array.isArray(answer.items) ? answer.items.map(asRecord) : [];
  const longest = items.map(queueRecord).filter((queue) => queue[sort] > 0);
  return { time, count: Number(answer.total_count ?? items.length), sorted_by: sort, longest };
}

const sortFields = {
  messages: 'messages',
  ready: 'messages_ready',
  unacknowledged: 'messages_unacknowledged',
} as const;

const queueColumns = [
  ...['vhost', 'name', 'type', 'state', 'messages', 'messages_ready', 'messages_unacknowledged', 'consumers'],
  ...['message_stats.publish_details.rate', 'message_stats.deliver_get_details.rate'],
];

function queueRecord(queue: Readonly<Record<string, unknown>>): QueueRecord {
  const stats = asRecord(queue.message_stats);
  return {
    ...{ vhost: textOf(queue.vhost) ?? '', name: textOf(queue.name) ?? '' },
    ...{ type: textOf(queue.type), state: textOf(queue.state), messages: countOrZero(queue.messages) },
    ...{ ready: countOrZero(queue.messages_ready), unacknowledged: countOrZero(queue.messages_unacknowledged) },
    consumers: typeof queue.consumers === 'number' ? queue.consumers : null,
    ...{ publish: rateIn(stats, 'publish'), deliver: rateIn(stats, 'deliver_get') },
  };
}

const textOf = (value: unknown): string | null => (typeof value === 'string' ? value : null);
const countOrZero = (value: unknown): number => (typeof value === 'number' ? value : 0);
