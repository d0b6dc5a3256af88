/**
 * The release that made a change. A backported change lists its first release in each series, oldest first: with
 * `['3.11.19', '3.12.1']`, 3.11.20 and 3.13.0 have it, and 3.12.0 does not.
 */
type Boundary = string | readonly string[];

/** The versions that have a feature. `since` is inclusive, `until` exclusive. */
export interface FeatureRange {
  readonly since?: Boundary;
  readonly until?: Boundary;
  readonly except?: FeatureRange;
}

/**
 * The differences between RabbitMQ versions, by name. A comment names the source file whose history across the tags
 * of rabbitmq-server gives the boundary. The tag v3.8.10 also contains code of 3.9, so an entry says
 * 3.8.10 only if v3.8.11 agrees.
 */
export const features = {
  // cluster_status_command.ex: RAM nodes were removed with Mnesia.
  ram_nodes: { until: '4.3.0' },
  // cluster_status_command.ex: total and per-node CPU cores.
  cluster_status_cpu_cores: { since: ['3.10.18', '3.11.9'] },
  // cluster_status_command.ex: cluster tags.
  cluster_status_tags: { since: '4.0.4' },
  // rabbit_mgmt_external_stats: /api/nodes has erlang_version and rabbitmq_version of each member.
  erlang_release_of_members: { since: '4.2.4' },
  // rabbit_mgmt_wm_health_check_*: only these public releases are known to judge every virtual host for any user.
  unfiltered_health_checks: { until: ['3.13.8', '4.0.10', '4.1.9', '4.2.10', '4.3.7'] },
  // add_user_command.ex: a last line reminds the user to grant permissions.
  add_user_done_line: { since: '3.8.10' },
  // rabbit_channel: a reply through direct reply-to reaches no queue, so it counts as dropped (rabbit_volatile_queue ends that).
  direct_replies_count_as_unroutable: { until: '4.2.0' },
  // add_user_command.ex: --pre-hashed-password.
  pre_hashed_password: { since: '3.12.7' },
  // rabbit_amqqueue_process: a classic queue reports its node as leader and only member.
  classic_queue_leader: { since: '4.0.3' },
  // list_queues_command.ex: the column operator_policy.
  operator_policy_of_queue: { since: ['3.9.27', '3.10.13', '3.11.5'] },
  // rabbit_web_dispatch_access_control: a virtual host without permissions gives 404 instead of 401.
  closed_vhost_looks_missing: { since: ['4.2.9', '4.3.3'] },
  // rabbit_mgmt_wm_global_parameters: only administrators see MQTT's mappings to virtual hosts.
  mqtt_parameters_only_for_administrators: { since: ['4.3.9', '4.4.2'] },
  // rabbit_auth_backend_internal: deleting an unknown user succeeds.
  delete_unknown_user: { since: '3.12.0' },
  // rabbit_vhost:put_vhost updates the description and tags of an existing virtual host.
  vhost_metadata_over_http: { since: '3.9.5' },
  // vhost:info_keys: a virtual host shows no description and tags while the flag virtual_host_metadata is off.
  vhost_metadata_behind_flag: { until: '3.11.0' },
  // rabbit_vhost:update: a PUT changes the default queue type too.
  queue_type_of_vhost_over_http: { since: '3.11.17' },
  // vhost:new_metadata: a PUT without a default queue type keeps it, and GET shows the node's default if the virtual
  // host has none.
  queue_type_of_vhost_stays: { since: '4.0.0', until: '4.1.1' },
  // rabbit_mgmt_wm_vhost_deletion_protection, and two columns of list_vhosts.
  vhost_deletion_protection: { since: '4.0.6' },
  // rabbit_auth_backend_internal: clearing the permissions of an unknown user or virtual host succeeds.
  clear_permissions_of_nobody: { since: '3.12.0' },
  // rabbit_amqqueue:augment_declare_args adds a missing x-queue-type in every virtual host, which sorts the arguments.
  queue_arguments_sorted: { since: '4.0.0' },
  // rabbit_db_cluster:join stops a running application and deletes its data. Older versions refuse.
  join_restarts_application: { since: '3.13.0' },
  // check_local_alarms_command.ex: later a deprecated no-op.
  local_alarms_check: { until: '4.3.0' },
  // rabbit_json.erl uses jsx, which accepts comments and trailing commas.
  lenient_json: { until: '3.11.0' },
  // 4.0 removed classic queue mirroring: its commands are no-ops or absent; sync_queue and cancel_sync_queue are gone.
  mirrored_queues: { until: '4.0.0' },
  // list_policies_with_classic_queue_mirroring_command.ex and related commands: later they fail with undef.
  lists_of_mirroring_policies: { since: '3.13.0', until: '4.0.0' },
  // rabbitmq_cli/mix.exs: before 2.4.1, the library csv escapes \t, \n and \r.
  controls_escaped_in_csv: { until: '3.8.23' },
  // formatters/json.ex `convert_erlang_strings`: a list of characters becomes text instead of numbers.
  charlists_are_text_in_json: { since: '4.1.2' },
  // formatters/json.ex: a pid is printed as "Pid(#PID<…>)".
  wrapped_pids_in_json: { since: '4.1.2' },
  // core/json.ex: json_stream encodes like json, and a list of pairs with text keys becomes an object.
  one_json_encoder: { since: '4.2.6' },
  // rabbitctl prints `status`, `list_consumers` and `list_channels` like the node tools of these versions.
  reproduced_tool_output: { since: '3.12.0' },
  // status_command.ex: the text has a link instead of the support status, which the JSON keeps a little longer.
  status_links_to_support: { since: '3.13.4' },
  status_support_in_json: { until: '4.0.5' },
  // status_command.ex: the line Sockets, and its section File Descriptors.
  status_sockets: { until: '4.0.0' },
  status_file_descriptors: { until: '4.3.0' },
  // status_command.ex: the section Tags. At first, a forgotten debug line also printed them before the text.
  status_tags: { since: '4.0.4' },
  status_begins_with_tags: { since: '4.0.4', until: '4.1.3' },
  // AddUaaKeyCommand (rabbitmq_auth_backend_oauth2): the banner says "UAA" until add_signing_key came.
  signing_key_of_oauth: { since: '3.13.0' },
  // check_certificate_expiration_command.ex: the banner mentions all certificates.
  all_certificates_in_banner: { since: '4.0.6' },
  // await_online_quorum_plus_one_command.ex: the banner mentions streams.
  quorum_wait_of_streams: { since: '3.11.6' },
  // rabbit_pbe, credentials_obfuscation_pbe: aes_128_cbc, sha256 and one round instead of aes_256_cbc, sha512 and 1000.
  fast_default_encryption: { since: '3.8.10' },
  // node_health_check_command.ex: later a no-op.
  node_health_check: { until: '3.13.0' },
  // core/exit_codes.ex: a missing object exits with 65 instead of 69.
  not_found_is_data_error: { since: '3.11.16' },
  // delete_queue_command.ex: later it calls delete_with, and a refusal of --if-empty or --if-unused exits with 69.
  delete_queue_refused_with_64: { until: '3.12.5' },
  // rabbit_stream_super_stream_mgmt: PUT /api/stream/super-streams.
  super_streams_over_http: { since: '4.1.1' },
  // AddSuperStreamCommand: the banner calls it experimental.
  super_streams_experimental: { until: '3.11.0' },
  // rabbit_mgmt_wm_quorum_queue_replicas_*.
  quorum_members_over_http: { since: ['3.11.19', '3.12.1'] },
  // add_member_command.ex, grow_command.ex: --membership.
  quorum_membership: { since: '3.13.0' },
  // add_member_command.ex, grow_command.ex: `existing_cluster_member` refuses a node outside the cluster.
  new_member_is_validated: { since: '3.11.16' },
  // quorum_status_command.ex, add_member_command.ex: the banners say queues and members, not quorum queues and replicas.
  members_of_any_queue: { since: '4.3.0' },
  // rabbit_networking:active_listeners skips the nodes that still boot.
  listeners_only_after_boot: { since: '3.12.0' },
  // rabbit_mgmt_wm_quorum_queue_status.
  quorum_status_over_http: { since: '3.13.7' },
  // rabbit_mgmt_wm_version
  version_over_http: { since: '4.0.5' },
  // rabbit_mgmt_wm_connections: later, even a list without statistics has a new connection only after some seconds.
  connections_listed_at_once: { until: '4.3.0' },
  // rabbit_connection_tracking calls lookup/2 on other nodes without exporting it.
  connection_lookup_across_nodes: { except: { since: '3.11.0', until: '4.0.4' } },
  // rabbit_networking:close_connection/2 asks the other nodes for connections_local/0, which 4.0 has dropped.
  closes_connections_of_next_series: { except: { since: '3.13.0', until: '4.0.0' } },
  connections_closable_by_3_13: { until: '4.0.0' },
  // check_if_node_is_quorum_critical_command.ex: the banner and messages say queues/streams.
  quorum_check_of_streams: { since: '3.11.4' },
  // list_channels_command.ex: the column global_prefetch_count.
  global_prefetch_of_channel: { until: '4.0.3' },
  // rabbit_mqtt.hrl, rabbit_stream.hrl: the lists of the plugins have today's columns. user_property came last.
  plugin_lists_over_http: { since: '3.13.0' },
  // list_deprecated_features_command.ex: the column state, and pretty_table output.
  state_of_deprecated_features: { since: '4.1.3' },
  // core/listeners.ex: "over WebSocket" instead of "over WebSockets".
  one_websocket: { since: '4.1.0' },
  // rabbit_auth_backend_internal: MAX_USER_TAGS.
  limit_of_user_tags: { since: ['4.2.7', '4.3.1'] },
  // import_definitions_command.ex: the last line points to the node's log.
  import_names_node_log: { since: ['3.11.27', '3.12.11'] },
  // rabbit_mgmt_wm_user_limits, set_user_limits_command.ex.
  user_limits: { since: '3.8.10' },
  // rabbit_policy:is_applicable accepts an imported operator policy. Before, matching one to a quorum queue crashes.
  import_of_operator_policies: { since: '3.9.0' },
  // rabbit_mgmt_wm_definitions: later it lists the exchanges like the node tool.
  internal_exchanges_in_export: { until: ['4.2.9', '4.3.3'] },
  // With that change it also lists the bindings of exclusive queues, but not these queues.
  exclusive_bindings_in_export: { since: ['4.2.9', '4.3.3'], until: '4.4.0' },
  // rabbit_mgmt_wm_definitions: a virtual host has more than its name; later its stored metadata, without the node's defaults.
  vhost_settings_in_export: { since: '3.13.4' },
  stored_vhost_in_export: { since: ['4.2.9', '4.3.3'] },
  // information_unit.ex: units such as mib.
  binary_units: { since: '3.13.0' },
  // import_definitions_command.ex: --skip-if-unchanged.
  skip_if_unchanged: { since: '3.10.0' },
  // list_queues_command.ex: the columns leader, members and online; and consumer_capacity.
  leader_of_queue: { since: '3.9.0' },
  consumer_capacity_of_queue: { since: '3.8.13' },
  // list_vhosts_command.ex, add_vhost_command.ex: the column and the option.
  default_queue_type: { since: '3.10.8' },
  // delete_queue_command.ex: "with 3 ready messages" instead of "with 3 messages".
  delete_queue_says_ready: { since: '3.10.0' },
  // encode_command.ex, decode_command.ex: the banners mention advanced.config.
  advanced_config_in_banner: { since: '4.0.0' },
  // decode_command.ex: a blank before the dots of the banner.
  decode_dots_apart: { until: '3.10.0' },
  // scripts/rabbitmqctl: later, eval with options gets -noinput and hangs if the expression is on stdin.
  stdin_beside_options: { until: '3.12.12' },
  // RestartShovelCommand handles shovels on any node. ShovelStatusCommand lists all nodes' shovels, and empty protocol
  // fields for a starting shovel.
  restart_shovel_of_any_node: { since: '3.10.0' },
  shovel_status_of_cluster: { since: '3.13.2' },
  protocols_of_starting_shovel: { since: '3.13.3' },
  // ShovelStatusCommand skips every shovel, because it does not expect the metrics that rabbit_shovel_status added.
  shovel_status_of_tool_is_empty: { since: '4.1.0', until: '4.1.4' },
  // rabbit_amqp1_0:list also returns AMQP 0-9-1 connections, which crash on the request that follows. With Ranch 2 it
  // at first found no connection at all; later it has a registry.
  amqp10_list_closes_connections: { until: '3.12.5', except: { since: '3.8.16', until: ['3.10.9', '3.11.1'] } },
  // core/json.ex: list_policies_that_match prints {"max-length":5} instead of [["max-length",5]].
  definitions_are_objects_in_json: { since: '4.2.6' },
  // unsupported_policies: rabbit_classic_queue dropped queue-leader-locator in 4.0.
  leader_locator_of_classic_queue: { since: '4.0.0' },
  // internal_user:get_tags, rabbit_runtime_parameters: user tags and the names of global parameters are no longer atoms.
  tags_and_global_names_are_strings: { since: '4.4.0' },
  // rabbit_stomp.hrl: the columns name, user and connected_at.
  user_of_stomp_connection: { since: '4.4.0' },
  // AddSuperStreamCommand: --stream-initial-offset. Before, HTTP ignores that argument.
  initial_offset_of_super_stream: { since: '4.4.0' },
  // DeleteShovelCommand: deleting a shovel that is defined but has no status succeeds.
  deletes_shovel_without_status: { since: '4.3.7' },
  // set_parameter_command.ex, set_global_parameter_command.ex: the banner omits the login and the query of each URI.
  bare_uris_in_banner: { since: '4.3.7' },

  // Operations and checks.
  // Drain and revive. Later the feature flag maintenance_mode_status is required.
  maintenance_mode: { since: '3.8.8' },
  maintenance_mode_without_flag: { since: '3.11.0' },
  // Release notes 4.0.1: a cluster of 3.13 with Khepri can never be upgraded to 4.x.
  khepri: { since: '3.13.0' },
  upgradable_khepri: { since: '4.0.0' },
  khepri_only: { since: '4.3.0' },
  // The flag tie_binding_to_dest_with_keep_while_cond looks up the destination of every binding.
  flag_needs_bound_queues: { since: '4.3.0' },
  // See src/cluster/prepare-join.ts.
  join_can_delete_metadata_files: { until: '4.3.0' },
  metadata_store_checks: { since: '4.0.6' },
  initial_sync_check: { since: '3.13.0' },
  repair_of_lost_majority: { since: '3.13.0' },
  restart_stream: { since: '3.12.0' },
  // Before, HTTP has the replicas only in the statistics, which can be minutes old.
  live_stream_replicas_over_http: { since: '3.13.0' },
  // rabbit_amqqueue:filter_per_type/2.
  rebalance_of_streams: { since: '4.0.0' },
  // The settings that permit them, and log entries about their use.
  deprecated_features: { since: '3.13.0' },
  // See src/checks/features/old-queues.ts. Its script has the same boundary.
  flag_can_ruin_old_queues: { since: '4.1.0' },
  flag_rabbitmq_4_0_0: { since: '4.0.0' },
  // After the plugin rabbitmq_amqp1_0, a node must have restarted with the flag rabbitmq_4.0.0.
  needs_restart_after_amqp10_plugin: { since: '4.3.0' },
  bulk_close_of_user_connections: { since: '3.10.8' },
  // The list of all connections lags, but those of single users do not.
  user_connections_listed_sooner: { since: '4.1.0' },
  // Before, only the list of all queues has them.
  counts_of_one_queue: { since: '3.13.7' },
  current_counts_of_one_queue: { since: '4.0.0' },

  // Release notes 4.3.8 and 4.4.1.
  limit_of_global_parameters: { since: '4.4.1' },
  direct_uris_only_for_administrators: { since: ['4.3.8', '4.4.1'] },
  shovels_drop_oversized_messages: { since: '4.4.1' },
  // rabbit_stream_queue, rabbit_policies: MIN_STREAM_MAX_SEGMENT_SIZE.
  least_segment_size: { since: ['4.3.8', '4.4.1'] },

  // Users and permissions. Source: rabbit_password and rabbit_auth_backend_internal.
  pbkdf2_passwords: { since: '4.4.0' },
  // Also a new topic permission, and clearing a permission. The same patterns again, or a first permission, close nothing.
  permission_changes_disconnect: { since: ['4.3.9', '4.4.2'] },

  // Clients and messages. Source: the release notes.
  // AMQP 1.0 is part of the broker: it has new addresses, and a reader of AMQP 0-9-1 loses some of its properties.
  native_amqp10: { since: '4.0.0' },
  amqp10_transient_by_default: { since: '4.2.0' },
  minimum_frame_of_8192: { since: '4.1.0' },
  message_limit_of_16_mib: { since: '4.0.0' },
  // rabbitmq_mqtt.schema: mqtt.max_packet_size_authenticated.
  mqtt_packet_limit: { since: '3.13.0' },
  // rabbit_mqtt_processor: the options of a subscription are a table in its binding, which HTTP shows.
  mqtt_options_in_bindings: { since: '4.1.0' },
  // rabbit_stream_reader: the limit max-connections of a virtual host counts for the stream protocol too.
  connection_limit_of_streams: { since: ['4.2.7', '4.3.1'] },
  // rabbit_stomp_processor: later it publishes without a channel, so no user's messages show in the statistics.
  channels_of_stomp: { until: '4.4.0' },
  // Before, the broker keeps the count in that header, and drops a published message that runs in a cycle.
  ignores_published_x_death: { since: '4.0.0' },
  // The notes of 4.0 list this change, but it comes with Erlang 26, which 3.13 already needs.
  links_verify_tls_peers: { since: '3.13.0' },
  consumer_timeout_policy: { since: '3.12.0' },
  consumer_timeout_only_of_quorum: { since: '4.3.0' },
  // rabbit_channel: with close_channel, a timeout closes the channel as before 4.3.
  consumer_timeout_response: { since: '4.3.7' },
  // deps/rabbit/Makefile: the default was 2047. No release note has this change.
  channel_max_of_256: { since: '4.4.1' },

  // Queues and policies. Source: rabbit_quorum_queue and rabbit_policy.
  streams: { since: '3.9.0' },
  lazy_mode: { until: '3.12.0' },
  // While its node is down, an unmirrored queue can lose its bindings.
  bindings_lost_with_node: { until: '3.12.0' },
  // apply-to has classic_queues, quorum_queues and streams.
  policies_by_queue_type: { since: '3.12.0' },
  // The broker considers the type of a queue that it declares when it chooses the policy.
  policy_keys_by_queue_type: { since: '3.8.10' },
  // Before, quorum queues list the policy keys that they support.
  quorum_lists_foreign_keys: { since: '3.8.13' },
  // Before, only quorum queues refuse arguments.
  arguments_by_queue_type: { since: '3.10.0' },
  classic_queue_refuses_leader_locator: { since: '3.10.0', until: '4.0.0' },
  // relaxed_checks_on_redeclaration.
  relaxed_redeclaration: { since: '3.11.16' },
  // A declaration without a type means `classic` if the virtual host has no default.
  implicit_classic_type: { since: '4.0.0' },
  quorum_queue_ttl: { since: '3.8.10' },
  // Later, the lower of argument and policy applies.
  quorum_expires_of_policy_wins: { until: '4.0.0' },
  // rabbit_queue_master_location_misc asked the argument first.
  master_locator_of_policy_wins: { since: '4.0.0' },
  quorum_overflow: { since: '3.8.10' },
  quorum_message_ttl: { since: '3.10.0' },
  quorum_leader_locator: { since: '3.10.0' },
  // dead-letter-strategy exists from 3.10, but needs the feature flag stream_queue, which 3.12 requires.
  at_least_once_dead_letters: { since: '3.12.0' },
  quorum_federation: { since: '3.8.13' },
  // rabbit_maintenance.erl
  drain_ends_federation_links: { since: ['4.1.8', '4.2.3'] },
  // Release notes 3.8.18: a quorum queue can pull from a classic queue.
  quorum_federation_from_classic: { since: '3.8.18' },
  // Unless the queue has a limit.
  quorum_messages_in_memory: { until: '3.10.0' },
  quorum_priorities: { since: '4.0.0' },
  // rabbit_fifo: a returned message can wait for a time, and is then neither ready nor unacknowledged.
  quorum_delayed_messages: { since: '4.3.0' },
  quorum_32_priorities: { since: '4.3.0' },
  // Properties and headers count towards max-length-bytes. A classic queue counts only bodies.
  quorum_counts_properties: { since: '4.3.0' },
  // The default is 20, and a negative value means no limit.
  default_delivery_limit: { since: '4.0.0' },
  // The queues have that default, or get it with the next upgrade.
  meets_default_delivery_limit: { since: '3.13.0' },
  requeue_counts_as_delivery: { until: '4.3.0' },
  // rabbit_fifo: with a delivery limit, the messages of one nack pass through a map, which is sorted only up to 32 keys.
  quorum_shuffles_large_nacks: { until: '4.0.0' },
  // rabbit_amqp091_shovel returns them with basic.reject, which always counts as a delivery.
  shovels_reject_refused_messages: { since: '4.3.7' },

  // Definitions and new clusters.
  // The older parser accepts some invalid JSON.
  strict_json_at_boot: { since: '4.0.0' },
  // vhost:new_metadata: an import without a default queue type keeps that of the virtual host; later it stores the node's.
  import_keeps_queue_type: { since: '4.0.5', until: '4.1.1' },
  import_stores_queue_type: { since: '4.1.1' },
  // Some versions export the word "undefined" or the name of a module as the type, and read it again.
  import_reads_exported_types: { since: '3.13.4' },
  import_skips_dangling_bindings: { until: '3.13.6' },
  // The server checks the size of an import only between its reads, and counts bits instead of bytes.
  import_limit_in_bits: { until: '4.0.4' },
  // Before, a new cluster imports queues before the other nodes have joined, which leaves each with one replica.
  import_awaits_cluster_size: { since: '3.10.0' },
  local_shovels: { since: '4.2.0' },
  local_random_exchange: { since: '4.0.0' },
  modulus_hash_exchange: { since: '4.3.0' },
  // Current releases of the Cluster Operator, and the HTTP health check of their startup probe.
  cluster_operator: { since: '3.13.7' },
  startup_probe_over_http: { since: '4.3.0' },
} as const satisfies Readonly<Record<string, FeatureRange>>;

