import type { ConfigRule } from './config-settings.ts';
import { entersSpan, stricterHttpSpan, type VersionSpan } from './upgrade-path.ts';

/** What a version changes. `advice` follows `problem` after `separator`, by default a colon. */
export interface ConfigChange extends Pick<ConfigRule, 'level' | 'problem' | 'source'> {
  readonly advice?: string;
  readonly separator?: string;
}

/** Changes that the schemas do not show. A removed setting in advanced.config is ignored, and does not stop the boot. */
export const configRules: readonly (ConfigRule & ConfigChange)[] = [
  {
    since: '3.13.0',
    key: /^rabbitmq_mqtt\.subscription_ttl$/,
    names: ['rabbitmq_mqtt.subscription_ttl'],
    level: 'warning',
    problem: 'has no effect any more',
    advice: 'use max_session_expiry_interval_seconds, in seconds',
    source: 'release notes 3.13.0',
  },
  {
    since: '3.13.0',
    level: 'warning',
    when: (value) => value === 'true',
    key: /^(auth_ldap|rabbitmq_auth_backend_ldap)\.use_(ssl|starttls)$/,
    names: ['auth_ldap.use_ssl', 'auth_ldap.use_starttls'],
    problem: 'is on: with Erlang 26 the certificate of the LDAP server is verified unless verification is disabled',
    source: 'release notes 3.13.0',
  },
  {
    since: '4.0.0',
    level: 'warning',
    key: /^(rabbitmq_mqtt\.default_(user|pass)|rabbitmq_amqp1_0\.[^.]+|rabbit\.cluster_formation\.randomized_startup_delay_range)$/,
    names: [
      'rabbitmq_mqtt.default_user',
      'rabbitmq_mqtt.default_pass',
      'rabbitmq_amqp1_0.*',
      'rabbit.cluster_formation.randomized_startup_delay_range',
    ],
    problem: 'has no effect any more',
    source: 'release notes 4.0.1; schemas of v3.13.7 and v4.0.1',
  },
  {
    since: '4.1.0',
    key: /^(rabbit\.)?frame_max$/,
    names: ['frame_max'],
    level: 'blocker',
    when: (value) => isBelow(value, 8192),
    problem: 'is below 8192: every AMQP 0-9-1 client would be refused',
    source: 'release notes 4.1.0; rabbit_reader.erl of v4.1.0',
  },
  {
    since: '4.2.0',
    level: 'warning',
    when: (value) => !/^(rabbit_auth_backend_)?internal$/.test(value),
    key: /^auth_backends\.\d+(\.auth[nz])?$/,
    names: ['auth_backends.*'],
    problem:
      'may name a plugin backend: it is dropped unless that plugin is enabled, and the broker does not boot if no backend is left',
    source: 'release notes 4.2.0; rabbit_access_control.erl of v4.2.0',
  },
  {
    since: '4.2.0',
    key: /^rabbit\.auth_backends$/,
    names: ['rabbit.auth_backends'],
    level: 'warning',
    when: (value) => value !== '[rabbit_auth_backend_internal]',
    problem:
      'may name plugins: those that are not enabled are dropped, and the broker does not boot if no backend is left',
    source: 'release notes 4.2.0; rabbit_access_control.erl of v4.2.0',
  },
  {
    since: '4.3.0',
    key: /^(rabbit\.)?cluster_partition_handling(\.|$)/,
    names: ['cluster_partition_handling'],
    level: 'warning',
    problem: 'has no effect any more: Raft handles partitions',
    source: 'release notes 4.3.0',
  },
];

/** A changed default. Applies only if the key is not set. */
interface ConfigDefault extends VersionSpan, Omit<ConfigChange, 'level'> {
  /** The plugin that must be enabled for the default to matter. */
  readonly plugin?: string;
  readonly key: RegExp;
}

