// Which key of advanced.config a setting of rabbitmq.conf becomes. Source: the schemas of 3.13 and 4.3.

/** Returns the keys that a setting may become, such as `rabbit.ssl_options`. It lacks some rarely used exceptions. */
export function applicationKeysOf(name: string): readonly string[] {
  if (name === 'net_ticktime') return ['kernel.net_ticktime'];
  const [first = '', ...rest] = name.split('.');
  const plugin = applications[first];
  const [application, parts] = plugin === undefined ? ['rabbit', [first, ...rest]] : [plugin, rest];
  const path = parts.join('.');
  const exception = exceptions.find(([pattern]) => pattern.test(path));
  if (exception !== undefined) return [`${application}.${path.replace(...exception).replaceAll('.', '_')}`];
  return parts.map((_, index) => `${application}.${parts.slice(0, index + 1).join('_')}`);
}

/** By the first part of a setting's name. All other settings belong to `rabbit`. */
const applications: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    'management management_agent prometheus mqtt stomp stream web_mqtt web_stomp shovel trust_store'
      .split(' ')
      .map((name) => [name, `rabbitmq_${name}`]),
  ),
  ...Object.fromEntries(
    ['ldap', 'http', 'oauth2', 'cache'].map((name) => [`auth_${name}`, `rabbitmq_auth_backend_${name}`]),
  ),
  raft: 'ra',
};

/** Patterns for the name without its application, and the key. */
const exceptions: readonly (readonly [RegExp, string])[] = [
  [/^listeners\.(tcp|ssl)\b.*/, '$1_listeners'],
  [/^num_acceptors\.(tcp|ssl)$/, 'num_$1_acceptors'],
  [/^(tcp|ssl)\..*/, '$1_config'],
  [/^cluster_formation\.classic_config\.nodes\b.*/, 'cluster_nodes'],
  [/^deprecated_features\.permit\..*/, 'permit_deprecated_features'],
  [/^quorum_queue\.initial_cluster_size$/, 'quorum_cluster_size'],
  [/^quorum_queue\.(\w+)$/, 'quorum_$1'],
  [/^log\.dir$/, 'log_root'],
  [/^max_connections$/, 'connection_max'],
  [/^max_channels_per_connection$/, 'channel_max'],
];
