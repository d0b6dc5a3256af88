/** A command line of the schema test. In `line`, `~` is a space, NODE the node, and `*` every column of the version. */
export interface OutputLine {
  readonly line: string;
  /** `both`: HTTP and the node tool can answer. `tool`: only the node tool. `own`: only rabbitctl has the command. */
  readonly route: 'both' | 'tool' | 'own';
  readonly since: string;
  readonly before: string;
}

const lines = (route: OutputLine['route'], text: string, since = '3.0.0', before = '9.0.0'): readonly OutputLine[] =>
  text.split(/[;\n]/).map((line) => ({ line: line.trim(), route, since, before }));

const pluginLists = 'list_mqtt_connections *; list_stomp_connections *';
const streamLists = 'list_stream_connections *; list_stream_consumers *; list_stream_publishers *';

export const outputLines: readonly OutputLine[] = [
  ...lines(
    'both',
    `list_queues *; list_exchanges *; list_bindings *; list_connections *; list_channels *; list_consumers *
    list_vhosts *; list_feature_flags *; list_users
    list_permissions; list_topic_permissions; list_user_permissions guest; list_user_topic_permissions guest
    list_policies; list_operator_policies; list_parameters; list_global_parameters
    list_vhost_limits; list_vhost_limits -p upstream; list_vhost_limits --global; shovel_status; federation_status
    status; cluster_status; alarms; listeners; erlang_version; server_version; version; is_running; log_location
    memory_breakdown; check_running`,
  ),
  ...lines('both', `list_user_limits --user guest; list_user_limits --global; list_node_auth_attempt_stats`, '3.10.0'),
  ...lines(
    'both',
    'list_deprecated_features *; list_policies_that_match orders; quorum_status quorum; list_web_mqtt_connections *; environment',
    '4.0.0',
  ),
  ...lines('both', 'list_stream_tracking events~é', '4.3.0'),
  ...lines('both', `${pluginLists}; ${streamLists}`, '4.0.0'),
  ...lines('tool', `quorum_status quorum; environment; ${pluginLists}`, '3.0.0', '4.0.0'),
  ...lines('tool', 'list_amqp10_connections', '3.0.0', '4.0.0'),
  ...lines('tool', streamLists, '3.10.0', '4.0.0'),
  ...lines(
    'tool',
    `list_unresponsive_queues; list_ciphers; list_hashes; tls_versions; certificates; cipher_suites
    cipher_suites --format erlang; command_line_arguments; consistent_hash_exchange_ring_state ring; discover_peers
    erlang_cookie_hash; erlang_cookie_sources; is_booting; list_network_interfaces; log_tail -N 2; maybe_stuck; report
    os_env; resolve_hostname localhost; resolver_info; runtime_thread_stats --sample-interval 1
    rebalance all; post_upgrade; grow NODE all; shrink NODE; eval {ok,"a"}.; exec [1,2]; eval_file /tmp/output.erl
    plugins list -v; plugins directories; plugins enable rabbitmq_stomp; plugins disable rabbitmq_top`,
  ),
  ...lines('tool', 'schema_info *', '3.0.0', '4.3.0'),
  ...lines('tool', 'peek quorum 1; stream_status events~é; stream_status events~é --tracking', '3.10.0'),
  ...lines(
    'tool',
    `list_stream_consumer_groups; list_stream_group_consumers --stream events~é --reference group~é
    metadata_store_status; coordinator_status`,
    '4.0.0',
  ),
  ...lines(
    'tool',
    `list_channel_interceptors; list_trust_store_certificates; message_size_stats; force_checkpoint
    grow_to_count 1 all; streams grow NODE all; streams shrink NODE`,
    '4.3.0',
  ),
  ...lines('tool', 'sole_connection_status', '4.4.0'),
  // Older versions do not show their authentication backends over HTTP.
  ...lines('own', 'describe-user guest --exchange amq.topic --routing-key a', '3.10.13'),
  ...lines(
    'own',
    `health; doctor; watch --for 1s; settings; list_clusters; version --client; autocomplete list_q; hash_password secret
    encode "a" phrase; encrypt_conf_value a phrase; generate haproxy; completion bash; get_messages quorum
    list_nodes *; describe-queue quorum; describe-exchange amq.direct --routing-key a
    publish_message --routing-key quorum --dry-run
    describe-user guest
    generate client-uris; generate kubernetes; health --every 1s --for 1s
    delete_exchange --pattern ring --dry-run; delete_binding --source ring --pattern . --dry-run
    delete_queue --pattern . --dry-run; purge_queue --pattern ^quorum --dry-run; delete_vhost --pattern . --dry-run
    generate keepalived --address 192.0.2.9 --interface eth0 --local 192.0.2.1 --peer 192.0.2.2
    update_policy --pattern . --priority 77 --dry-run --allow-message-loss
    export_definitions -; rebalance-leaders plan; rebalance-leaders --yes; rolling-restart status
    migrate-queues status; repair-node plan NODE; move-messages status; change-queue status
    move-vhost status
    list_connections --group-clients; list_channels publish_rate; list_queues publish_rate
    list_queues --group-shards; declare-sharded-queue plan split --shards 2; delete-sharded-queue plan split --if-exists`,
  ),
];

/** Lists that have no rows on the broker of the test. */
export const mayBeEmpty =
  /^(alarms|certificates|discover_peers|grow|streams grow|list_(unresponsive|amqp10|web_mqtt))|-p upstream/;

/** Keys whose values may differ between two calls, or between the statistics of HTTP and the node tool. */
export const changing =
  /^(memory|bytes|percentage|uptime|run_queue|processes|disk_free|file_descriptors|active_plugins|message|offset|(recv|send|auth_attempts|consumer_(util|cap)).*)$/;
