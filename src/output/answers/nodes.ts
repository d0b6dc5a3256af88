import { type Term, Tuple } from '../../format/erlang/term.ts';
import {
  type Answers,
  address,
  boolean,
  columns,
  each,
  erlangValue,
  inside,
  integer,
  listOf,
  mapOf,
  named,
  number,
  object,
  objects,
  optionalText,
  orElse,
  prepared,
  printed,
  rows,
  single,
  stream,
  table,
  text,
  texts,
  values,
  withOption,
  without,
} from '../shapes/shape.ts';
import { entriesOf, fieldsOf, isList, pairsAsTuples, textOf } from '../shapes/terms.ts';

const listener = { ...each(text, 'node protocol purpose'), interface: address, port: integer };
const alarms = objects(each(text, 'node resource type'));

const memory = prepared(
  object({ strategy: text, total: object(each(integer, 'erlang rss allocated')), categories: mapOf(integer) }),
  (term) => {
    const { strategy = null, total = null, ...categories } = fieldsOf(term);
    return { strategy, total, categories };
  },
);

/** The JSON of the node tools has tags as a list of pairs. */
const tags = prepared(table, pairsAsTuples);

const status = single('json', {
  ...each(
    optionalText,
    `os product_name product_version rabbitmq_version erlang_version crypto_lib_version release_series_support_status
    enabled_plugin_file data_directory raft_data_directory vm_memory_calculation_strategy`,
  ),
  ...each(integer, 'pid uptime run_queue net_ticktime vm_memory_high_watermark_limit disk_free disk_free_limit'),
  ...each(texts, 'active_plugins config_files log_files'),
  is_under_maintenance: boolean,
  alarms,
  tags,
  memory,
  listeners: objects(listener),
  processes: object(each(integer, 'used limit')),
  file_descriptors: object(each(integer, 'total_used total_limit sockets_used sockets_limit')),
  vm_memory_high_watermark_setting: object({ relative: number, absolute: integer }),
  totals: object(each(integer, 'virtual_host_count connection_count queue_count')),
});

const featureFlag = object(
  each(optionalText, 'name state stability provided_by desc doc_url require_level experiment_level'),
);

/** The tools of 3.x colour this text, also in JSON. */
const maintenance = prepared(text, (term) =>
  typeof term === 'string' && term.includes('marked for maintenance') ? 'marked for maintenance' : term,
);

const clusterStatus = single('json', {
  cluster_name: text,
  cluster_tags: tags,
  alarms,
  ...each(texts, 'disk_nodes running_nodes'),
  ram_nodes: orElse(texts, []),
  versions: mapOf(object(each(optionalText, 'rabbitmq_name rabbitmq_version erlang_version'))),
  cpu_cores: mapOf(integer),
  maintenance_status: mapOf(maintenance),
  partitions: mapOf(texts),
  listeners: mapOf(objects(listener)),
  feature_flags: listOf(prepared(featureFlag, without('callbacks'))),
});

const cipherSuite = prepared(object(each(text, 'key_exchange cipher mac prf')), (term) => {
  if (!(term instanceof Tuple)) return term;
  const [key_exchange = null, cipher = null, mac = null, prf = null] = term.items;
  return { key_exchange, cipher, mac, prf };
});

const thread = object({ id: integer, type: text, counters: mapOf(integer) });
const pluginChange = single('json', { mode: text, ...each(texts, 'set enabled disabled started stopped') }, (term) =>
  isList(term) ? (term.at(-1) ?? null) : term,
);

const sameKey = (terms: Term, key: string): Term => fieldsOf(terms)[key] ?? null;
/** The tool prints either a list, or one text with a line for each item. */
const listOrLines = (terms: Term): Term => textOf(terms)?.split('\n') ?? terms;

