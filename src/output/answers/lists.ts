import { DataError } from '../../errors.ts';
import { type Term, Tuple } from '../../format/erlang/term.ts';
import { tableCell } from '../../format/table-cell.ts';
import {
  type Answers,
  address,
  anyValue,
  atomName,
  boolean,
  columns,
  each,
  inside,
  integer,
  listOf,
  mapOf,
  messageOf,
  number,
  object,
  objects,
  optionalText,
  orElse,
  pid,
  prepared,
  printed,
  rows,
  single,
  table,
  text,
  texts,
  unpacked,
  type Variants,
} from '../shapes/shape.ts';
import { entriesOf, fieldsOf, pairsAsTuples, textOf } from '../shapes/terms.ts';

/** `{0,9,1}` becomes `AMQP 0-9-1`, and `{'MQTT',{3,1,1}}` becomes `MQTT 3-1-1`, as in the HTTP API. */
const protocol = prepared(text, (term) => {
  if (!(term instanceof Tuple)) return term;
  const [name, version = ''] = typeof term.items[0] === 'number' ? ['AMQP', term] : term.items;
  if (name === undefined) return null;
  return `${tableCell(name)} ${version instanceof Tuple ? version.items.join('-') : (textOf(version) ?? tableCell(version))}`;
});

const connection = {
  pid,
  protocol,
  ssl: boolean,
  client_properties: table,
  ...each(address, 'host peer_host'),
  ...each(text, 'user vhost auth_mechanism'),
  ...each(integer, 'port peer_port frame_max'),
  ...each(optionalText, 'ssl_protocol ssl_key_exchange ssl_cipher ssl_hash'),
};
const certificate = each(printed, 'peer_cert_subject peer_cert_issuer peer_cert_validity peer_cert_serial_number');
const traffic = each(integer, 'recv_oct recv_cnt send_oct send_cnt send_pend');
const pluginConnection = { ...connection, ...each(text, 'conn_name connection_state') };

const mqtt = columns({
  ...pluginConnection,
  ...traffic,
  ...each(pid, 'retainer_pid connection'),
  ...each(text, 'client_id ssl_login_name exchange'),
  ...each(integer, 'prefetch messages_unconfirmed messages_unacknowledged channel_max awaiting_seqno message_id'),
  ...each(printed, 'will_msg channels consumer_tags unacked_pubs awaiting_ack'),
  clean_sess: boolean,
  // MQTT allows a name to repeat.
  user_property: prepared(
    objects(each(text, 'name value')),
    (term) => entriesOf(term)?.map(([name, value]) => ({ name, value })) ?? term,
  ),
});

/** --all-vhosts adds this column. */
const vhost = { vhost: text };
const declared = { ...vhost, name: text, ...each(boolean, 'durable auto_delete'), arguments: table };
const policy = { ...each(text, 'vhost name pattern apply_to'), definition: unpacked(table), priority: integer };
const limits = unpacked(mapOf(integer));
const limitsOf = (owner: string): Variants => ({
  select: ({ flags }) => (flags.global || flags['all-vhosts'] ? '--global' : 'default'),
  variants: {
    '--global': rows('erlang', { [owner]: text, limits }),
    default: {
      kind: 'object',
      source: 'erlang',
      shape: orElse(limits, {}),
      prepare: inside('value'),
    },
  },
});
const streamClient = { ...vhost, connection_pid: pid, ...each(text, 'node stream') };

export const userDescription = single('json', {
  user: text,
  tags: texts,
  has_password: boolean,
  limits: mapOf(integer),
  permissions: objects(each(text, 'vhost configure write read')),
  topic_permissions: objects(each(text, 'vhost exchange write read')),
  connections: objects({ ...each(text, 'name vhost node connection_name'), connected_at: integer }),
  access: object({
    ...each(text, 'vhost kind name routing_key'),
    auth_backends: texts,
    ...each(object(each(text, 'verdict pattern topic_pattern reason')), 'configure write read'),
  }),
  unknown: objects(each(text, 'subject reason')),
});