export type Feature = keyof typeof features;

/** True if the RabbitMQ version (`3.10.8`, `4.3.0-rc.1`) has the feature. An unparsable version counts as the newest. */
export function hasFeature(version: string, feature: Feature): boolean {
  return isInRange(version, features[feature]);
}

/** Whether the step from one version to another brings the feature. */
export const gainsFeature = (from: string, to: string, feature: Feature): boolean =>
  !hasFeature(from, feature) && hasFeature(to, feature);

export const losesFeature = (from: string, to: string, feature: Feature): boolean => gainsFeature(to, from, feature);

/** For messages. A backported change gives its oldest release. */
export const firstVersionWith = (feature: Feature): string =>
  [(features[feature] as FeatureRange).since ?? []].flat()[0] ?? oldestSupported;

export function isInRange(version: string, { since, until, except }: FeatureRange): boolean {
  if (except !== undefined && isInRange(version, except)) return false;
  return (since === undefined || hasReached(version, since)) && (until === undefined || !hasReached(version, until));
}

function hasReached(version: string, boundary: Boundary): boolean {
  const releases = [boundary].flat();
  const first = releases.find((release) => seriesOf(release) === seriesOf(version)) ?? releases.at(-1);
  return first !== undefined && isAtLeast(version, first);
}

export const isAtLeast = (version: string, first: string): boolean => compareVersions(version, first) >= 0;

/** The last series with mirrored queues. An upgrade converts them there. */
export const lastWithMirrors = '3.13.0';

export const oldestSupported = '3.8';

export const isSupported = (version: string): boolean => isAtLeast(version, oldestSupported);

export const unsupportedText = (version: string): string =>
  `The node runs RabbitMQ ${version}. rabbitctl supports ${oldestSupported} and later.`;

/** Comparator for versions. Release candidates equal their release. */
export function compareVersions(a: string, b: string): number {
  const [left, right] = [versionParts(a), versionParts(b)];
  for (const index of [0, 1, 2]) {
    const difference = (left[index] ?? 0) - (right[index] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}

/** Returns `3.10` for 3.10.8. */
export const seriesOf = (version: string): string => version.split('.').slice(0, 2).join('.');

function versionParts(version: string): number[] {
  const match = /^(\d+)\.(\d+)(?:\.(\d+))?/.exec(version);
  return match ? match.slice(1).map((part) => Number(part ?? 0)) : [Number.MAX_SAFE_INTEGER];
}