/** The commands that describe a node. */
export const nodeAnswers: Answers = {
  status: { ...status, stringLists: each(sameKey, 'active_plugins config_files log_files') },
  cluster_status: { ...clusterStatus, stringLists: { running_nodes: sameKey } },
  alarms: rows('json', each(text, 'node resource'), alarmRows),
  listeners: rows('erlang', listener, inside('listeners')),
  certificates: rows('erlang', { ...listener, ...each(printed, 'certfile cacertfile') }, (term) =>
    entriesOf(term)?.length === 0 ? [] : term,
  ),
  cipher_suites: {
    variants: { default: values(text), '--format erlang or map': values(cipherSuite) },
    select: ({ flags }) => (/^(erlang|map)$/i.test(String(flags.format)) ? '--format erlang or map' : 'default'),
  },
  ...each(values(text), 'list_ciphers list_hashes tls_versions log_tail'),
  discover_peers: values(text, (term) => (term === 'No peers discovered' ? [] : term)),
  log_location: { ...values(text, inside('paths')), source: 'json', stringLists: { paths: listOrLines } },
  log_tail_stream: { kind: 'stream', source: 'text', shape: text },
  consume_event_stream: stream('json', { event: text, timestamp: integer, details: table }, (term) => {
    const { event = null, timestamp_in_ms: timestamp = null, ...details } = fieldsOf(term);
    return { event, timestamp, details };
  }),
  command_line_arguments: rows(
    'erlang',
    { name: text, values: texts },
    (term) => entriesOf(term)?.map(([name, words]) => ({ name, values: words })) ?? term,
  ),
  environment: { kind: 'object', source: 'erlang', shape: mapOf(mapOf(erlangValue)) },
  os_env: { kind: 'object', source: 'json', shape: mapOf(text), prepare: inside('variables') },
  erlang_cookie_hash: named('hash', text),
  erlang_cookie_sources: single('json', {
    ...each(text, 'effective_user home_dir cookie_file_path cookie_file_type cookie_file_access'),
    ...each(boolean, 'cookie_file_exists switch_cookie_set os_env_cookie_set'),
    ...each(integer, 'cookie_file_size switch_cookie_value_length os_env_cookie_value_length'),
  }),
  server_version: named('version', text, 'json'),
  erlang_version: named(
    'version',
    prepared(text, (term) => (typeof term === 'string' ? term.replace(/^Erlang\/OTP /, '') : term)),
    'json',
  ),
  version: withOption(
    'client',
    single('json', each(text, 'version commit build')),
    single('json', { version: text }, inside('value')),
  ),
  is_running: single('json', { running: boolean }, (term) => ({ running: inside('result')(term) })),
  is_booting: single('json', { booting: boolean }, (term) => ({ booting: inside('result')(term) })),
  memory_breakdown: rows(
    'json',
    { category: text, bytes: integer, percentage: number },
    (term) => entriesOf(term)?.map(([category, use]) => ({ category, ...fieldsOf(use) })) ?? term,
  ),
  list_network_interfaces: rows(
    'text',
    { name: text, hardware_address: text, ...each(texts, 'flags addresses netmasks broadcast_addresses') },
    interfaceRows,
  ),
  list_node_auth_attempt_stats: rows(
    'json',
    {
      remote_address: address,
      username: text,
      protocol: text,
      ...each(integer, 'auth_attempts auth_attempts_failed auth_attempts_succeeded'),
    },
    inside('attempts'),
  ),
  list_channel_interceptors: rows('erlang', {
    name: text,
    priority: integer,
    applies_to: prepared(texts, (term) => (typeof term === 'string' ? (term.match(/[^, ]+/g) ?? []) : term)),
  }),
  list_trust_store_certificates: rows('erlang', each(text, 'name serial subject issuer validity')),
  resolve_hostname: {
    ...single(
      'json',
      { ...each(text, 'hostname address_family'), addresses: listOf(address) },
      without('node', 'result'),
    ),
    stringLists: { addresses: listOrLines },
  },
  resolver_info: single(
    'json',
    { ...each(text, 'lookup hosts_file resolv_conf'), settings: mapOf(erlangValue) },
    (term) => {
      const { lookup = null, hosts_file = null, resolv_conf = null, ...settings } = fieldsOf(inside('resolver')(term));
      return { lookup, hosts_file, resolv_conf, settings };
    },
  ),
  runtime_thread_stats: values(prepared(thread, without('$type'))),
  schema_info: columns({
    ...each(text, 'name access_mode load_node record_name storage_type type where_to_read'),
    ...each(integer, 'load_order size arity memory'),
    ...each(boolean, 'local_content load_by_force majority'),
    ...each(
      texts,
      'active_replicas all_nodes attributes disc_copies disc_only_copies master_nodes ram_copies where_to_write',
    ),
    ...each(
      printed,
      `snmp checkpoints external_copies frag_properties storage_properties subscribers user_properties cstruct cookie
      where_to_commit commit_work where_to_wlock load_reason record_validation version wild_pattern index_info`,
    ),
    index: listOf(erlangValue),
  }),
  'plugins:list': rows(
    'erlang',
    {
      ...each(optionalText, 'name enabled version running_version description'),
      running: boolean,
      dependencies: texts,
    },
    (term) => fieldsOf(term).plugins ?? term,
  ),
  'plugins:directories': single('json', each(text, 'plugins_dir plugins_expand_dir enabled_plugins_file')),
  ...each(pluginChange, 'plugins:enable plugins:disable plugins:set'),
};

/** Both HTTP and the node tools give a sentence for each alarm. The tools of 4.1.2 to 4.1.4 join the sentences. */
function alarmRows(term: Term): Term {
  const { local = [], global = [] } = fieldsOf(term);
  const start = new RegExp(`(?=(?:${Object.keys(resources).join('|')}) alarm on node )`);
  return [...new Set([local, global].flat().flatMap((lines) => String(lines).split(start)))].map((line) => {
    const [, name = line, node = null] = /^(.*) alarm on node (.*)$/.exec(line) ?? [];
    return { node, resource: resources[name] ?? name };
  });
}

const resources: Readonly<Record<string, string>> = {
  Memory: 'memory',
  'Free disk space': 'disk',
  'File descriptor limit': 'file_descriptors',
};

/** Reads the tool's text, because its JSON loses all addresses of an interface but one. The text has them in reverse order. */
function interfaceRows(term: Term): Term {
  return String(term)
    .split(/^Interface /m)
    .slice(1)
    .map((section) => {
      const [name = '', ...lines] = section.split('\n');
      const all = (key: string) =>
        lines
          .filter((line) => line.startsWith(`${key}: `))
          .map((line) => line.slice(key.length + 2))
          .reverse();
      return {
        name,
        hardware_address: all('hwaddr')[0] ?? null,
        flags: all('flags').flatMap((flags) => flags.split(', ')),
        addresses: all('addr'),
        netmasks: all('netmask'),
        broadcast_addresses: all('broadaddr'),
      };
    });
}
