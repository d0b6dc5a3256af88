import { hasFeature } from '../../src/versions/capabilities.ts';
import type { Tag } from './tagged-users.ts';

/** An HTTP request by the lab's administrator. The target of a DELETE may be missing. */
export type Request = readonly [method: string, path: string, body?: unknown];

export interface Line {
  /** Setup requests, repeated after each user who was allowed to run the command. */
  readonly before?: readonly Request[];
  /** A path that must return a non-empty list after the setup. */
  readonly listed?: string;
  /** The command closes the administrator's connection, so the setup opens one. */
  readonly closes?: true;
  /** The exit code for a permitted user; 0 by default. */
  readonly result?: number;
  /** The first version that answers over HTTP; `never` if the node tool always answers. */
  readonly overHttp?: string;
  /** The first version that needs the node tool again. */
  readonly overHttpUntil?: string;
  /**
   * The required tag, if it differs from the one in `help` (src/cli/help/requirements.ts). May be given per version.
   */
  readonly tag?: Tag | Readonly<Record<string, Tag>> | ((version: string) => Tag | undefined);
  /** Another tag that the error may name, because an earlier or later request of the command needs it. */
  readonly mayName?: Tag;
  /** The command needs SSH as well as HTTP. Every test user has SSH access. */
  readonly needsSsh?: true;
}

export type Lines = Readonly<Record<string, Line>>;

const user: Request = ['PUT', 'users/w', { password: 'w', tags: '' }];
const vhost: Request = ['PUT', 'vhosts/w', {}];
const permissions: Request = ['PUT', 'permissions/%2F/w', { configure: '', write: '', read: '' }];
const topic: Request = ['PUT', 'topic-permissions/%2F/w', { exchange: 'amq.topic', write: '', read: '' }];
const userLimit: Request = ['PUT', 'user-limits/w/max-connections', { value: 7 }];
const vhostLimit: Request = ['PUT', 'vhost-limits/%2F/max-connections', { value: 700 }];
const global: Request = ['PUT', 'global-parameters/w', { value: 7 }];
const limits = { pattern: '^w$', definition: { 'max-length': 7 }, 'apply-to': 'queues' };
const mirrors = { ...limits, definition: { 'ha-mode': 'all' } };
const queue: Request = ['PUT', 'queues/%2F/w', { durable: true }];
const quorumQueue: Request = ['PUT', 'queues/%2F/w', { durable: true, arguments: { 'x-queue-type': 'quorum' } }];
const exchange: Request = ['PUT', 'exchanges/%2F/w', { type: 'topic', durable: true }];
const binding: Request = ['POST', 'bindings/%2F/e/amq.topic/q/w', { routing_key: 'k' }];
const gone = (path: string): Request => ['DELETE', path];
const unprotected = gone('vhosts/w/deletion/protection');
const ends = { 'src-uri': 'amqp://', 'src-queue': 'w', 'dest-uri': 'amqp://', 'dest-queue': 'w' };
const shovel: Request = [
  ...(['PUT', 'parameters/shovel/%2F/w'] as const),
  { value: { 'src-protocol': 'amqp091', 'dest-protocol': 'amqp091', ...ends } },
];

/** Fails for every user, because RabbitMQ no longer mirrors queues. */
const mirrorsNothing: Line = { result: 69 };

/** Command lines that change nothing, separated by semicolons. */
/** For a command of policymakers that later versions leave to administrators. */
const administratorWith = (feature: Parameters<typeof hasFeature>[1]): Line => ({
  tag: (version) => (hasFeature(version, feature) ? 'administrator' : undefined),
  mayName: 'policymaker',
});

/** The same releases stopped policymakers from writing limits as a parameter. */
const limitsByAdministrator = administratorWith('direct_uris_only_for_administrators');

