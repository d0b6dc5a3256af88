// Keys of rabbitmq.conf that a version removed or narrowed. Source: deps/*/priv/schema of RabbitMQ's release tags.
import { compareVersions } from './capabilities.ts';
import { type ConfigRule, isInterpolated } from './config-settings.ts';
import type { VersionSpan } from './upgrade-path.ts';

/** Matches keys as schemas write them: `$name` stands for one part, in which dots are escaped. */
function keyPattern(keys: readonly string[]): RegExp {
  const part = (name: string) => (name.startsWith('$') ? String.raw`(?:[^.\\]|\\.)+` : name);
  return new RegExp(`^(?:${keys.map((key) => key.split('.').map(part).join('\\.')).join('|')})$`);
}

/** Returns each name under each prefix. */
const under = (prefixes: readonly string[], ...names: readonly string[]): readonly string[] =>
  prefixes.flatMap((prefix) => names.map((name) => `${prefix}.${name}`));

const blocker = (span: VersionSpan, keys: readonly string[], problem: string): ConfigRule => ({
  ...span,
  key: keyPattern(keys),
  names: keys,
  level: 'blocker',
  problem,
  source: `schemas of v${span.since}`,
});

const removed = (since: string, keys: readonly string[], advice = 'remove it'): ConfigRule =>
  blocker({ since }, keys, `was removed, and the broker does not boot with it: ${advice}`);

const missing = (since: string, until: string, keys: readonly string[]): ConfigRule =>
  blocker(
    { since, until },
    keys,
    `is unknown to the target, and the broker does not boot with it: remove it until the node runs ${until} or later`,
  );

const narrowed = (
  span: VersionSpan,
  keys: readonly string[],
  refuses: (value: string) => boolean,
  problem: string,
  advice: string,
): ConfigRule => ({
  ...blocker(span, keys, `${problem}, and the broker does not boot with it: ${advice}`),
  when: (value) => !isInterpolated(value) && refuses(value),
});

/** cuttlefish 3.4 reads any text before a colon as a tag; 3.5, in RabbitMQ 4.1.4 and later, only a word. */
const looksTagged = (value: string, to: string): boolean =>
  !value.startsWith('encrypted:') && (compareVersions(to, '4.1.4') < 0 ? /:/ : /^\w+:/).test(value);

const colonAdvice = 'choose a value without a colon, or move the setting to advanced.config';

const readAsEncrypted = (span: VersionSpan, keys: readonly string[]): ConfigRule => ({
  ...blocker(span, keys, `has a colon, so the broker reads it as encrypted and does not boot: ${colonAdvice}`),
  when: looksTagged,
});

const readAsTagged = (since: string, keys: readonly string[]): ConfigRule => ({
  ...blocker(
    { since },
    keys,
    `has a colon, so the broker splits it into a tag and a value, and it may stop working: ${colonAdvice}`,
  ),
  level: 'warning',
  when: looksTagged,
});

const tlsOptions = [
  ...['ssl_options', 'definitions.tls', 'management.listener.ssl_opts'],
  ...under(['auth_http', 'auth_ldap', 'log.syslog', 'trust_store'], 'ssl_options'),
  ...under(['cluster_formation.consul', 'cluster_formation.etcd'], 'ssl_options'),
];

