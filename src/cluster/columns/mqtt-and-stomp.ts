import { asRecord } from '../../api/shapes.js';
import { Atom } from '../../format/erlang/term.js';
import {
  address,
  atom,
  type Fields,
  field,
  type HttpColumn,
  type HttpColumns,
  onlyOnNode,
  onlyOnNodeColumns,
} from './http-column.js';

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
  ...onlyOnNodeColumns('connection', 'connection_state', 'session_id', 'channel', 'version', 'implicit_connect'),
  ...onlyOnNodeColumns('auth_login', 'auth_mechanism', 'peer_addr'),
  host: address('host'),
  port: field('port'),
  peer_host: address('peer_host'),
  peer_port: field('peer_port'),
  ...onlyOnNodeColumns('protocol'),
  channels: field('channels'),
  channel_max: field('channel_max'),
  frame_max: field('frame_max'),
  ...onlyOnNodeColumns('client_properties'),
  ssl: field('ssl'),
  ...onlyOnNodeColumns('ssl_protocol', 'ssl_key_exchange', 'ssl_cipher', 'ssl_hash'),
};