export const configDefaults: readonly ConfigDefault[] = [
  {
    since: '4.2.9',
    until: '4.3.0',
    againSince: '4.3.3',
    plugin: 'rabbitmq_auth_backend_oauth2',
    key: /^(auth_oauth2|rabbitmq_auth_backend_oauth2)\.require_exp$/,
    problem: 'OAuth 2 tokens without the claim exp will be refused',
    separator: '. ',
    advice:
      'To accept them, add {rabbitmq_auth_backend_oauth2, [{require_exp, false}]} to advanced.config. Set auth_oauth2.require_exp = false only after the upgrade: the running version does not boot with it',
    source: 'rabbit_auth_backend_oauth2.erl of v4.2.9',
  },
  {
    ...stricterHttpSpan,
    plugin: 'rabbitmq_mqtt',
    key: /^(rabbitmq_)?mqtt\.max_topic_filters_per_packet$/,
    problem:
      'an MQTT packet may have at most 512 topic filters (mqtt.max_topic_filters_per_packet) and 512 user properties (mqtt.max_user_properties_per_packet)',
    source: 'schemas of v4.3.8 and v4.4.1',
  },
  {
    since: '4.4.2',
    plugin: 'rabbitmq_stomp',
    key: /^(rabbitmq_)?stomp\.max_prefetch_count$/,
    problem: 'a STOMP subscription with a prefetch-count above 4,000 will be refused (stomp.max_prefetch_count)',
    source: 'rabbit_stomp_processor.erl of v4.4.2',
  },
  {
    since: '4.4.2',
    plugin: 'rabbitmq_auth_backend_http',
    key: /^(auth_http|rabbitmq_auth_backend_http)\.max_get_query_size$/,
    problem:
      'with auth_http.http_method = get, a login or access whose query exceeds 8,192 bytes will be refused (auth_http.max_get_query_size)',
    source: 'rabbit_auth_backend_http.erl of v4.4.2',
  },
];

/** Whether a size from rabbitmq.conf (`4096`, `4KB`) is below `limit` bytes. 0 means unlimited. */
function isBelow(value: string, limit: number): boolean {
  const [, digits, unit = ''] = /^(\d+)\s*([a-z]*)$/i.exec(value) ?? [];
  const factor = { '': 1, b: 1, kb: 1024 }[unit.toLowerCase()];
  if (digits === undefined || factor === undefined) return false;
  const size = Number(digits) * factor;
  return size > 0 && size < limit;
}

/** Names in the file enabled_plugins: `[rabbitmq_management,rabbitmq_mqtt].` */
export const pluginsOf = (enabledPlugins: string): readonly string[] =>
  [...enabledPlugins.replaceAll(/%.*/g, '').matchAll(/'([^']+)'|\w+/g)].map(([name, quoted]) => quoted ?? name);

export const pluginChangesBetween = (from: string, to: string): readonly PluginChange[] =>
  pluginChanges.filter((change) => entersSpan(change, from, to));

interface PluginChange extends ConfigChange, VersionSpan {
  readonly plugin: string;
  /** The plugin does nothing from this version on, so a node may come back without it. */
  readonly ends?: true;
}

export const pluginChanges: readonly PluginChange[] = [
  {
    plugin: 'rabbitmq_amqp1_0',
    since: '4.0.0',
    level: 'warning',
    source: 'release notes 4.0.1, 4.3.0',
    ends: true,
    problem: 'has no effect any more, because AMQP 1.0 is part of the broker. It can stay enabled',
    separator: '. ',
    advice:
      'If AMQP 1.0 clients connect, RabbitMQ demands a restart of nodes that had this plugin on 3.13: enable the feature flag rabbitmq_4.0.0, then restart every node once before you upgrade to 4.3 or later',
  },
  {
    plugin: 'rabbitmq_amqp1_0',
    since: '4.3.0',
    level: 'warning',
    source: 'release notes 4.3.0',
    ends: true,
    problem:
      'is enabled: if it was already used on 3.13, every node must have been restarted since rabbitmq_4.0.0 was enabled',
  },
  {
    plugin: 'rabbitmq_delayed_message_exchange',
    since: '4.3.0',
    level: 'blocker',
    ends: true,
    problem: 'keeps its messages in Mnesia, which was removed',
    separator: '. ',
    advice:
      'Wait until the delayed messages have reached their queues, then disable the plugin. From 4.4 on, a quorum queue can replace it: it delays a message until the time in its header x-opt-delivery-time, in ms since 1970',
    source: 'release notes 4.3.0, server#11304',
  },
  {
    plugin: 'rabbitmq_auth_backend_oauth2',
    since: '4.1.0',
    level: 'warning',
    source: 'release notes 4.1.0',
    problem: 'no longer has the default settings that logins with Entra and Auth0 relied on',
    advice: 'if you use one of these providers, configure it explicitly',
  },
  {
    plugin: 'rabbitmq_prometheus',
    since: '4.2.0',
    level: 'warning',
    source: 'release notes 4.2.0',
    problem: 'renames or drops Raft metrics',
    advice: 'update dashboards and alerts',
  },
  {
    plugin: 'rabbitmq_mqtt',
    since: '4.3.6',
    level: 'warning',
    source: 'server#17189',
    problem: 'retains at most 100,000 messages or 1 GiB in a virtual host by default',
  },
  {
    plugin: 'rabbitmq_auth_backend_oauth2',
    since: '4.4.0',
    level: 'warning',
    source: 'server#17363',
    problem: 'refuses a provider whose OpenID discovery names an http:// endpoint or another issuer, as UAA does',
    separator: '. ',
    advice:
      'For such a provider, set auth_oauth2.discovery.verify_https_endpoints or auth_oauth2.discovery.verify_issuer to false. The running version may not boot with these keys, so install them with --put',
  },
  {
    plugin: 'rabbitmq_stomp',
    since: '4.4.0',
    level: 'warning',
    source: 'reports of the release notes 4.4.0',
    problem: 'no longer builds on AMQP 0-9-1',
    advice: 'test its clients',
  },
  {
    ...stricterHttpSpan,
    plugin: 'rabbitmq_shovel',
    level: 'warning',
    source: 'release notes 4.3.8, 4.4.1',
    problem: 'lets only administrators declare a shovel with a URI that has neither host nor password, such as amqp://',
  },
  {
    plugin: 'rabbitmq_shovel',
    since: '4.4.1',
    level: 'warning',
    source: 'release notes 4.4.1',
    problem: "drops a message that exceeds the destination's max_message_size, instead of trying it again",
  },
];