export const schemaRules: readonly ConfigRule[] = [
  missing('3.9.0', '3.10.0', ['auth_http.connection_timeout', 'auth_http.request_timeout']),
  removed('3.11.10', ['auth_oauth2.preferred_username_claims'], 'use auth_oauth2.preferred_username_claims.1'),
  narrowed(
    { since: '3.11.25', until: '3.12.0', againSince: '3.12.8' },
    ['raft.segment_max_entries'],
    (value) => Number(value) > 65_535,
    'is above 65535',
    'lower it',
  ),
  removed(
    '3.12.0',
    under(['management'], 'enable_uaa', 'uaa_client_id', 'uaa_client_secret', 'uaa_location'),
    'use management.oauth_*',
  ),
  removed('3.13.0', ['mqtt.subscription_ttl'], 'use mqtt.max_session_expiry_interval_seconds, in seconds'),
  narrowed(
    { since: '3.13.0' },
    ['disk_free_limit.absolute', 'vm_memory_high_watermark.absolute'],
    (value) => !/^[+-]?\d+$|\d[kmgtp]i?b?$/i.test(value),
    'is not a valid size',
    'write bytes, or digits and a unit without a space, such as 2GB',
  ),
  narrowed({ since: '4.0.0' }, ['classic_queue.default_version'], (value) => value === '1', 'is 1', 'set it to 2'),
  removed('4.0.0', under(['cluster_formation.randomized_startup_delay_range'], 'min', 'max')),
  removed(
    '4.0.0',
    ['mqtt.default_user', 'mqtt.default_pass', 'amqp1_0.default_user'],
    'use anonymous_login_user and anonymous_login_pass',
  ),
  removed('4.0.0', [
    ...under(['amqp1_0'], 'default_vhost', 'protocol_strict_mode'),
    ...under(['amqp1_0'], 'convert_amqp091_headers_to_app_props', 'convert_app_props_to_amqp091_headers'),
  ]),
  readAsEncrypted({ since: '4.0.0' }, ['default_pass', 'ssl_options.password', 'definitions.tls.password']),
  readAsTagged('4.0.0', [
    ...under(['auth_http.ssl_options', 'trust_store.ssl_options', 'default_users.$name'], 'password'),
    ...under(['auth_ldap.dn_lookup_bind', 'auth_ldap.other_bind'], 'password'),
    ...under(['management.listener.ssl_opts', 'management.ssl', 'web_mqtt.ssl', 'web_stomp.ssl'], 'password'),
  ]),
  removed('4.1.0', under(['cluster_formation.etcd.ssl_options'], 'dh', 'dhfile', 'fail_if_no_peer_cert')),
  ...tlsOptions.map((prefix) => removed('4.2.0', [`${prefix}.cacerts.$name`], `use ${prefix}.cacertfile`)),
  ...['timeout', 'link_batch_size', 'throttle_delay'].map((name) =>
    removed(
      '4.2.0',
      [`federation.shutdown.${name}`],
      `from 4.2.3 on use federation.exchanges.shutdown.${name} and federation.queues.shutdown.${name}; 4.2.0 to 4.2.2 have neither the old nor the new keys`,
    ),
  ),
  missing('4.2.0', '4.2.3', under(['federation.exchanges', 'federation.queues'], 'connection_close_timeout')),
  missing('4.2.0', '4.2.2', ['stream.replication.address_family']),
  readAsTagged('4.2.6', [
    ...under(['auth_ldap', 'log.syslog', 'cluster_formation.consul', 'cluster_formation.etcd'], 'ssl_options.password'),
    ...under(['cluster_formation'], 'aws.secret_key', 'consul.acl_token', 'etcd.password'),
    ...under(['management', 'management.oauth_resource_servers.$name'], 'oauth_client_secret'),
    ...['stomp.default_pass', 'tracing.password'],
  ]),
  readAsEncrypted({ since: '4.2.8', until: '4.3.0', againSince: '4.3.2' }, ['prometheus.ssl.password']),
  missing('4.3.0', '4.3.3', ['auth_oauth2.require_exp']),
  narrowed({ since: '4.3.0' }, ['cluster_formation.node_type'], (value) => value === 'ram', 'is ram', 'remove it'),
];

/** Keys whose value is a path, and what the broker requires of that file in order to boot. */
export interface FileRule extends VersionSpan {
  readonly key: RegExp;
  readonly names: readonly string[];
  readonly requires: 'readable' | 'pem';
}

const fileRule = (since: string, requires: FileRule['requires'], names: readonly string[]): FileRule => ({
  since,
  requires,
  names,
  key: keyPattern(names),
});

/** The strictest rule comes first. */
export const fileRules: readonly FileRule[] = [
  fileRule('4.3.0', 'pem', [
    ...under([...tlsOptions, 'cluster_formation.k8s.tls'], 'cacertfile', 'certfile', 'keyfile'),
    ...under(['management', 'prometheus', 'web_mqtt', 'web_stomp'], 'ssl.cacertfile', 'ssl.certfile', 'ssl.keyfile'),
    ...under(['auth_oauth2', 'auth_oauth2.oauth_providers.$name'], 'https.cacertfile', 'signing_keys.$id'),
    'cluster_formation.k8s.cert_path',
  ]),
  fileRule('3.13.2', 'readable', under(['cluster_formation.k8s'], 'cert_path', 'namespace_path', 'token_path')),
];
