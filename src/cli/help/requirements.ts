import { describeVersionRange } from '../../cluster/command-versions.js';
import type { CommandClass } from '../command.js';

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
  autocomplete completion decode decrypt_conf_value encode encrypt_conf_value hash_password install-links settings
  output-schema`);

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
  list_global_parameters clear_vhost_limits delete_shovel declare_shovel declare_upstream`);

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
  rabbitmq_consistent_hash_exchange: ['consistent_hash_exchange_ring_state', 'declare-sharded-queue'],
  rabbitmq_mqtt: ['decommission_mqtt_node', 'list_mqtt_connections'],
  rabbitmq_web_mqtt: ['list_web_mqtt_connections'],
  rabbitmq_shovel: ['declare_shovel', 'delete_shovel', 'restart_shovel', 'shovel_status'],
  rabbitmq_federation: ['declare_upstream', 'federation_status', 'restart_federation_link'],
  rabbitmq_amqp1_0: ['list_amqp10_connections'],
  rabbitmq_stomp: ['list_stomp_connections'],
  rabbitmq_trust_store: ['list_trust_store_certificates', 'refresh_trust_store'],
  rabbitmq_management_agent: ['reset_stats_db'],
};

/** Lists a whole-cluster command's requirements, one per line, in order of use. */
function wholeClusterRequirements(name: string): readonly string[] {
  const [first = ''] = name.split(/[ :]/);
  const needs = requirementsByCommand[name.replace(':', ' ')] ?? requirementsByCommand[first];
  if (needs === undefined) throw new Error(`${name}: add its requirements to help/requirements.ts`);
  return needs;
}

/** Returns the lowest tag sufficient for the whole command. */
export const tagOfWholeCluster = (name: string): string =>
  wholeClusterRequirements(name).some((line) => line.includes('the tag administrator'))
    ? 'administrator'
    : 'monitoring';

const http = (tag: string, nodes: string): string =>
  `HTTP to ${nodes}: rabbitmq_management, a user with the tag ${tag}`;

/** Stopping and starting services and writing files need root or passwordless sudo. */
const rootSsh = (nodes: string): string => `SSH to ${nodes}, as root or with passwordless sudo`;

const everyNode = 'every node';
const deadNodeException = 'neither for a dead node, with --allow-unreached-node';
const adminHttp = http('administrator', everyNode);
const restartRequirements = [adminHttp, rootSsh(everyNode)];
/** Not needed for a node that is down or not in a cluster. */
const runDetection = `if the cluster is running, to detect an operation in progress: ${http('administrator', 'one node')}`;
const monitoringRequirements = [http('monitoring', 'the nodes')];

const requirementsByCommand: Readonly<Record<string, readonly string[]>> = {
  'rolling-upgrade': [
    ...restartRequirements,
    'apt or dnf on the nodes, with repositories that have the version; or custom commands (--install-command)',
  ],
  'rolling-restart': restartRequirements,
  'restart-node': restartRequirements,
  'drain-node': [adminHttp, rootSsh('the node to drain')],
  'create-cluster': [
    http('administrator', 'the first node'),
    rootSsh(everyNode),
    'the same RabbitMQ version installed and running on every node, or --install',
    'ports 4369 and 25672 open between all nodes, both ways',
  ],
  'add-node': [
    http('administrator', 'every member'),
    rootSsh('the members and the new node'),
    'the same RabbitMQ version installed and running on the new node, or --install',
    'ports 4369 and 25672 open between all nodes, both ways',
  ],
  'remove-node': [http('administrator', 'every remaining node'), rootSsh(everyNode), deadNodeException],
  'replace-node': [
    http('administrator', 'every remaining node'),
    rootSsh('the members and the new node'),
    deadNodeException,
    'the same RabbitMQ version installed and running on the new node',
    'ports 4369 and 25672 open between all nodes, both ways',
  ],
  'stop-cluster': restartRequirements,
  'start-cluster': [rootSsh(everyNode), `once the nodes are up, ${adminHttp}`],
  'start-node': [rootSsh('the node to start'), runDetection],
  'stop-node': [rootSsh('the node to stop'), runDetection],
  backup: [adminHttp, `${rootSsh(everyNode)}`, 'a new or empty local directory'],
  restore: [
    `with --definitions and --configuration: ${adminHttp}`,
    `with --configuration and --data: ${rootSsh(everyNode)}`,
    'with --data: the same RabbitMQ series installed and stopped on every node',
  ],
  'diff-definitions': ['for files: nothing', `for each cluster: ${http('administrator', 'one node')}`],
  'rebalance-leaders': [
    http('administrator', 'one node'),
    'with --type or a pattern: SSH to a node, with sudo, to run rabbitmq-queues',
  ],
  health: [
    `${http('monitoring', everyNode)}; administrator shows more`,
    'SSH to every node, with sudo, for clocks and for checks that old versions lack over HTTP; otherwise these are skipped',
  ],
  'declare-sharded-queue': [http('administrator', 'one node')],
  'delete-sharded-queue': [http('administrator', 'one node')],
  'migrate-queues plan': [
    adminHttp,
    'before 3.10.13: SSH to every node, with sudo, to read its settings; otherwise that check is skipped',
    'with --measure: the plugin rabbitmq_shovel',
  ],
  'migrate-queues': [adminHttp, 'the plugin rabbitmq_shovel; for a new virtual host, rabbitmq_federation too'],
  'migrate-queues status': [adminHttp],
  'migrate-queues history': ['the journals on this machine'],
  watch: monitoringRequirements,
  generate: monitoringRequirements,
  'generate compose': ['a new or empty local directory', 'to start the result: Docker with Compose'],
  'generate kubernetes': ['to apply the result: Kubernetes with the RabbitMQ Cluster Operator'],
  doctor: ['HTTP, SSH and sudo, where available: it reports which of them fail'],
  'check-config': [rootSsh('the node'), 'Linux namespaces, overlayfs and 1 GiB of available memory on its machine'],
  'on-node': ['SSH to the node, with sudo'],
};
