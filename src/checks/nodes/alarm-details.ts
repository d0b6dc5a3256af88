import { consumerItems } from '../../api/connections.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { getNodeWithMemory } from '../../api/nodes.ts';
import { type Queue, queueItems } from '../../api/queues.ts';
import { asRecord } from '../../api/shapes.ts';
import { collectItems } from '../../async/items.ts';
import { memoryCategories } from '../../status/node-status.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { megabytes } from '../../text/quantities.ts';
import { connectionsOf, isBlocked, ownerOf } from '../facts/connections.ts';
import { statisticsOff } from '../facts/missing-data.ts';
import { askEach } from '../facts/node-queries.ts';
import { type AnsweringNode, answering, type Snapshot } from '../facts/snapshot.ts';
import { formatNumber, type HealthFinding, joinNames, queueName } from '../finding.ts';

/** Adds to an alarm the consumers that it blocks, and to a memory alarm what is large. Other findings stay as they are. */
export async function withAlarmDetails(finding: HealthFinding, snapshot: Snapshot): Promise<HealthFinding> {
  const { check, node = '', objects } = finding;
  const resource = objects?.[0]?.name;
  const members = answering(snapshot.nodes);
  const member = members.find(({ name }) => name === node) ?? members[0];
  if (check !== 'alarms' || member === undefined || resource === 'file-descriptors') return finding;
  const read = async (unknown: string, describe: () => Promise<readonly string[]>) =>
    member.overview.disable_stats
      ? [`${unknown}: ${statisticsOff}`]
      : (await askEach([member], describe, (_, { message }) => `${unknown}: ${message}`)).found;
  const details = await Promise.all([
    resource === 'memory' ? read(`What is large on ${node} is unknown`, () => describeMemory(member, node)) : [],
    read('Blocked consumers are unknown', () => describeBlocked(snapshot, member)),
  ]);
  return { ...finding, advice: lines(...details.flat(), finding.advice) };
}

async function describeMemory({ node: { api }, overview }: AnsweringNode, node: string): Promise<readonly string[]> {
  const [{ memory }, queues] = await Promise.all([
    getNodeWithMemory(api, node),
    collectItems(queueItems(api, undefined, ['node', 'memory', 'messages', 'message_bytes_unacknowledged'])),
  ]);
  const parts = memoryCategories(asRecord(memory))
    .slice(0, 4)
    .map(({ name, bytes }) => `${name} ${megabytes(bytes, Math.round)}`);
  const counts = (['queues', 'connections', 'channels'] as const).map((kind) => {
    const count = overview.object_totals?.[kind];
    return `${kind} ${count === undefined ? 'unknown' : formatNumber(count)}`;
  });
  const largest = queues
    .filter((queue) => queue.node === node && sizeOf(queue) >= 1e6)
    .toSorted((a, b) => sizeOf(b) - sizeOf(a))
    .slice(0, 3);
  const sizes = largest.map(
    (queue) =>
      `${queueName(queue.vhost, queue.name)} (${megabytes(sizeOf(queue), Math.round)}, length ${formatNumber(queue.messages ?? 0)})`,
  );
  const [holder] = queues
    .filter((queue) => queue.node === node && heldBytes(queue) >= 1e7)
    .toSorted((a, b) => heldBytes(b) - heldBytes(a));
  return [
    ...(parts.length === 0 ? [] : [`The largest parts of the memory of ${node}: ${parts.join(', ')}`]),
    ...(parts.some((part) => part.startsWith('reserved_unallocated ')) ? [unallocated] : []),
    ...(largest.length === 0 ? [] : [`The largest queues on ${node}: ${sizes.join(', ')}`]),
    ...(largest.some(({ messages }) => messages) ? ['Let consumers shorten the long ones.'] : []),
    ...(holder === undefined ? [] : await describeHolders(api, holder)),
    `Each queue, connection and channel takes memory, even if idle. In the cluster: ${counts.join(', ')}`,
  ];
}

const unallocated =
  'reserved_unallocated is memory that the operating system counts for the broker, beyond what Erlang reports as allocated.';

const heldBytes = (queue: Queue): number => Number(queue.message_bytes_unacknowledged ?? 0);

/** The `memory` of a queue omits the bodies of its messages. */
async function describeHolders(api: ManagementApi, queue: Queue): Promise<readonly string[]> {
  const columns = ['queue', 'ack_required', 'prefetch_count', 'channel_details'];
  const unlimited = (await collectItems(consumerItems(api, queue.vhost, columns))).find(
    (one) => one.queue?.name === queue.name && one.ack_required && !one.prefetch_count,
  )?.channel_details;
  const held = `Consumers of ${queueName(queue.vhost, queue.name)} have not acknowledged ${megabytes(heldBytes(queue), Math.round)} of messages.`;
  if (unlimited?.connection_name === undefined) return [held];
  return [
    `${held} A consumer of user ${unlimited.user} has no prefetch limit: give it one (basic.qos), and let it acknowledge.`,
    `Closing its connection requeues the messages, and deletes its exclusive and auto-delete queues: ${commandToType('close_connection', [unlimited.connection_name, 'stuck'])}`,
  ];
}

const sizeOf = ({ memory = 0 }: Queue): number => memory;

async function describeBlocked(snapshot: Snapshot, member: AnsweringNode): Promise<readonly string[]> {
  const blocked = new Map((await connectionsOf(snapshot, member)).filter(isBlocked).map((one) => [one.name, one]));
  if (blocked.size === 0) return [];
  const consumers = await collectItems(
    consumerItems(member.node.api, undefined, ['queue', 'ack_required', 'channel_details']),
  );
  const names = consumers.flatMap(({ queue, ack_required: acknowledges, channel_details: channel }) => {
    const connection = blocked.get(channel?.connection_name);
    return connection && acknowledges ? [`${ownerOf(connection)} (${queueName(queue?.vhost, queue?.name)})`] : [];
  });
  if (names.length === 0) return [];
  return [
    `The alarm also blocks consumers that publish on the same connection: ${joinNames([...new Set(names)])}`,
    'They cannot acknowledge, so their queues do not shrink until the alarm ends. Give them a second connection for publishing.',
  ];
}
