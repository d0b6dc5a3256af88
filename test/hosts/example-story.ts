import { isCaption } from '../../src/cli/help/help.ts';
import { commands } from '../surface/snapshot.ts';

// Lists the help examples that run on hosts, and why the others are only parsed (test/cli/examples.test.ts).

const words = (all: string): readonly string[] => all.trim().split(/\s+/);

/** Commands in dependency order. `plugins_list` stands for `plugins list`. */
const story = words(`
  check-upgrade add_vhost add_user authenticate_user set_user_tags set_permissions set_permissions_globally set_topic_permissions
  declare_exchange declare_queue declare_binding publish_message get_messages peek describe-exchange describe-queue list_nodes
  describe-user set_policy set_operator_policy update_policy set_global_parameter set_user_limits set_vhost_limits set_vhost_tags
  update_vhost_metadata set_cluster_name enable_feature_flag
  delete_member add_member delete_replica add_replica shrink grow rebalance rebalance-leaders quorum_status stream_status
  reclaim_quorum_memory restart_stream set_stream_retention_policy coordinator_status
  alarms autocomplete await_online_nodes await_online_quorum_plus_one await_startup certificates check_alarms
  check_certificate_expiration check_if_any_deprecated_features_are_used
  check_if_new_quorum_queue_replicas_have_finished_initial_sync check_if_node_is_mirror_sync_critical
  check_if_node_is_quorum_critical check_local_alarms check_port_connectivity check_port_listener check_protocol_listener
  check_running check_virtual_hosts cipher_suites cluster_status command_line_arguments discover_peers doctor
  environment erlang_cookie_hash erlang_cookie_sources erlang_version eval exec is_booting is_running
  list_bindings list_channels list_ciphers list_connections list_consumers list_deprecated_features list_exchanges
  list_feature_flags list_global_parameters list_hashes list_network_interfaces list_node_auth_attempt_stats
  list_operator_policies list_parameters list_permissions list_policies list_policies_that_match list_queues
  list_topic_permissions list_unresponsive_queues list_user_limits list_user_permissions list_user_topic_permissions
  list_users list_vhost_limits list_vhosts listeners log_location log_tail maybe_stuck memory_breakdown
  metadata_store_status node_health_check os_env ping report resolve_hostname resolver_info runtime_thread_stats
  schema_info server_version status tls_versions version wait health settings install-links list_clusters
  plugins_directories plugins_is_enabled plugins_list plugins_enable plugins_set shovel_status plugins_disable
  encode decode encrypt_conf_value decrypt_conf_value hash_password
  export_definitions import_definitions diff-definitions backup restore
  generate_haproxy generate_keepalived generate_nginx generate_systemd-override generate_client-uris
  check-config restart-node drain-node remove-node stop-cluster rolling-restart start-cluster on-node watch
  disable_auth_attempt_source_tracking enable_auth_attempt_source_tracking reset_node_auth_attempt_metrics reset_stats_db
  set_disk_free_limit set_log_level set_vm_memory_high_watermark deactivate_free_disk_space_monitoring
  activate_free_disk_space_monitoring suspend_listeners resume_listeners force_gc drain revive post_upgrade
  reconcile_vhosts restart_vhost trace_on trace_off close_all_connections close_all_user_connections
  purge_queue change_password clear_password clear_policy clear_operator_policy clear_global_parameter
  clear_user_limits clear_vhost_limits clear_topic_permissions clear_permissions delete_binding delete_queue
  delete_exchange delete_user delete_vhost
  stop_app reset join_cluster start_app`).map((name) => name.replace(/^(plugins|generate)_/, '$1 '));

/** Examples that are not run although their command is in the story. */
const leftOut: readonly (readonly [reason: string, lines: RegExp])[] = [
  [
    'they restart, stop, restore or reset nodes, which test/upgrade-hosts covers; only their plans are run',
    /^rabbitctl -C prod (restart-node|drain-node|remove-node|stop-cluster|start-cluster|rolling-restart) (?!.*plan)|^rabbitctl -C prod (stop-cluster|rolling-restart|start-cluster)$|--cold|--data|mq2 revive$/,
  ],
  ['they run until interrupted, or for an hour', /observer|prod watch$|--for 1h|--record|--replay/],
  ['they name clusters, ports or protocols that the test hosts do not have', /blue green|amqps|mqtt|--ssh ops@/],
];

