import { describeVersionRange } from '../cluster/command-versions.js';
import type { CommandClass } from './base-command.js';
import { wholeClusterRequirements } from './whole-cluster-needs.js';

/** Lists a command's requirements, one per line: access to the node, user tag, plugin and version. */
export function commandRequirements(name: string, command: CommandClass): readonly string[] {
  const plugin = requiredPlugin(name);
  const versionRange = describeVersionRange(name);
  return [
    ...accessRequirements(name, command),
    ...(plugin === undefined ? [] : [`the plugin ${plugin}`]),
    ...(versionRange === undefined ? [] : [`RabbitMQ ${versionRange}`]),
  ];
}

function accessRequirements(name: string, { tool, section, nodeToolOnly, target }: CommandClass): readonly string[] {
  if (localCommands.includes(name)) return ['nothing: it runs locally'];
  if (section === 'whole_cluster') return wholeClusterRequirements(name);
  const ssh = `SSH to ${target === 'node' ? 'the node' : 'a node'}, with sudo`;
  if (nodeToolOnly === true) return [`${ssh}, to run ${tool}`];
  const http = overHttp(requiredTag(name));
  return tool === undefined ? [http] : [http, `if HTTP cannot answer: ${ssh}`];
}

const overHttp = (tag: string): string => `HTTP: rabbitmq_management, and a user with the tag ${tag}`;

const words = (all: string): readonly string[] => all.trim().split(/\s+/);

const localCommands = words(`
  autocomplete completion decode decrypt_conf_value encode encrypt_conf_value hash_password install-links settings`);

/**
 * Returns the lowest tag that the command's routes accept (rabbit_mgmt_wm_*: is_authorized_admin,
 * is_authorized_policies, is_authorized_monitor).
 */
export function requiredTag(name: string): string {
  if (administratorCommands.includes(name)) return 'administrator';
  if (policymakerCommands.includes(name)) return 'policymaker';
  return monitoringCommands.includes(name) ? 'monitoring' : 'management or higher';
}

const administratorCommands = words(`
  add_user change_password clear_password clear_user_limits delete_user list_user_limits list_users set_user_limits
  set_user_tags clear_permissions clear_topic_permissions list_permissions list_topic_permissions list_user_permissions
  list_user_topic_permissions set_permissions set_permissions_globally set_topic_permissions add_vhost delete_vhost
  set_vhost_limits set_vhost_tags update_vhost_metadata trace_on trace_off restart_vhost
  enable_vhost_deletion_protection disable_vhost_deletion_protection set_operator_policy clear_operator_policy
  export_definitions import_definitions set_cluster_name enable_feature_flag sync_queue rebalance
  close_connection close_all_connections close_all_user_connections add_member delete_member grow shrink environment
  post_upgrade reset_node_auth_attempt_metrics reset_stats_db restart_shovel restart_federation_link`);

const policymakerCommands = words(`
  set_policy clear_policy set_parameter clear_parameter list_parameters set_global_parameter clear_global_parameter
  list_global_parameters clear_vhost_limits delete_shovel`);

const monitoringCommands = words(`
  cluster_status status await_online_nodes memory_breakdown listeners log_location list_node_auth_attempt_stats
  list_mqtt_connections list_stomp_connections list_stream_connections
  list_web_mqtt_connections shovel_status federation_status`);

function requiredPlugin(name: string): string | undefined {
  return Object.entries(plugins).find(([, names]) => names.includes(name))?.[0];
}

/** Commands by plugin. Source: the applications that contain the command modules. */
const plugins: Readonly<Record<string, readonly string[]>> = {
  rabbitmq_stream: words(`
    activate_stream_consumer add_super_stream delete_super_stream list_stream_connections list_stream_consumer_groups
    list_stream_consumers list_stream_group_consumers list_stream_publishers list_stream_tracking reset_offset`),
  rabbitmq_auth_backend_oauth2: ['add_signing_key', 'add_uaa_key'],
  rabbitmq_auth_backend_cache: ['clear_auth_backend_cache'],
  rabbitmq_consistent_hash_exchange: ['consistent_hash_exchange_ring_state'],
  rabbitmq_mqtt: ['decommission_mqtt_node', 'list_mqtt_connections'],
  rabbitmq_web_mqtt: ['list_web_mqtt_connections'],
  rabbitmq_shovel: ['delete_shovel', 'restart_shovel', 'shovel_status'],
  rabbitmq_federation: ['federation_status', 'restart_federation_link'],
  rabbitmq_amqp1_0: ['list_amqp10_connections'],
  rabbitmq_stomp: ['list_stomp_connections'],
  rabbitmq_trust_store: ['list_trust_store_certificates', 'refresh_trust_store'],
  rabbitmq_management_agent: ['reset_stats_db'],
};
