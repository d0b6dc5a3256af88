import type { Row, ToolName } from '../row.ts';

/** The argument counts of commands whose other rows do not test them. */
const counts: readonly (readonly [tool: ToolName, fewest: number, most: number, commands: string])[] = [
  ['rabbitmqctl', 0, 0, 'clear_vhost_limits environment list_global_parameters list_operator_policies list_parameters'],
  ['rabbitmqctl', 0, 0, 'list_permissions list_policies list_topic_permissions list_user_limits list_vhost_limits'],
  ['rabbitmqctl', 0, 0, 'node_health_check report restart_vhost status'],
  ['rabbitmqctl', 1, 1, 'cancel_sync_queue clear_global_parameter clear_operator_policy clear_password'],
  ['rabbitmqctl', 1, 1, 'clear_permissions enable_feature_flag list_user_permissions list_user_topic_permissions'],
  ['rabbitmqctl', 1, 1, 'enable_vhost_deletion_protection disable_vhost_deletion_protection set_vhost_limits'],
  ['rabbitmqctl', 1, 1, 'await_online_nodes sync_queue update_vhost_metadata'],
  ['rabbitmqctl', 1, 2, 'authenticate_user change_password clear_topic_permissions'],
  ['rabbitmqctl', 1, Number.POSITIVE_INFINITY, 'set_user_tags set_vhost_tags'],
  ['rabbitmqctl', 2, 2, 'clear_parameter clear_user_limits close_all_user_connections close_connection'],
  ['rabbitmqctl', 2, 2, 'set_global_parameter set_user_limits'],
  ['rabbitmqctl', 3, 3, 'set_operator_policy set_parameter'],
  ['rabbitmqctl', 4, 4, 'set_permissions_globally set_topic_permissions'],
  ['rabbitmq-diagnostics', 0, 0, 'alarms check_alarms check_certificate_expiration check_local_alarms check_running'],
  ['rabbitmq-diagnostics', 0, 0, 'check_if_any_deprecated_features_are_used check_port_connectivity'],
  ['rabbitmq-diagnostics', 0, 0, 'check_if_node_is_mirror_sync_critical check_if_node_is_quorum_critical'],
  [
    'rabbitmq-diagnostics',
    0,
    0,
    'check_virtual_hosts erlang_version is_running listeners log_location memory_breakdown',
  ],
  ['rabbitmq-diagnostics', 0, 0, 'check_if_metadata_store_is_initialized has_reached_target_cluster_size'],
  ['rabbitmq-diagnostics', 1, 1, 'check_for_quorum_queues_without_an_elected_leader check_port_listener'],
  ['rabbitmq-diagnostics', 1, 1, 'check_protocol_listener list_policies_that_match'],
  ['rabbitmq-queues', 1, 1, 'quorum_status rebalance shrink'],
  ['rabbitmq-queues', 2, 2, 'add_member grow'],
  ['rabbitmq-upgrade', 0, 0, 'await_online_quorum_plus_one await_online_synchronized_mirror post_upgrade'],
];

/** Runs each command with one argument too few and one too many. */
export const wordCountRows: readonly Row[] = counts.flatMap(([tool, fewest, most, commands]) =>
  commands
    .split(' ')
    .flatMap((command) =>
      [fewest - 1, most + 1]
        .filter((count) => count >= 0 && Number.isFinite(count))
        .map((count): Row => ({ argv: [command, ...Array<string>(count).fill('1')], tool, code: 64 })),
    ),
);
