import { asRecord } from '../../api/shapes.ts';
import { Atom, Tuple } from '../../format/erlang/term.ts';
import { unknownBlank } from '../../format/result.ts';
import {
  address,
  amqpTable,
  atom,
  certificate,
  type Fields,
  field,
  type HttpColumn,
  type HttpColumns,
  name,
  noneIfBlank,
  onlyOnNode,
  onlyOnNodeColumns,
  scalarTerm,
} from './http-column.ts';
import { byteRateColumn, messageRateColumn } from './rates.ts';

/** Omits AMQP 1.0, whose tuple depends on the version. */
const protocols: ReadonlyMap<unknown, readonly number[]> = new Map([
  ['AMQP 0-9-1', [0, 9, 1]],
  ['AMQP 0-9', [0, 9, 0]],
  ['AMQP 0-8', [0, 8, 0]],
]);

/** A metric column. AMQP 1.0 connections have these since 4.1. */
function metricColumn(name: string): HttpColumn<Fields> {
  const isExact = (connection: Fields) => connection.protocol !== 'AMQP 1-0' || connection[name] !== undefined;
  return { ...field(name), fields: [name, 'protocol'], isExact };
}

const clientProperties = amqpTable('client_properties');

const connectionName: HttpColumn<Fields> = {
  fields: ['client_properties.connection_name'],
  term: ({ client_properties: properties }) =>
    properties === undefined ? unknownBlank : noneIfBlank(scalarTerm(asRecord(properties).connection_name)),
};

/** The columns that rabbitmqctl lacks. */
export const ownConnectionColumns: HttpColumns<Fields> = {
  node: atom('node'),
  connection_name: connectionName,
  recv_oct_rate: byteRateColumn('recv_oct'),
  send_oct_rate: byteRateColumn('send_oct'),
};

/** `connection_name` needs the `client_properties` of the channel's connection. */
export const ownChannelColumns: HttpColumns<Fields> = {
  connection_name: { ...connectionName, fields: ['connection_details.name'] },
  conn_name: {
    fields: ['connection_details.name'],
    term: ({ connection_details: connection }) => scalarTerm(asRecord(connection).name),
  },
  publish_rate: messageRateColumn('consumer_count', 'publish'),
  deliver_rate: messageRateColumn('consumer_count', 'deliver_get'),
  ack_rate: messageRateColumn('consumer_count', 'ack'),
  unroutable_rate: messageRateColumn('consumer_count', 'drop_unroutable', 'return_unroutable'),
};

/** rabbitmqctl's info keys of connections. */
export const connectionColumns: HttpColumns<Fields> = {
  pid: onlyOnNode,
  name: field('name'),
  port: field('port'),
  host: address('host'),
  peer_port: field('peer_port'),
  peer_host: address('peer_host'),
  ssl: field('ssl'),
  ssl_protocol: atom('ssl_protocol'),
  ssl_key_exchange: atom('ssl_key_exchange'),
  ssl_cipher: atom('ssl_cipher'),
  ssl_hash: atom('ssl_hash'),
  peer_cert_subject: certificate('peer_cert_subject'),
  peer_cert_issuer: certificate('peer_cert_issuer'),
  peer_cert_validity: certificate('peer_cert_validity'),
  state: {
    fields: ['state', 'protocol'],
    // For an AMQP 1.0 connection, 4.0 reports only that it is open (rabbit_amqp_reader.erl).
    term: ({ state, protocol }) =>
      state || protocol === 'AMQP 1-0' ? new Atom(String(state ?? 'running')) : unknownBlank,
  },
  channels: metricColumn('channels'),
  protocol: {
    fields: ['protocol'],
    isExact: ({ protocol }) => protocol === undefined || protocols.has(protocol),
    term: ({ protocol }) => (protocol === undefined ? unknownBlank : new Tuple(...(protocols.get(protocol) ?? []))),
  },
  auth_mechanism: field('auth_mechanism'),
  user: field('user'),
  vhost: field('vhost'),
  timeout: field('timeout'),
  frame_max: field('frame_max'),
  channel_max: field('channel_max'),
  client_properties: {
    ...clientProperties,
    term: (connection) =>
      connection.client_properties === undefined ? unknownBlank : clientProperties.term(connection),
  },
  recv_oct: metricColumn('recv_oct'),
  recv_cnt: metricColumn('recv_cnt'),
  send_oct: metricColumn('send_oct'),
  send_cnt: metricColumn('send_cnt'),
  send_pend: metricColumn('send_pend'),
  connected_at: field('connected_at'),
  // The node tool decides whether its version has these columns: 4.0.5 does not, 4.3.6 does.
  ...onlyOnNodeColumns('peer_cert_serial_number', 'container_id'),
  ...ownConnectionColumns,
};