const notInStory: Readonly<Record<string, readonly string[]>> = {
  'RabbitMQ 4.0.5, on which the examples run, lacks or ignores them': words(`
    activate_stream_consumer await_online_synchronized_mirror cancel_sync_queue
    check_for_quorum_queues_without_an_elected_leader check_if_cluster_has_classic_queue_mirroring_policy
    check_if_metadata_store_is_initialized check_if_metadata_store_is_initialized_with_data decommission_mqtt_node
    disable_vhost_deletion_protection enable_vhost_deletion_protection force_checkpoint grow_to_count
    has_reached_target_cluster_size hipe_compile list_amqp10_connections list_channel_interceptors
    list_operator_policies_with_classic_queue_mirroring list_policies_with_classic_queue_mirroring list_stream_tracking
    message_size_stats remove_classic_queue_mirroring_from_policies rename_cluster_node reset_offset rotate_logs
    set_channel_interceptor_priorities sole_connection_force_delete sole_connection_status sync_queue
    update_cluster_nodes queues_transfer_leadership streams_grow streams_shrink streams_transfer_leadership`),
  'they need a plugin that is not enabled on the test hosts': words(`
    add_signing_key add_super_stream add_uaa_key clear_auth_backend_cache consistent_hash_exchange_ring_state
    declare_shovel declare_upstream declare-sharded-queue delete-sharded-queue
    delete_shovel delete_super_stream federation_status list_mqtt_connections list_stomp_connections
    list_stream_connections list_stream_consumer_groups list_stream_consumers list_stream_group_consumers
    list_stream_publishers list_trust_store_certificates list_web_mqtt_connections refresh_trust_store
    restart_federation_link restart_shovel set_parameter clear_parameter generate_prometheus`),
  'they restart, stop, add or reset nodes, which test/upgrade-hosts and test/hosts/lifecycle.test.ts cover': words(`
    add-node create-cluster replace-node rolling-upgrade start-node stop-node force_boot force_reset force_standalone_khepri_boot
    change_cluster_node_type forget_cluster_node shutdown stop`),
  'test/hosts/repair-node.test.ts and test/hosts/support-bundle.test.ts run them': ['repair-node', 'support-bundle'],
  'they need no node, and test/commands/output-schema.test.ts runs them': ['output-schema'],
  'they need no node, and test/commands/generate-cluster.test.ts covers them': words(
    'generate_compose generate_kubernetes',
  ),
  'test/hosts/migrate-queues.test.ts runs them': words('run finish status resume abort history').map(
    (name) => `migrate-queues_${name}`,
  ),
  'test/hosts/message-files.test.ts runs such lines': ['dump-messages', 'load-messages'],
  'test/hosts/connect.test.ts runs such lines': ['connect', 'use-cluster'],
  'test/hosts/move-vhost.test.ts runs such lines': ['move-vhost'],
  'test/hosts/migration/changes.ts runs such lines': ['change-queue'],
  'test/hosts/scripts.test.ts runs such lines': ['await-queue'],
  'test/hosts/move-messages.test.ts runs such lines': ['move-messages'],
  'test/hosts/quorum-conversion.test.ts runs it': ['migrate-queues_plan'],
  'test/cli/shells.test.ts runs them in each shell': ['completion'],
  'they run until interrupted, or need a live connection name or a file on the node': words(`
    close_connection eval_file consume_event_stream log_tail_stream observer remote_shell`),
};

export interface Example {
  readonly name: string;
  readonly line: string;
  /** Why the example is parsed but not run. */
  readonly reason?: string;
}

/** All examples. Those of the story come first, in the story's order. */
export const examples: readonly Example[] = [
  ...story.flatMap((name) =>
    linesOf(name).map((line) => {
      const reason = leftOut.find(([, lines]) => lines.test(line))?.[0];
      return { name, line, ...(reason !== undefined && { reason }) };
    }),
  ),
  ...commands
    .filter(({ name }) => !story.includes(name))
    .flatMap(({ name }) => linesOf(name).map((line) => ({ name, line, reason: reasonOf(name) }))),
];

function linesOf(name: string): readonly string[] {
  const found = commands.find((each) => each.name === name);
  if (found === undefined) throw new Error(`there is no ${name}`);
  return found.definition.examples.filter((line) => !isCaption(line));
}

function reasonOf(name: string): string {
  const reason = Object.entries(notInStory).find(([, names]) => names.includes(name.replace(' ', '_')))?.[0];
  if (reason === undefined) throw new Error(`${name}: put its examples into the story, or say why they are not run`);
  return reason;
}
