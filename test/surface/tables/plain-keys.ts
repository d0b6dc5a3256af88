/** The JSON keys that need no sentence of their own, in alphabetical order. */
export const plainKeys = `
  ack_rate ack_required acknowledge active added addresses advice after alarms applications applies apply_to arguments
  auto_delete began binding binding_count bindings bindings_in bindings_out boots bytes bytes_per_second channel
  channels channels_opened command configuration configure confirm connect connected_at connection_name connections
  connections_closed consume consumer_count consumers conversion created data dead_letter_strategy dead_letters
  declaration declare default_queue_type definition definitions deliver deliver_rate destination destination_type
  differences directory disk disk_free disk_free_limit drained durable equal erlang_processes error event exchange
  exchanges exclusive exists failed_step file file_descriptors files flags flags_file format free has_password headers
  hops host ignored_because internal into item items key keys leader leaderless limit limits lines listeners loaded
  maintenance manifest matches members members_after members_before memory_limit memory_used message_bytes
  message_count messages messages_delayed messages_in_unknown_state messages_per_second messages_ready
  messages_unacknowledged mirrored move moves name nearest_bindings not_asked_because not_checked old_arguments
  old_type operator_policy original owner path pattern payload payload_bytes payload_encoding peer_host permissions
  pid plugins policies policy possible_queues predictable prefetch_count priority problem properties publish
  publish_out_rate publish_rate queue queue_type queues_declared rabbitmq read ready redeliver redeliver_rate
  redelivered remedy replacements restored result round_trip_seconds router routing_key rule run_queue second
  seconds_per_queue secret sets_default_queue_type setting sha256 shard sharded shards sorted_by speed started states
  stays_because step subject tag tags target_members targets text time title topic_permissions total transient type
  unacknowledged unit unroutable uris url used user version vhost vhost_move vhost_queue_types vhosts warnings weight
  with_secrets write written
`
  .trim()
  .split(/\s+/);