/**
 * Plugins shipped in RabbitMQ's packages, and their dependencies. Source: plugins.mk and deps/ of the tags v3.12.14 to
 * v4.4.2.
 */
export const shippedPlugins: ReadonlySet<string> = new Set([
  ...['rabbitmq_amqp1_0', 'rabbitmq_amqp_client', 'amqp10_client', 'amqp_client', 'oauth2_client'],
  ...['rabbitmq_auth_backend_cache', 'rabbitmq_auth_backend_http', 'rabbitmq_auth_backend_internal_loopback'],
  ...['rabbitmq_auth_backend_ldap', 'rabbitmq_auth_backend_oauth2', 'rabbitmq_auth_mechanism_ssl'],
  ...['rabbitmq_aws', 'rabbitmq_peer_discovery_aws', 'rabbitmq_peer_discovery_common'],
  ...['rabbitmq_peer_discovery_consul', 'rabbitmq_peer_discovery_etcd', 'rabbitmq_peer_discovery_k8s'],
  ...['rabbitmq_consistent_hash_exchange', 'rabbitmq_event_exchange', 'rabbitmq_jms_topic_exchange'],
  ...['rabbitmq_random_exchange', 'rabbitmq_recent_history_exchange', 'rabbitmq_sharding'],
  ...['rabbitmq_federation', 'rabbitmq_federation_common', 'rabbitmq_federation_management'],
  ...['rabbitmq_federation_prometheus', 'rabbitmq_exchange_federation', 'rabbitmq_queue_federation'],
  ...['rabbitmq_shovel', 'rabbitmq_shovel_management', 'rabbitmq_shovel_prometheus'],
  ...['rabbitmq_management', 'rabbitmq_management_agent', 'rabbitmq_prometheus', 'rabbitmq_top', 'rabbitmq_tracing'],
  ...['rabbitmq_mqtt', 'rabbitmq_stomp', 'rabbitmq_stream', 'rabbitmq_stream_common', 'rabbitmq_stream_management'],
  ...['rabbitmq_web_dispatch', 'rabbitmq_web_mqtt', 'rabbitmq_web_mqtt_examples', 'rabbitmq_web_stomp'],
  ...['rabbitmq_web_stomp_examples', 'rabbitmq_trust_store', 'cowboy', 'cowlib'],
]);

/** The MQTT plugin checks its packet size at boot. */
export const mqttPacketLimit = {
  since: '4.1.0',
  name: 'mqtt.max_packet_size_authenticated',
  problem: 'is above max_message_size, and the MQTT plugin does not start with it',
};

/** Plugins can no longer use Mnesia. */
export const withoutMnesia = { since: '4.3.0' };