/** The lists of a broker's objects and clients. */
export const listAnswers: Answers = {
  list_queues: columns({
    ...declared,
    ...each(optionalText, 'policy operator_policy exclusive_consumer_tag state leader idle_since'),
    type: prepared(text, (term) => (textOf(term) === 'rabbit_mqtt_qos0_queue' ? 'MQTT QoS 0' : term)),
    ...each(pid, 'pid owner_pid exclusive_consumer_pid'),
    exclusive: orElse(boolean, false),
    ...each(
      integer,
      `messages messages_ready messages_unacknowledged messages_ready_ram messages_unacknowledged_ram messages_ram
      messages_persistent message_bytes message_bytes_ready message_bytes_unacknowledged message_bytes_ram
      message_bytes_persistent head_message_timestamp disk_reads disk_writes consumers memory idle_seconds`,
    ),
    ...each(number, 'consumer_utilisation consumer_capacity publish_rate deliver_rate ack_rate'),
    ...each(listOf(pid), 'slave_pids synchronised_slave_pids mirror_pids synchronised_mirror_pids'),
    ...each(orElse(texts, []), 'members online'),
    effective_policy_definition: table,
  }),
  list_unresponsive_queues: columns({ ...declared, pid, recoverable_slaves: texts }),
  list_exchanges: columns({
    ...declared,
    type: text,
    internal: boolean,
    policy: optionalText,
    ...each(number, 'publish_in_rate publish_out_rate'),
  }),
  list_bindings: columns({
    ...each(text, 'vhost source_name source_kind destination_name destination_kind routing_key'),
    arguments: table,
  }),
  list_connections: columns({
    ...connection,
    ...certificate,
    ...traffic,
    ...each(optionalText, 'name node state container_id connection_name'),
    ...each(integer, 'channels timeout channel_max connected_at connections new_connections'),
    ...each(number, 'recv_oct_rate send_oct_rate publish_rate deliver_rate unroutable_rate'),
  }),
  list_channels: columns({
    ...each(pid, 'pid connection'),
    ...each(text, 'name user vhost'),
    ...each(optionalText, 'connection_name conn_name'),
    ...each(boolean, 'transactional confirm'),
    ...each(integer, 'number consumer_count prefetch_count global_prefetch_count acks_uncommitted'),
    ...each(integer, 'messages_unacknowledged messages_uncommitted messages_unconfirmed'),
    ...each(number, 'publish_rate deliver_rate ack_rate unroutable_rate'),
  }),
  list_consumers: columns({
    ...each(text, 'vhost queue_name consumer_tag activity_status'),
    ...each(boolean, 'ack_required active'),
    ...each(optionalText, 'user peer_host connection_name conn_name'),
    channel_pid: pid,
    prefetch_count: integer,
    arguments: table,
  }),
  list_amqp10_connections: columns({
    ...connection,
    ...certificate,
    ...traffic,
    timeout: integer,
    ...each(text, 'state node'),
  }),
  list_mqtt_connections: mqtt,
  list_web_mqtt_connections: mqtt,
  list_stomp_connections: columns({
    ...pluginConnection,
    ...each(pid, 'connection channel'),
    ...each(text, 'name session_id version auth_login'),
    ...each(integer, 'channels channel_max connected_at'),
    implicit_connect: boolean,
    peer_addr: address,
  }),
  list_stream_connections: columns({
    ...pluginConnection,
    ...certificate,
    node: text,
    ...each(integer, 'subscriptions heartbeat connected_at'),
  }),
  list_stream_consumers: columns({
    ...streamClient,
    ...each(integer, 'subscription_id messages_consumed offset offset_lag credits'),
    active: boolean,
    activity_status: text,
    properties: table,
  }),
  list_stream_publishers: columns({
    ...streamClient,
    reference: optionalText,
    ...each(integer, 'publisher_id messages_published messages_confirmed messages_errored'),
  }),
  list_stream_consumer_groups: columns({
    ...each(text, 'vhost stream reference'),
    ...each(integer, 'partition_index consumers'),
  }),
  list_stream_group_consumers: columns({ subscription_id: integer, connection_name: text, state: printed }),
  list_stream_tracking: rows('erlang', { type: text, name: text, tracking_value: integer }),
  list_users: rows('erlang', { user: text, tags: listOf(atomName) }),
  'describe-user': userDescription,
  list_clusters: columns({ ...each(text, 'name in_use url user vhost'), nodes: integer }),
  list_nodes: columns({
    ...each(text, 'name state version'),
    ...each(integer, 'uptime memory_used memory_limit memory_percent disk_free disk_free_limit connections leaders'),
    alarms: texts,
    maintenance: boolean,
  }),
  list_vhosts: columns({
    name: text,
    tags: orElse(listOf(atomName), []),
    cluster_state: mapOf(text),
    metadata: table,
    description: optionalText,
    default_queue_type: prepared(text, (term) => (term === 'undefined' ? null : term)),
    ...each(boolean, 'tracing protected_from_deletion'),
  }),
  list_permissions: columns(vhost, each(text, 'user configure write read')),
  list_topic_permissions: columns(vhost, each(text, 'user exchange write read')),
  list_user_permissions: rows('erlang', each(text, 'vhost configure write read')),
  list_user_topic_permissions: rows('erlang', each(text, 'vhost exchange write read')),
  ...each(
    rows('erlang', policy),
    `list_policies list_operator_policies list_policies_with_classic_queue_mirroring
    list_operator_policies_with_classic_queue_mirroring`,
  ),
  list_policies_that_match: rows('json', { ...policy, definition: prepared(table, pairsAsTuples) }, matchingPolicies),
  list_parameters: columns(vhost, { component: text, name: text, value: unpacked(anyValue) }),
  list_global_parameters: rows('erlang', { name: atomName, value: unpacked(anyValue) }),
  list_vhost_limits: limitsOf('vhost'),
  list_user_limits: limitsOf('user'),
  list_feature_flags: columns(each(optionalText, 'name state stability provided_by desc doc_url')),
  list_deprecated_features: columns(each(optionalText, 'name deprecation_phase state provided_by desc doc_url')),
  shovel_status: rows('erlang', {
    ...each(optionalText, 'name vhost type state last_changed source destination source_protocol destination_protocol'),
    ...each(
      text,
      `source_address source_queue source_exchange source_exchange_key
      destination_address destination_queue destination_exchange destination_exchange_key`,
    ),
    termination_reason: printed,
    ...each(integer, 'remaining remaining_unacked pending forwarded'),
  }),
  federation_status: rows('erlang', {
    ...each(optionalText, 'id status type vhost upstream uri exchange upstream_exchange queue upstream_queue'),
    ...each(optionalText, 'consumer_tag local_connection last_changed'),
    error: printed,
  }),
};

/** In JSON, the node tools report a missing queue with exit code 0. */
function matchingPolicies(term: Term): Term {
  if (fieldsOf(term).result !== 'error') return inside('policies')(term);
  throw new DataError(messageOf(term), { hint: 'Check the name, --vhost and --object-type.' });
}
