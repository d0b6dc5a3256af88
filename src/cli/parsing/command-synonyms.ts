/**
 * Maps another tool's syntax to the rabbitctl command and its leading arguments: `list queues` (rabbitmqadmin v1),
 * `queues list` (v2), `cluster NODE` (rabbitmqctl up to 2.8), `get pods` (kubectl). Returns undefined if nothing matches.
 */
export function translateSynonym(typed: readonly string[], names: readonly string[]): string | undefined {
  const [first = '', second = ''] = typed.map((word) => word.toLowerCase().replaceAll('-', '_'));
  const phrase = findPhrase(`${first} ${second}`, names);
  if (phrase !== undefined) return phrase;
  for (const [one, other] of [[first, second], ...splits(first)]) {
    const found = findByVerbAndNoun(one, other, names) ?? findByVerbAndNoun(other, one, names);
    if (found !== undefined) return found;
  }
  return findPhrase(first, names);
}

function findPhrase(typed: string, names: readonly string[]): string | undefined {
  const phrase = Object.hasOwn(phrases, typed) ? phrases[typed] : undefined;
  return phrase !== undefined && names.some((name) => `${phrase} `.startsWith(`${name} `)) ? phrase : undefined;
}

/** Returns the split at each underscore: `queues_list` gives `queues` and `list`. */
function splits(word: string): readonly (readonly [string, string])[] {
  const parts = word.split('_');
  return parts.slice(1).map((_, index) => [parts.slice(0, index + 1).join('_'), parts.slice(index + 1).join('_')]);
}

function findByVerbAndNoun(verb = '', noun = '', names: readonly string[]): string | undefined {
  if (noun === '' || !Object.hasOwn(verbs, verb)) return undefined;
  const candidates = (verbs[verb] ?? []).flatMap((synonym) => nounForms(noun).map((form) => `${synonym}_${form}`));
  return candidates.flatMap((name) => [name, name.replaceAll('_', '-')]).find((name) => names.includes(name));
}

/** Returns the noun with its singular and plural: `policy`, `policies`. */
function nounForms(noun: string): readonly string[] {
  const singular = noun.replace(/ies$/, 'y').replace(/s$/, '');
  const plural = noun.endsWith('s') ? noun : `${noun.replace(/y$/, 'ie')}s`;
  return [noun, singular, plural];
}

/** Maps other tools' verbs to rabbitctl's, likeliest first. */
const verbs: Readonly<Record<string, readonly string[]>> = {
  list: ['list'],
  ls: ['list'],
  show: ['list'],
  get: ['get', 'list'],
  describe: ['describe', 'list'],
  inspect: ['describe', 'list'],
  view: ['describe', 'list'],
  edit: ['update', 'change', 'set'],
  patch: ['update', 'change', 'set'],
  declare: ['declare', 'set', 'add'],
  create: ['add', 'declare', 'set'],
  add: ['add', 'set', 'declare'],
  new: ['add', 'declare', 'set'],
  set: ['set'],
  update: ['set', 'update', 'change'],
  change: ['change', 'set'],
  delete: ['delete', 'clear'],
  remove: ['delete', 'clear'],
  rm: ['delete', 'clear'],
  del: ['delete', 'clear'],
  clear: ['clear', 'delete'],
  close: ['close'],
  purge: ['purge'],
  publish: ['publish'],
  export: ['export'],
  import: ['import'],
  enable: ['enable'],
  restart: ['restart'],
  start: ['start'],
  status: ['cluster'],
  health_check: ['check', 'check_if'],
};

/** The habits of kubectl, gh and systemctl, by the command that does the same here. */
const habits: Readonly<Record<string, string>> = {
  'describe-queue': 'describe, inspect',
  list_nodes: 'get pods, get pod, get po, get no, list_units, ps',
  list_queues: 'get all, ls',
  list_vhosts: 'get namespaces, get ns',
  list_clusters: 'config get_contexts, config current_context, context list, context ls',
  'use-cluster': 'use, use_context, config use_context, context use, auth switch',
  connect: 'login, auth login, config set_cluster, config set_context, config set_credentials',
  settings: 'config view, config list, auth status, whoami',
  cluster_status: 'cluster_info, info',
  status: 'show, describe node, describe pod',
  log_tail: 'logs, log, tail, journal',
  consume_event_stream: 'events, get events',
  import_definitions: 'apply',
  'diff-definitions': 'diff',
  'drain-node': 'cordon',
  revive: 'uncordon',
  'restart-node': 'restart, try_restart',
  'rolling-restart': 'rollout, restart cluster, reload, reload_or_restart',
  'rolling-restart status': 'rollout status',
  'start-node': 'start',
  'add-node': 'scale',
  is_running: 'is_active',
  health: 'is_failed, is_system_running',
};

/** What else the user may have meant by a guess. */
export const relatedCommands: ReadonlyMap<string, readonly [command: string, effect: string]> = new Map([
  ['restart-node', ['rolling-restart', 'restarts all nodes, one at a time']],
  ['start-node', ['start-cluster', 'starts all nodes']],
  ['add-node', ['remove-node', 'makes the cluster smaller']],
  ['log_tail', ['log_tail_stream', 'follows the log']],
]);

