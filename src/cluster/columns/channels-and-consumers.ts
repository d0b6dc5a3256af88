import { Atom } from '../../format/erlang/term.js';
import { amqpTable, atom, type Fields, field, type HttpColumns, name, onlyOnNode } from './http-column.js';

/** rabbitmqctl's info keys of channels. HTTP reports no pids, not even the connection's. */
export const channelColumns: HttpColumns<Fields> = {
  pid: onlyOnNode,
  connection: onlyOnNode,
  name: field('name'),
  number: field('number'),
  user: field('user'),
  vhost: field('vhost'),
  transactional: field('transactional'),
  confirm: field('confirm'),
  consumer_count: field('consumer_count'),
  messages_unacknowledged: field('messages_unacknowledged'),
  messages_uncommitted: field('messages_uncommitted'),
  acks_uncommitted: field('acks_uncommitted'),
  messages_unconfirmed: field('messages_unconfirmed'),
  prefetch_count: field('prefetch_count'),
  global_prefetch_count: { ...field('global_prefetch_count'), since: 'global_prefetch_of_channel' },
};

export const defaultChannelColumns: readonly string[] = ['pid', 'user', 'consumer_count', 'messages_unacknowledged'];

/** rabbitmqctl's info keys of consumers, and their names over HTTP. */
export const consumerColumns: HttpColumns<Fields> = {
  queue_name: {
    fields: ['queue.name'],
    term: ({ queue }) => (queue as { readonly name?: string } | undefined)?.name ?? new Atom(''),
  },
  channel_pid: onlyOnNode,
  consumer_tag: name('consumer_tag'),
  ack_required: field('ack_required'),
  prefetch_count: field('prefetch_count'),
  active: field('active'),
  activity_status: atom('activity_status'),
  arguments: amqpTable('arguments'),
};

export const defaultConsumerColumns: readonly string[] = Object.keys(consumerColumns).filter(
  (name) => name !== 'activity_status',
);