export const defaultConnectionColumns: readonly string[] = ['user', 'peer_host', 'peer_port', 'state'];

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
  ...ownChannelColumns,
};

export const defaultChannelColumns: readonly string[] = ['pid', 'user', 'consumer_count', 'messages_unacknowledged'];

const ofChannel = (key: string): HttpColumn<Fields> => ({
  fields: ['channel_details'],
  term: ({ channel_details: channel }) => scalarTerm(asRecord(channel)[key]),
});

/** The client of a consumer. `connection_name` needs the `client_properties` of its connection. */
export const ownConsumerColumns: HttpColumns<Fields> = {
  user: ofChannel('user'),
  peer_host: ofChannel('peer_host'),
  connection_name: connectionName,
  conn_name: ofChannel('connection_name'),
};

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

const clientId: HttpColumn<Fields> = {
  fields: ['client_properties'],
  isExact: ({ client_properties: properties }) => typeof asRecord(properties).client_id === 'string',
  term: ({ client_properties: properties }) => (asRecord(properties).client_id as string | undefined) ?? new Atom(''),
};

/** rabbitmqctl's MQTT connection columns in 4.0. */
const mqttBaseColumns: HttpColumns<Fields> = {
  pid: onlyOnNode,
  protocol: onlyOnNode,
  host: address('host'),
  port: field('port'),
  peer_host: address('peer_host'),
  peer_port: field('peer_port'),
  ssl: field('ssl'),
  ssl_protocol: atom('ssl_protocol'),
  ssl_key_exchange: atom('ssl_key_exchange'),
  ssl_cipher: atom('ssl_cipher'),
  ssl_hash: atom('ssl_hash'),
  vhost: field('vhost'),
  user: field('user'),
  client_id: clientId,
  conn_name: field('name'),
};

/** rabbitmqctl's info keys of MQTT connections, those of 3.x last. */
export const mqttColumns: HttpColumns<Fields> = {
  ...mqttBaseColumns,
  ...onlyOnNodeColumns('user_property', 'connection_state', 'ssl_login_name', 'recv_cnt', 'recv_oct', 'send_cnt'),
  ...onlyOnNodeColumns('send_oct', 'send_pend', 'clean_sess', 'will_msg', 'retainer_pid', 'exchange', 'prefetch'),
  ...onlyOnNodeColumns('messages_unconfirmed', 'messages_unacknowledged'),
  ...onlyOnNodeColumns('channels', 'channel_max', 'frame_max', 'client_properties', 'connection', 'consumer_tags'),
  ...onlyOnNodeColumns('unacked_pubs', 'awaiting_ack', 'awaiting_seqno', 'message_id'),
};

/** rabbitmqctl's info keys of STOMP connections. */
export const stompColumns: HttpColumns<Fields> = {
  conn_name: field('name'),
  name: { ...field('name'), since: 'user_of_stomp_connection' },
  user: { ...field('user'), since: 'user_of_stomp_connection' },
  ...onlyOnNodeColumns('connection', 'connection_state', 'session_id'),
  channel: { ...onlyOnNode, since: 'channels_of_stomp' },
  ...onlyOnNodeColumns('version', 'implicit_connect'),
  ...onlyOnNodeColumns('auth_login', 'auth_mechanism', 'peer_addr'),
  host: address('host'),
  port: field('port'),
  peer_host: address('peer_host'),
  peer_port: field('peer_port'),
  ...onlyOnNodeColumns('protocol'),
  connected_at: { ...field('connected_at'), since: 'user_of_stomp_connection' },
  channels: field('channels'),
  channel_max: field('channel_max'),
  frame_max: field('frame_max'),
  ...onlyOnNodeColumns('client_properties'),
  ssl: field('ssl'),
  ...onlyOnNodeColumns('ssl_protocol', 'ssl_key_exchange', 'ssl_cipher', 'ssl_hash'),
};
