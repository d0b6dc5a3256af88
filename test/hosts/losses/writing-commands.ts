const words = (all: string): readonly string[] =>
  all
    .trim()
    .split(/\s+/)
    .map((name) => name.replace(':', ' '));

/** Every command that can write to a cluster, in the order of the test. A command that undoes another follows it. */
export const writers = words(`
  add_vhost add_user change_password set_user_tags set_permissions set_permissions_globally set_topic_permissions
  set_user_limits set_vhost_limits set_vhost_tags update_vhost_metadata enable_vhost_deletion_protection
  disable_vhost_deletion_protection set_cluster_name set_global_parameter add_signing_key add_uaa_key
  declare_exchange declare_queue declare_binding declare_shovel declare_upstream set_parameter add_super_stream
  declare-sharded-queue publish_message get_messages dump-messages load-messages move-messages
  set_policy set_operator_policy update_policy remove_classic_queue_mirroring_from_policies set_stream_retention_policy
  import_definitions backup restore health change-queue migrate-queues:plan migrate-queues:run migrate-queues:resume
  migrate-queues:finish migrate-queues:abort move-vhost
  delete_member add_member delete_replica add_replica shrink grow grow_to_count streams:shrink streams:grow rebalance
  rebalance-leaders post_upgrade queues:transfer_leadership streams:transfer_leadership sync_queue cancel_sync_queue
  reclaim_quorum_memory force_checkpoint restart_stream restart_vhost reconcile_vhosts restart_shovel
  restart_federation_link activate_stream_consumer reset_offset sole_connection_force_delete decommission_mqtt_node
  enable_feature_flag plugins:disable plugins:set plugins:enable hipe_compile eval eval_file exec on-node force_gc rotate_logs
  set_log_level set_disk_free_limit set_vm_memory_high_watermark set_channel_interceptor_priorities
  deactivate_free_disk_space_monitoring activate_free_disk_space_monitoring enable_auth_attempt_source_tracking
  disable_auth_attempt_source_tracking reset_node_auth_attempt_metrics reset_stats_db clear_auth_backend_cache
  refresh_trust_store trace_on trace_off close_connection close_all_connections close_all_user_connections
  suspend_listeners resume_listeners drain revive drain-node
  restart-node rolling-restart rolling-upgrade repair-node stop-node start-node stop-cluster start-cluster
  stop_app stop shutdown start_app reset force_reset change_cluster_node_type rename_cluster_node
  update_cluster_nodes force_boot force_standalone_khepri_boot forget_cluster_node add-node create-cluster replace-node
  remove-node
  purge_queue clear_password clear_policy clear_operator_policy clear_global_parameter clear_parameter clear_user_limits
  clear_vhost_limits clear_topic_permissions clear_permissions delete_shovel delete_super_stream delete-sharded-queue
  delete_binding delete_queue delete_exchange delete_user delete_vhost join_cluster`);

/** Commands that change no cluster, although they declare neither `onlyReads` nor `repeatable`. */
export const readers = words(`
  authenticate_user await_online_nodes await_online_quorum_plus_one await_online_synchronized_mirror await_startup
  certificates check_if_new_quorum_queue_replicas_have_finished_initial_sync check_port_connectivity cipher_suites
  command_line_arguments connect consistent_hash_exchange_ring_state consume_event_stream coordinator_status discover_peers
  erlang_cookie_hash erlang_cookie_sources generate:compose is_booting list_channel_interceptors list_ciphers list_hashes
  list_network_interfaces list_trust_store_certificates log_tail log_tail_stream maybe_stuck message_size_stats
  metadata_store_status observer os_env peek plugins:directories plugins:is_enabled plugins:list remote_shell report
  resolve_hostname resolver_info runtime_thread_stats schema_info server_version sole_connection_status support-bundle
  tls_versions wait watch`);