export const reads: Lines = {
  ...each(`
    await_online_nodes 1; check_for_quorum_queues_without_an_elected_leader .*;
    check_if_any_deprecated_features_are_used; check_if_metadata_store_is_initialized;
    check_if_metadata_store_is_initialized_with_data; erlang_version;
    export_definitions -; federation_status; get_messages tagged; has_reached_target_cluster_size;
    describe-queue tagged; describe-exchange amq.direct --routing-key a; list_nodes;
    list_bindings; describe-user guest;
    list_deprecated_features; list_exchanges; list_node_auth_attempt_stats;
    list_operator_policies; list_parameters; list_permissions; list_policies; list_policies_that_match tagged;
    list_queues name messages; list_topic_permissions; list_user_limits; list_user_permissions guest;
    list_user_topic_permissions guest; list_users; list_vhost_limits; list_vhosts;
    listeners; log_location; memory_breakdown; node_health_check; ping; server_version; shovel_status; status;
    version`),
  ...each(
    `list_mqtt_connections; list_stomp_connections; list_stream_connections;
    list_web_mqtt_connections; list_amqp10_connections`,
    { overHttp: '4.0.0' },
  ),
  ...each(
    `await_online_quorum_plus_one; check_certificate_expiration; check_if_node_is_quorum_critical;
    await_online_synchronized_mirror; check_if_node_is_mirror_sync_critical; check_protocol_listener amqp`,
    { overHttp: '3.8.10' },
  ),
  ...each('list_channels name user; list_connections; list_consumers queue_name consumer_tag'),
  ...each('list_stream_consumers; list_stream_publishers', { overHttp: '4.0.0' }),
  'list_vhost_limits --global': { tag: 'monitoring' },
  // 3.8.9 lacks these HTTP health checks, so the commands read the node statistics, which need the monitoring tag.
  ...each('alarms; await_startup; check_alarms; check_port_listener 5672; check_running; is_running', {
    tag: { '3.8.9': 'monitoring' },
  }),
  check_virtual_hosts: {
    tag: (version) =>
      version === '3.8.9' || !hasFeature(version, 'unfiltered_health_checks') ? 'monitoring' : undefined,
  },
  check_local_alarms: { tag: { '3.8.9': 'monitoring' }, overHttpUntil: '4.3.0' },
  'list_user_limits --global': { tag: { '3.10.8': 'management', '4.0.5': 'management' } },
  list_global_parameters: administratorWith('mqtt_parameters_only_for_administrators'),
  // These versions show feature flags only to administrators.
  cluster_status: { tag: { '3.8.9': 'administrator', '3.10.8': 'administrator' }, mayName: 'monitoring' },
  list_feature_flags: { tag: { '3.8.9': 'administrator', '3.10.8': 'administrator' } },
  ...each('environment', { overHttp: '3.10.13' }),
  ...each('list_stream_tracking tagged-stream; quorum_status tagged-raft', { overHttp: '3.13.7' }),
  ...each(
    `check_if_new_quorum_queue_replicas_have_finished_initial_sync; check_port_connectivity; list_ciphers; list_hashes;
    list_stream_consumer_groups; list_stream_group_consumers --stream tagged-stream --reference nobody;
    list_unresponsive_queues; stream_status tagged-stream`,
    { overHttp: 'never' },
  ),
  ...each(
    `check_if_cluster_has_classic_queue_mirroring_policy; list_policies_with_classic_queue_mirroring;
    list_operator_policies_with_classic_queue_mirroring; remove_classic_queue_mirroring_from_policies`,
    mirrorsNothing,
  ),
};

