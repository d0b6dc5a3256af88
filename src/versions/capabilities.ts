/**
 * The release that made a change. A backported change lists its first release in each series, oldest first: with
 * `['3.11.19', '3.12.1']`, 3.11.20 and 3.13.0 have it, and 3.12.0 does not.
 */
type Boundary = string | readonly string[];

/** The versions that have a feature. `since` is inclusive, `until` exclusive. */
interface FeatureRange {
  readonly since?: Boundary;
  readonly until?: Boundary;
  readonly except?: FeatureRange;
}

/**
 * The differences between RabbitMQ versions that commands depend on. Each entry names the source file whose history
 * across the tags of rabbitmq-server gives the boundary. The tag v3.8.10 also contains code of 3.9, so an entry says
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
  // add_user_command.ex: a last line reminds the user to grant permissions.
  add_user_done_line: { since: '3.8.10' },
  // add_user_command.ex: --pre-hashed-password.
  pre_hashed_password: { since: '3.12.7' },
  // rabbit_amqqueue_process: a classic queue reports its node as leader and only member.
  classic_queue_leader: { since: '4.0.3' },
  // list_queues_command.ex: the column operator_policy.
  operator_policy_of_queue: { since: ['3.9.27', '3.10.13', '3.11.5'] },
  // rabbit_auth_backend_internal: deleting an unknown user succeeds.
  delete_unknown_user: { since: '3.12.0' },
  // rabbit_vhost:put_vhost updates the description and tags of an existing virtual host.
  vhost_metadata_over_http: { since: '3.9.5' },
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
  // 4.0 removed classic queue mirroring: its commands are no-ops or absent; sync_queue and cancel_sync_queue are gone.
  mirrored_queues: { until: '4.0.0' },
  // list_policies_with_classic_queue_mirroring_command.ex and related commands: later they fail with undef.
  lists_of_mirroring_policies: { since: '3.13.0', until: '4.0.0' },
  // rabbitmq_cli/mix.exs: before 2.4.1, the library csv escapes \t, \n and \r.
  controls_escaped_in_csv: { until: '3.8.23' },
  // formatters/json.ex `convert_erlang_strings`: a list of characters becomes text instead of numbers.
  charlists_are_text_in_json: { since: '4.1.2' },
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
  // rabbit_mgmt_wm_connections: later, even a list without statistics has a new connection only after some seconds.
  connections_listed_at_once: { until: '4.3.0' },
  // rabbit_connection_tracking calls lookup/2 on other nodes without exporting it.
  connection_lookup_across_nodes: { except: { since: '3.11.0', until: '4.0.4' } },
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
  // unsupported_policies: rabbit_classic_queue dropped queue-leader-locator in 4.0; rabbit_quorum_queue and
  // rabbit_stream_queue dropped single-active-consumer in 4.2.
  leader_locator_of_classic_queue: { since: '4.0.0' },
  single_active_consumer_of_any_queue: { since: '4.2.0' },
} as const satisfies Readonly<Record<string, FeatureRange>>;

export type Feature = keyof typeof features;

/** True if the RabbitMQ version (`3.10.8`, `4.3.0-rc.1`) has the feature. An unparsable version counts as the newest. */
export function hasFeature(version: string, feature: Feature): boolean {
  return isInRange(version, features[feature]);
}

function isInRange(version: string, { since, until, except }: FeatureRange): boolean {
  if (except !== undefined && isInRange(version, except)) return false;
  return (since === undefined || hasReached(version, since)) && (until === undefined || !hasReached(version, until));
}

function hasReached(version: string, boundary: Boundary): boolean {
  const releases = [boundary].flat();
  const first = releases.find((release) => seriesOf(release) === seriesOf(version)) ?? releases.at(-1);
  return first !== undefined && compareVersions(version, first) >= 0;
}

export const oldestSupported = '3.8';

export const isSupported = (version: string): boolean => compareVersions(version, oldestSupported) >= 0;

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

const seriesOf = (version: string): string => versionParts(version).slice(0, 2).join('.');

function versionParts(version: string): number[] {
  const match = /^(\d+)\.(\d+)(?:\.(\d+))?/.exec(version);
  return match ? match.slice(1).map((part) => Number(part ?? 0)) : [Number.MAX_SAFE_INTEGER];
}