/** Commands that differ in more than word order. Sources: the help of rabbitmqadmin 3.x and rabbitmqadmin-ng. */
const phrases: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    Object.entries(habits).flatMap(([command, typed]) => typed.split(', ').map((words) => [words, command])),
  ),
  cluster: 'join_cluster',
  force_cluster: 'join_cluster',
  leave_cluster: 'remove-node',
  top: 'watch',
  remove: 'remove-node',
  upgrade: 'rolling-upgrade',
  'cluster status': 'cluster_status',
  'status cluster': 'cluster_status',
  'cluster leave': 'remove-node',
  'cluster forget': 'forget_cluster_node',
  'auth_attempts stats': 'list_node_auth_attempt_stats',
  'close user_connections': 'close_all_user_connections',
  'connections close_of_user': 'close_all_user_connections',
  'connections list_of_user': 'list_connections',
  'list user_connections': 'list_connections',
  'users connections': 'list_connections',
  'declare stream': 'declare_queue --queue-type stream',
  'streams declare': 'declare_queue --queue-type stream',
  'delete stream': 'delete_queue',
  'streams delete': 'delete_queue',
  'streams list': 'list_queues name type messages',
  'streams show': 'describe-queue',
  'queues show': 'describe-queue',
  'show queue': 'describe-queue',
  'exchanges show': 'describe-exchange',
  'show exchange': 'describe-exchange',
  'queues delete_multiple': 'delete_queue --pattern',
  'queues rebalance': 'rebalance',
  'vhosts delete_multiple': 'delete_vhost --pattern',
  'vhosts enable_deletion_protection': 'enable_vhost_deletion_protection',
  'vhosts disable_deletion_protection': 'disable_vhost_deletion_protection',
  'definitions export_from_vhost': 'export_definitions -p',
  'definitions import_into_vhost': 'import_definitions',
  export: 'export_definitions',
  import: 'import_definitions',
  backup: 'export_definitions',
  restore: 'import_definitions',
  'deprecated_features list_used': 'list_deprecated_features --used',
  'list deprecated_features_in_use': 'list_deprecated_features --used',
  'exchanges bind': 'declare_binding',
  'exchanges unbind': 'delete_binding',
  'feature_flags enable_all': 'enable_feature_flag all',
  'federation list_all_links': 'federation_status',
  'federation list_all_upstreams': 'list_parameters',
  'federation declare_upstream': 'declare_upstream',
  'federation declare_upstream_for_queues': 'declare_upstream',
  'federation declare_upstream_for_exchanges': 'declare_upstream',
  'federation delete_upstream': 'clear_parameter federation-upstream',
  get: 'get_messages',
  publish: 'publish_message',
  'health_check cluster_wide_alarms': 'check_alarms',
  'show overview': 'cluster_status',
  'show churn': 'health',
  'show endpoint': 'settings',
  'show memory_breakdown_in_bytes': 'memory_breakdown',
  'show memory_breakdown_in_percent': 'memory_breakdown',
  'nodes memory_breakdown_in_bytes': 'memory_breakdown',
  'nodes memory_breakdown_in_percent': 'memory_breakdown',
  'operator_policies list_in': 'list_operator_policies',
  'operator_policies patch': 'update_policy --operator',
  // Shows which operator policy applies to a queue.
  'operator_policies list_matching_object': 'list_queues name operator_policy',
  'operator_policies update_definition': 'update_policy --operator',
  'operator_policies update_definitions_of_all': 'update_policy --operator --all-vhosts --pattern',
  'operator_policies update_definitions_of_all_in': 'update_policy --operator --pattern',
  'operator_policies delete_definition_keys': 'update_policy --operator',
  'operator_policies delete_definition_keys_from_all': 'update_policy --operator --all-vhosts --pattern',
  'operator_policies delete_definition_keys_from_all_in': 'update_policy --operator --pattern',
  'policies list_in': 'list_policies',
  'policies list_conflicting': 'health',
  'policies list_conflicting_in': 'health',
  'policies list_matching_object': 'list_policies_that_match',
  'policies declare_override': 'set_policy',
  'policies declare_blanket': 'set_policy',
  'policies patch': 'update_policy',
  'policies update_definition': 'update_policy',
  'policies update_definitions_of_all': 'update_policy --all-vhosts --pattern',
  'policies update_definitions_of_all_in': 'update_policy --pattern',
  'policies delete_definition_keys': 'update_policy',
  'policies delete_definition_keys_from_all': 'update_policy --all-vhosts --pattern',
  'policies delete_definition_keys_from_all_in': 'update_policy --pattern',
  'parameters list_all': 'list_parameters',
  'parameters list_in': 'list_parameters',
  'passwords salt_and_hash': 'hash_password',
  'plugins list_all': 'plugins list',
  'plugins list_on_node': 'plugins list',
  'shovels list': 'shovel_status',
  'shovels list_all': 'shovel_status',
  'list shovels': 'shovel_status',
  'shovels declare_amqp091': 'declare_shovel',
  'shovels declare_amqp10': 'set_parameter shovel',
  'users permissions': 'list_permissions',
  'users limits': 'list_user_limits',
  'users show': 'describe-user',
  'show user': 'describe-user',
};
