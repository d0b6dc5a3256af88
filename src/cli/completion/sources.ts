import type { NameKind } from '../../cluster/live-names.ts';
import { policyKeys } from '../../versions/refusals/accepted-keys.ts';
import type { Argument, Flag } from '../flags/input.ts';
import { operatorPolicyDefinition, policyArguments } from '../flags/topology.ts';

/** The source of completions for one position in a command line. */
export type CompletionSource =
  | { readonly from: 'words'; readonly words: readonly string[] }
  | { readonly from: 'names'; readonly kind: NameKind | 'cluster' | 'node' }
  /** `or` also offers names, for an argument that may be a file or a name. */
  | { readonly from: 'files'; readonly or?: 'cluster' }
  | { readonly from: 'directories' }
  /** The keys of a JSON object that is being typed. */
  | { readonly from: 'keys'; readonly keys: readonly string[] }
  | { readonly from: 'nowhere' };

const words = (all: string): CompletionSource => ({ from: 'words', words: all.split(' ') });
const names = (kind: NameKind | 'cluster' | 'node'): CompletionSource => ({ from: 'names', kind });
const files: CompletionSource = { from: 'files' };
const nowhere: CompletionSource = { from: 'nowhere' };

const formatters = words(
  'table pretty_table csv json json_stream erlang string string_per_line inspect report encrypted_conf_value',
);

/**
 * Returns the source for an option's value: its declared choices, or else one chosen by its name and `otherFlags`.
 */
export function sourceOfFlag(
  name: string,
  { choices }: Flag,
  otherFlags: ReadonlyMap<string, string>,
): CompletionSource {
  if (choices !== undefined) return { from: 'words', words: choices };
  if (name === 'destination') return names(otherFlags.get('destination-type') === 'exchange' ? 'exchange' : 'queue');
  return flagSources[name] ?? nowhere;
}

/** Returns the source for an argument that follows `before`: what it declares, or else one chosen by its name. */
export function sourceOfArgument(name: string, spec: Argument, before: readonly string[]): CompletionSource {
  if (spec.verbatim === true && before.length > 0) return nowhere;
  if (spec.choices !== undefined) return { from: 'words', words: spec.choices };
  if (spec === policyArguments.definition) return { from: 'keys', keys: [...policyKeys.keys()] };
  if (spec === operatorPolicyDefinition)
    return { from: 'keys', keys: [...policyKeys].flatMap(([key, { operator }]) => (operator ? key : [])) };
  return spec.names === undefined ? (argumentSources[name] ?? nowhere) : names(spec.names);
}

const flagSources: Readonly<Record<string, CompletionSource>> = {
  node: names('node'),
  nodes: names('node'),
  'preferred-leader-node': names('node'),
  cluster: names('cluster'),
  vhost: names('vhost'),
  'only-vhost': names('vhost'),
  policy: names('policy'),
  user: names('user'),
  username: names('user'),
  exchange: names('exchange'),
  source: names('exchange'),
  stream: names('queue'),
  formatter: formatters,
  'apply-to': words('all queues exchanges classic_queues quorum_queues streams'),
  unit: words('bytes KB MB GB TB KiB MiB GiB TiB'),
  membership: words('promotable voter non_voter'),
  'destination-type': words('queue exchange'),
  'queue-type': words('classic quorum stream'),
  'default-queue-type': words('classic quorum stream'),
  'object-type': words('queue exchange'),
  type: words('direct fanout topic headers'),
  'leader-locator': words('client-local balanced'),
  'hashing-algorithm': words('sha256 sha512 md5 pbkdf2_sha256'),
  'backup-dir': { from: 'directories' },
  config: files,
  definitions: files,
  queue: names('queue'),
  queues: names('queue'),
  'on-change': files,
  record: files,
  replay: files,
  report: files,
  'hook-before': files,
  'hook-after': files,
  'password-file': files,
  'admin-password-file': files,
  'guest-password-file': files,
  'source-password-file': files,
  'destination-password-file': files,
  'upstream-password-file': files,
  'source-queue': names('queue'),
  'destination-queue': names('queue'),
  'source-exchange': names('exchange'),
  'destination-exchange': names('exchange'),
  'token-file': files,
  ca: files,
  cert: files,
  key: files,
  import: files,
  file: files,
  'pem-file': files,
  packages: files,
};

/** The plugins shipped with RabbitMQ. HTTP lists only enabled ones. */
const plugins = words(
  `rabbitmq_amqp1_0 rabbitmq_auth_backend_cache rabbitmq_auth_backend_http rabbitmq_auth_backend_ldap
  rabbitmq_auth_backend_oauth2 rabbitmq_auth_mechanism_ssl rabbitmq_consistent_hash_exchange rabbitmq_event_exchange
  rabbitmq_federation rabbitmq_federation_management rabbitmq_federation_prometheus rabbitmq_jms_topic_exchange
  rabbitmq_management rabbitmq_management_agent rabbitmq_mqtt rabbitmq_peer_discovery_aws rabbitmq_peer_discovery_consul
  rabbitmq_peer_discovery_etcd rabbitmq_peer_discovery_k8s rabbitmq_prometheus rabbitmq_random_exchange
  rabbitmq_recent_history_exchange rabbitmq_sharding rabbitmq_shovel rabbitmq_shovel_management rabbitmq_shovel_prometheus
  rabbitmq_stomp rabbitmq_stream rabbitmq_stream_management rabbitmq_top rabbitmq_tracing rabbitmq_trust_store
  rabbitmq_web_mqtt rabbitmq_web_stomp`.replaceAll(/\s+/g, ' '),
);

const argumentSources: Readonly<Record<string, CompletionSource>> = {
  plugin: plugins,
  cluster: names('cluster'),
  queue: names('queue'),
  queue_name: names('queue'),
  quorum_queue: names('queue'),
  stream: names('queue'),
  exchange: names('exchange'),
  vhost: names('vhost'),
  username: names('user'),
  policy: names('policy'),
  node: names('node'),
  nodes: names('node'),
  member: names('node'),
  seed_node: names('node'),
  oldnode1: names('node'),
  feature_flag: names('feature-flag'),
  tag: words('administrator monitoring policymaker management impersonator'),
  component_name: words('shovel federation-upstream federation-upstream-set'),
  strategy: words('all even'),
  type: words('all classic quorum stream'),
  'disc|ram': words('disc ram'),
  'limit_type|all': words('all max-connections max-channels'),
  log_level: words('debug info warning error critical none'),
  shell: words('bash zsh fish powershell'),
  file: files,
  file_path: files,
  pidfile: files,
  first: { from: 'files', or: 'cluster' },
  second: { from: 'files', or: 'cluster' },
  directory: { from: 'directories' },
  dir: { from: 'directories' },
};