/** Command lines that change something. Each works on objects from its own setup. */
export const writes: Lines = {
  'await-queue awaited --empty': { before: [['PUT', 'queues/%2F/awaited', { durable: true }]] },
  'add_user w w': { before: [gone('users/w')] },
  'authenticate_user w w': { before: [user], tag: 'none' },
  'change_password w other': { before: [user] },
  'clear_password w': { before: [user] },
  'set_user_tags w management': { before: [user] },
  'set_permissions w .* .* .*': { before: [user] },
  'set_permissions_globally w .* .* .*': { before: [user] },
  'clear_permissions w': { before: [user, permissions] },
  'set_topic_permissions w amq.topic .* .*': { before: [user, permissions] },
  'clear_topic_permissions w': { before: [user, permissions, topic] },
  'set_user_limits w {"max-connections":5}': { before: [user] },
  'clear_user_limits w all': { before: [user, userLimit] },
  'delete_user w': { before: [user] },
  'add_vhost w': { before: [unprotected, gone('vhosts/w')] },
  'set_vhost_tags w one': { before: [vhost] },
  'update_vhost_metadata w --description mine': { before: [vhost] },
  'restart_vhost -p w': { before: [vhost] },
  'trace_on -p w': { before: [vhost] },
  'trace_off -p w': { before: [vhost] },
  'enable_vhost_deletion_protection w': { before: [vhost] },
  'disable_vhost_deletion_protection w': { before: [vhost, ['POST', 'vhosts/w/deletion/protection']] },
  'delete_vhost w': { before: [vhost, unprotected] },
  'set_vhost_limits {"max-connections":500}': limitsByAdministrator,
  clear_vhost_limits: { ...limitsByAdministrator, before: [vhostLimit] },
  'set_parameter vhost-limits limits {"max-connections":500}': limitsByAdministrator,
  'clear_parameter vhost-limits limits': { ...limitsByAdministrator, before: [vhostLimit] },
  'set_global_parameter w 7': {},
  'import_definitions DEFINITIONS': {},
  'clear_global_parameter w': { before: [global] },
  'set_policy w ^w$ {"max-length":7}': {},
  'update_policy w --set max-length=8': { before: [['PUT', 'policies/%2F/w', limits]] },
  'clear_policy w': { before: [['PUT', 'policies/%2F/w', limits]] },
  'set_operator_policy w ^w$ {"max-length":7}': {},
  'clear_operator_policy w': { before: [['PUT', 'operator-policies/%2F/w', limits]] },
  'declare_queue w': { before: [gone('queues/%2F/w')] },
  'purge_queue w': { before: [queue] },
  'publish_message --routing-key w --payload x': { before: [queue] },
  'declare_binding --source amq.topic --destination w --routing-key k': { before: [queue] },
  'delete_binding --source amq.topic --destination w --routing-key k': { before: [queue, binding] },
  'sync_queue w': { before: [['PUT', 'policies/%2F/w', mirrors], queue] },
  // HTTP does not report whether a synchronisation was running.
  'cancel_sync_queue w': { before: [['PUT', 'policies/%2F/w', mirrors], queue], overHttp: 'never' },
  'delete_queue w': { before: [gone('policies/%2F/w'), queue] },
  'add_super_stream orders --partitions 1': {
    before: [gone('exchanges/%2F/orders'), gone('queues/%2F/orders-0')],
    overHttp: '4.1.1',
  },
  'declare_exchange w --type topic': { before: [gone('exchanges/%2F/w')] },
  'delete_exchange w': { before: [exchange] },
  'add_member w NODE': { before: [gone('queues/%2F/w'), quorumQueue], overHttp: '3.12.1' },
  'delete_member w NODE': { before: [gone('queues/%2F/w'), quorumQueue], result: 69, overHttp: '3.12.1' },
  'grow NODE all': { overHttp: '3.12.1' },
  'shrink NODE': { overHttp: '3.12.1' },
  'rebalance all': {},
  post_upgrade: {},
  'enable_feature_flag quorum_queue': {},
  'set_cluster_name NODE': {},
  // Later versions let only administrators give a URI without a host.
  'declare_shovel w --source-queue w --destination-exchange amq.fanout --source-uri amqp://localhost:1 --destination-uri amqp://localhost:1':
    { before: [gone('parameters/shovel/%2F/w')] },
  'declare_upstream w --uri amqp://localhost:1': { before: [gone('parameters/federation-upstream/%2F/w')] },
  'delete_shovel w': { before: [shovel], listed: 'shovels' },
  'restart_shovel w': {
    before: [shovel],
    listed: 'shovels',
    tag: { '3.8.9': 'monitoring', '3.10.8': 'monitoring', '4.0.5': 'monitoring' },
    mayName: 'administrator',
  },
  // Listing the links shows that this one is missing, and needs only the monitoring tag.
  'restart_federation_link none': { result: 69, tag: 'monitoring', mayName: 'administrator' },
  'close_connection CONNECTION over': { closes: true },
  'close_all_connections over': { closes: true },
  'close_all_user_connections ADMINISTRATOR over': { closes: true, overHttp: '3.10.8' },
  reset_node_auth_attempt_metrics: { tag: { '3.10.8': 'monitoring', '4.0.5': 'monitoring' } },
  reset_stats_db: {},
};

/** Commands for a whole cluster. */
export const wholeCluster: Lines = {
  ...each(
    'generate haproxy; generate nginx; generate prometheus; generate client-uris; health; watch --interval 500ms --for 1s',
    {
      tag: 'monitoring',
    },
  ),
  // A downgrade is blocked on every version.
  'check-upgrade --to 3.8.0': { result: 69 },
  'diff-definitions DEFINITIONS': { tag: 'administrator', result: 1 },
  'rebalance-leaders --yes': { tag: 'administrator' },
  'rebalance-leaders plan': { tag: 'administrator' },
  ...each('rolling-restart plan; rolling-restart status; restart-node plan NODE; stop-cluster plan', {
    tag: 'administrator',
    needsSsh: true,
  }),
  // The backup itself needs more rights than its plan.
  'backup plan DIRECTORY/backup': { tag: 'monitoring', mayName: 'administrator', needsSsh: true },
  // The plan is blocked: a single node has no peer to take over its queue leaders.
  'drain-node plan NODE': { tag: 'administrator', needsSsh: true, result: 69 },
};

function each(lines: string, how: Line = {}): Lines {
  return Object.fromEntries(lines.split(';').map((line) => [line.trim().replaceAll(/\s+/g, ' '), how]));
}
