import type { ConfigFinding } from './config-rules.js';
import { entersSpan, seriesOf } from './upgrade-path.js';

/** Names in the file enabled_plugins: `[rabbitmq_management,rabbitmq_mqtt].` */
export const pluginsOf = (enabledPlugins: string): readonly string[] =>
  [...enabledPlugins.replaceAll(/%.*/g, '').matchAll(/'([^']+)'|\w+/g)].map(([name, quoted]) => quoted ?? name);

/** Finds enabled plugins that the target treats differently or that must be installed for it manually. */
export function pluginFindings(plugins: readonly string[], from: string, to: string): readonly ConfigFinding[] {
  const crosses = (since: string): boolean => entersSpan({ since }, from, to);
  const applicable = changes.filter(({ plugin, since }) => plugins.includes(plugin) && crosses(since));
  const changed = applicable.map(({ plugin, level, problem, source }) => pluginFinding(level, plugin, problem, source));
  if (seriesOf(from) === seriesOf(to)) return changed;
  const thirdParty = plugins
    .filter((plugin) => !shipped.has(plugin) && !applicable.some((change) => change.plugin === plugin))
    .map((plugin) => {
      const problem = `does not ship with RabbitMQ: without a build for ${seriesOf(to)} the broker starts without it or does not boot`;
      if (!crosses('4.3.0')) return pluginFinding('warning', plugin, problem, 'docs/upgrade, docs/plugins');
      const source = 'docs/upgrade, docs/plugins, release notes 4.3.0';
      return pluginFinding('warning', plugin, `${problem}, and a plugin that uses Mnesia does not work`, source);
    });
  return [...changed, ...thirdParty];
}

const pluginFinding = (
  level: ConfigFinding['level'],
  plugin: string,
  problem: string,
  source: string,
): ConfigFinding => ({
  ...{ level, message: `plugin ${plugin} ${problem} (${source})`, source },
});

interface PluginChange {
  readonly plugin: string;
  readonly since: string;
  readonly level: ConfigFinding['level'];
  readonly problem: string;
  readonly source: string;
}

const changes: readonly PluginChange[] = [
  {
    ...{ plugin: 'rabbitmq_amqp1_0', since: '4.0.0', level: 'warning', source: 'release notes 4.0.1, 4.3.0' },
    problem:
      'has no effect any more: AMQP 1.0 is part of the broker. Once rabbitmq_4.0.0 is enabled, restart every node before 4.3',
  },
  {
    ...{ plugin: 'rabbitmq_amqp1_0', since: '4.3.0', level: 'warning', source: 'release notes 4.3.0' },
    problem:
      'is enabled: if it was already used on 3.13, every node must have been restarted since rabbitmq_4.0.0 was enabled',
  },
  {
    ...{ plugin: 'rabbitmq_delayed_message_exchange', since: '4.3.0', level: 'blocker' },
    ...{ problem: 'keeps its messages in Mnesia, which was removed', source: 'release notes 4.3.0, server#11304' },
  },
];

/**
 * Plugins shipped in RabbitMQ's packages, and their dependencies. Source: plugins.mk and deps/ of the tags v3.12.14 to
 * v4.3.5.
 */
const shipped: ReadonlySet<string> = new Set([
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
