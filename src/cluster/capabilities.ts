/**
 * The versions that have a feature. `since` is inclusive, `until` exclusive. `not` is an inclusive range in a later
 * series that still lacks it.
 */
interface FeatureRange {
  readonly since?: string;
  readonly until?: string;
  readonly not?: readonly [string, string];
}

/** The differences between RabbitMQ versions that commands depend on. Each entry cites its evidence. */
export const features = {
  // cluster_status_command.ex: RAM nodes were removed with Mnesia.
  ram_nodes: { until: '4.3.0' },
  // cluster_status_command.ex: total and per-node CPU cores.
  cluster_status_cpu_cores: { since: '3.10.18', not: ['3.11.0', '3.11.8'] },
  // cluster_status_command.ex: cluster tags.
  cluster_status_tags: { since: '4.0.4' },
  // /api/nodes: erlang_version and rabbitmq_version of each member; neither in 4.0.5, both in 4.3.6.
  erlang_release_of_members: { since: '4.3.0' },
  // add_user_command.ex: "Done. Don't forget to grant the user permissions …"; absent in 3.8.9, there in 3.10.8.
  add_user_done_line: { since: '3.10.0' },
  // add_user_command.ex: --pre-hashed-password; absent in 3.10.8, there in 4.0.5.
  pre_hashed_password: { since: '4.0.0' },
  // list_queues: leader and members of classic queues; empty in 3.10.8, the only node in 4.0.5.
  classic_queue_leader: { since: '4.0.0' },
  // list_queues: refused as unknown info keys in 3.10.8, there in 4.0.5.
  operator_policy_of_queue: { since: '3.10.13', not: ['3.11.0', '3.11.4'] },
  // delete_user of an unknown user: exits with 67 in 3.10.8, succeeds in 4.0.5.
  delete_unknown_user: { since: '4.0.0' },
  // PUT on an existing virtual host: 3.8.9 does not update description and tags.
  vhost_metadata_over_http: { since: '3.9.0' },
  // rabbit_vhost:update: a PUT changes the default queue type too; in 3.11.17, not in 3.11.16.
  queue_type_of_vhost_over_http: { since: '3.11.17' },
  // vhost:new_metadata: a PUT without a default queue type keeps it, and GET shows the node's default if the virtual
  // host has none.
  queue_type_of_vhost_stays: { since: '4.0.0', until: '4.1.1' },
  // rabbit_mgmt_wm_vhost_deletion_protection, and two columns of list_vhosts: not in 4.0.5.
  vhost_deletion_protection: { since: '4.0.6' },
  // clear_permissions, clear_topic_permissions with an unknown user or virtual host: 67 or 69 in 3.10.8, success in
  // 4.0.5.
  clear_permissions_of_nobody: { since: '4.0.0' },
  // The arguments of a queue are kept in the client's order in 3.10.8, sorted in 4.0.5.
  queue_arguments_sorted: { since: '4.0.0' },
  // join_cluster stops a running application, deletes its data and joins without asking; 3.10.8 refuses, 4.0.5 does it, Khepri or not.
  join_restarts_application: { since: '4.0.0' },
  // check_local_alarms: a deprecated no-op in 4.3 (check_local_alarms_command.ex).
  local_alarms_check: { until: '4.3.0' },
  // 4.0 removed classic queue mirroring: its commands are no-ops or absent; sync_queue and cancel_sync_queue are gone.
  mirrored_queues: { until: '4.0.0' },
  // list_policies_with_classic_queue_mirroring_command.ex and related commands: added in 3.13, fail with undef since
  // 4.0.
  lists_of_mirroring_policies: { since: '3.13.0', until: '4.0.0' },
  // The 3.8.9 node tool escapes \t, \n and \r in CSV fields; 3.10.8 prints them raw.
  controls_escaped_in_csv: { until: '3.9.0' },
  // rabbitmq_cli formatters/json.ex `convert_erlang_strings`: numbers in 4.1.1, text in 4.1.2.
  charlists_are_text_in_json: { since: '4.1.2' },
  // AddUaaKeyCommand (rabbitmq_auth_backend_oauth2): "UAA" until add_signing_key came with 3.13.
  signing_key_of_oauth: { since: '3.13.0' },
  // check_certificate_expiration_command.ex: the banner mentions all certificates in 4.3.
  all_certificates_in_banner: { since: '4.3.0' },
  // await_online_quorum_plus_one_command.ex: streams too, not in 3.10.8, there in 4.0.5.
  quorum_wait_of_streams: { since: '4.0.0' },
  // rabbit_pbe: aes_256_cbc, sha512, 1000 rounds in 3.8.9; aes_128_cbc, sha256, one round in 3.10.8.
  fast_default_encryption: { since: '3.9.0' },
  // node_health_check_command.ex: a no-op in 4.0.5.
  node_health_check: { until: '4.0.0' },
  // Exit code for a missing object: 69 in 3.10.8, 65 in 4.0.5 (default_output.ex).
  not_found_is_data_error: { since: '4.0.0' },
  // delete_queue --if-empty, --if-unused: a refusal is 64 in 3.10.8; 4.0.5 prints an Erlang term and ends with 69.
  delete_queue_refused_with_64: { until: '4.0.0' },
  // rabbit_stream_super_stream_mgmt: PUT /api/stream/super-streams; not in 4.1.0, there in 4.1.1.
  super_streams_over_http: { since: '4.1.1' },
  // The banner of add_super_stream calls it experimental in 3.10.8, not in 4.0.5.
  super_streams_experimental: { until: '4.0.0' },
  // rabbit_mgmt_wm_quorum_queue_replicas_*: in 3.11.19 and 3.12.1, not before.
  quorum_members_over_http: { since: '3.12.1' },
  // add_member, grow: --membership, and rejection of non-member nodes; neither in 3.10.8, both in 4.0.5.
  quorum_membership: { since: '4.0.0' },
  // quorum_status, add_member: the banners say quorum queues and replicas in 4.0.5, queues and members in 4.3.6.
  members_of_any_queue: { since: '4.3.0' },
  // rabbit_mgmt_wm_quorum_queue_status.
  quorum_status_over_http: { since: '3.13.7' },
  // /api/connections without statistics has a new connection at once in 3.10.8 and 4.0.5, after a second or more in 4.3.6.
  connections_listed_at_once: { until: '4.1.0' },
  // rabbit_connection_tracking calls lookup/2 on other nodes without exporting it.
  connection_lookup_across_nodes: { not: ['3.11.0', '4.0.3'] },
  // check_if_node_is_quorum_critical: the banner and messages say quorum queues in 3.10.8, queues/streams in 4.0.5.
  quorum_check_of_streams: { since: '4.0.0' },
  // list_channels: refused as an unknown info key in 4.0.5, there in 3.10.8.
  global_prefetch_of_channel: { until: '4.0.0' },
  // list_mqtt_connections, list_stream_connections etc.: different columns and defaults in 3.10.8.
  plugin_lists_over_http: { since: '4.0.0' },
  // list_deprecated_features_command.ex: an extra column and pretty_table output since 4.2.0; not in 4.0.5.
  state_of_deprecated_features: { since: '4.2.0' },
  // core/listeners.ex: "over WebSockets" in 4.0.6, "over WebSocket" from 4.1.0 on.
  one_websocket: { since: '4.1.0' },
  // rabbit_auth_backend_internal MAX_USER_TAGS: not in 4.3.0, there in 4.3.2.
  limit_of_user_tags: { since: '4.3.2' },
  // import_definitions_command.ex: the last line ends with "Watch target node logs for completion."; absent in 3.10.8, there in 4.0.5.
  import_names_node_log: { since: '4.0.0' },
  // rabbit_mgmt_wm_user_limits, set_user_limits_command.ex: in 3.8.10, not in 3.8.9.
  user_limits: { since: '3.8.10' },
  // 3.8.9 stores an imported operator policy in a form on which matching it to a quorum queue crashes; 3.10.8 does not.
  import_of_operator_policies: { since: '3.9.0' },
  // rabbit_mgmt_wm_definitions exports like the node tool since 4.2.9 and 4.3.3.
  internal_exchanges_in_export: { until: '4.2.9' },
  // information_unit.ex: units such as mib; absent in 3.8.9 and 3.10.8.
  binary_units: { since: '3.13.0' },
  // import_definitions_command.ex: --skip-if-unchanged; refused in 3.8.9, there in 3.10.8.
  skip_if_unchanged: { since: '3.10.0' },
  // list_queues_command.ex: leader, members and online came with 3.8.10, consumer_capacity with 3.8.13.
  leader_of_queue: { since: '3.8.10' },
  consumer_capacity_of_queue: { since: '3.8.13' },
  // list_vhosts_command.ex, add_vhost_command.ex: the column and the option; neither in 3.8.9, both in 3.10.8.
  default_queue_type: { since: '3.10.8' },
  // delete_queue_command.ex: "deleted with 3 messages" in 3.8.9, "with 3 ready messages" in 3.10.8.
  delete_queue_says_ready: { since: '3.10.0' },
  // encode_command.ex, decode_command.ex: "Encrypting value ..." up to 3.13.
  advanced_config_in_banner: { since: '4.0.0' },
  // decode_command.ex: a blank before the dots in 3.8.9, none in 3.10.8.
  decode_dots_apart: { until: '3.10.0' },
  // eval with options but no expression: 4.0.5 hangs (-noinput), 3.10.8 reads stdin.
  stdin_beside_options: { until: '4.0.0' },
  // RestartShovelCommand handles shovels on any node since 3.10.0. ShovelStatusCommand lists all nodes' shovels since
  // 3.13.2, and empty protocol fields for a starting shovel since 3.13.3.
  restart_shovel_of_any_node: { since: '3.10.0' },
  shovel_status_of_cluster: { since: '3.13.2' },
  protocols_of_starting_shovel: { since: '3.13.3' },
  // rabbit_amqp1_0:list also returns AMQP 0-9-1 connections, which crash on the request that follows. From 3.8.16
  // (Ranch 2) to 3.10.8 it finds no connection at all; since 3.12.5 it has a registry.
  amqp10_list_closes_connections: { until: '3.12.5', not: ['3.8.16', '3.10.8'] },
  // list_policies_that_match as JSON: [["max-length",5]] in 4.0.5, {"max-length":5} in 4.3.6.
  definitions_are_objects_in_json: { since: '4.3.0' },
  // unsupported_policies: rabbit_classic_queue dropped queue-leader-locator in 4.0; rabbit_quorum_queue and
  // rabbit_stream_queue dropped single-active-consumer in 4.2.
  leader_locator_of_classic_queue: { since: '4.0.0' },
  single_active_consumer_of_any_queue: { since: '4.2.0' },
} as const satisfies Readonly<Record<string, FeatureRange>>;

export type Feature = keyof typeof features;

/** True if the RabbitMQ version (`3.10.8`, `4.3.0-rc.1`) has the feature. An unparsable version counts as the newest. */
export function hasFeature(version: string, feature: Feature): boolean {
  const { since, until, not }: FeatureRange = features[feature];
  if (not !== undefined && !isOlder(version, not[0]) && !isOlder(not[1], version)) return false;
  return !(since !== undefined && isOlder(version, since)) && !(until !== undefined && !isOlder(version, until));
}

/** Comparator for versions. Release candidates equal their release. */
export function compareVersions(a: string, b: string): number {
  const [left, right] = [versionParts(a), versionParts(b)];
  for (const index of [0, 1, 2]) {
    const difference = (left[index] ?? 0) - (right[index] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}

const isOlder = (a: string, b: string): boolean => compareVersions(a, b) < 0;

function versionParts(version: string): number[] {
  const match = /^(\d+)\.(\d+)(?:\.(\d+))?/.exec(version);
  return match ? match.slice(1).map((part) => Number(part ?? 0)) : [Number.MAX_SAFE_INTEGER];
}
