import { type Term, Tuple } from '../../format/erlang/term.ts';
import {
  type Answer,
  type Answers,
  anyValue,
  boolean,
  done,
  doneFields,
  each,
  type Fields,
  inside,
  integer,
  messageOf,
  number,
  object,
  objects,
  optionalText,
  orElse,
  prepared,
  printed,
  rows,
  single,
  table,
  text,
  texts,
  unpacked,
  values,
  withOption,
} from '../shapes/shape.ts';
import { entriesOf, fieldsOf, isList, toData } from '../shapes/terms.ts';

const raftMember = {
  node_name: text,
  raft_state: printed,
  membership: optionalText,
  ...each(integer, 'last_log_index last_written last_applied commit_index snapshot_index term machine_version'),
};

/** Gives a column of older versions its present name. */
const renaming = (old: string, name: string, fields: Fields): Answer =>
  values(
    prepared(
      object(fields),
      (term) => entriesOf(term)?.map(([key, value]) => new Tuple(key === old ? name : key, value)) ?? term,
    ),
  );

const leaderCounts = renaming('Number of replicated classic queues', 'number_of_classic_queues', {
  node_name: text,
  ...each(integer, 'number_of_quorum_queues number_of_classic_queues number_of_streams'),
});

/** Only Khepri has members. With Mnesia, the tool prints one row with the name of the store. */
const storeMember = { metadata_store: orElse(text, 'khepri'), ...raftMember };

const queueResult = {
  ...each(text, 'vhost name'),
  result: prepared(printed, (term) =>
    term instanceof Tuple && term.items.length === 1 ? (term.items[0] ?? null) : term,
  ),
};
const resized = rows('erlang', { ...queueResult, size: integer });
const matchingQueues = withMatches({ ...each(text, 'name type'), messages: integer });

const source = { value: anyValue, ...each(text, 'origin policy') };
const explained = {
  settings: objects({ key: text, ...source, overrides: objects(source), ignored_because: text }),
  policies: objects({ ...each(text, 'name kind'), priority: number, applies: boolean, reason: text }),
};
export const description = single('json', {
  ...each(text, 'vhost name type state'),
  ...each(boolean, 'durable auto_delete exclusive'),
  leader: text,
  replicas: objects(each(text, 'node state')),
  ...each(integer, 'messages messages_ready messages_unacknowledged'),
  ...each(integer, 'messages_delayed messages_dlx messages_in_unknown_state message_bytes'),
  ...each(number, 'publish_rate deliver_rate ack_rate redeliver_rate'),
  ...explained,
  bindings: objects({ ...each(text, 'source routing_key'), arguments: table }),
  dead_letters: object({ ...each(text, 'exchange routing_key outcome'), queues: texts }),
  consumer_count: integer,
  consumers: objects({
    ...each(text, 'tag connection_name user peer_host channel'),
    ...each(boolean, 'active ack_required shares_channel'),
    ...each(integer, 'prefetch_count unacknowledged'),
  }),
  health: object({
    findings: objects(each(text, 'check level message advice')),
    not_checked: objects(each(text, 'check reason')),
  }),
  unknown: objects(each(text, 'subject reason')),
});

const binding = { ...each(text, 'source destination destination_type routing_key'), arguments: table };
const route = object({
  routing_key: text,
  headers: table,
  outcome: text,
  ...each(texts, 'queues possible_queues'),
  exchanges: objects({ ...each(text, 'name type'), ...each(boolean, 'exists internal auto_delete predictable') }),
  hops: objects({ ...binding, ...each(text, 'via state') }),
  nearest_bindings: objects(binding),
  router: object(each(text, 'node not_asked_because')),
});
export const exchangeDescription = single('json', {
  ...each(text, 'vhost name type'),
  ...each(boolean, 'durable auto_delete internal'),
  ...each(number, 'publish_in_rate publish_out_rate'),
  ...explained,
  alternate_exchange: object({ ...each(text, 'name type'), exists: boolean, binding_count: integer }),
  ...each(objects(binding), 'bindings_in bindings_out'),
  route,
  unknown: objects(each(text, 'subject reason')),
});
export const previewedMessage = single('json', { ...each(text, 'vhost exchange'), route });

export const dumped = single('json', {
  ...each(text, 'vhost queue file'),
  ...each(integer, 'written removed inexact'),
});

export const loadedMessages = single('json', { ...each(text, 'vhost queue exchange'), loaded: integer });

/** The commands about queues, their replicas and their messages. */
export const queueAnswers: Answers = {
  ...each(renaming('Log Index', 'last_log_index', raftMember), 'quorum_status coordinator_status'),
  metadata_store_status: rows('erlang', storeMember),
  sole_connection_status: rows('erlang', raftMember),
  ...each(resized, 'grow grow_to_count shrink streams:grow streams:shrink'),
  ...each(leaderCounts, 'rebalance post_upgrade'),
  force_checkpoint: rows('erlang', queueResult),
  stream_status: withOption(
    'tracking',
    rows('erlang', { type: text, reference: text, value: integer }),
    rows('erlang', {
      ...each(text, 'role node'),
      ...each(integer, 'epoch offset committed_offset committed_chunk_id first_offset readers segments'),
    }),
  ),
  'describe-queue': description,
  'describe-exchange': exchangeDescription,
  publish_message: withOption('dry-run', previewedMessage, done),
  get_messages: rows('json', {
    ...each(text, 'routing_key exchange payload payload_encoding'),
    ...each(integer, 'message_count payload_bytes'),
    redelivered: boolean,
    properties: table,
  }),
  'dump-messages': dumped,
  'load-messages': loadedMessages,
  peek: single(
    'erlang',
    { ...each(text, 'exchange payload payload_encoding'), routing_keys: texts, headers: table, properties: table },
    peekedMessage,
  ),
  message_size_stats: rows('erlang', { message_size: text, count: integer, percentage: number }),
  consistent_hash_exchange_ring_state: rows(
    'json',
    { index: integer, queue: text },
    (term) => entriesOf(inside('buckets')(term))?.map(([index, queue]) => ({ index, queue })) ?? term,
  ),
  delete_queue: withOption(
    'pattern',
    matchingQueues,
    single('text', { ...doneFields, messages: integer }, (term) => {
      const message = messageOf(term);
      return { result: 'ok', message, messages: /deleted with (\d+) (ready )?messages$/.exec(message)?.[1] ?? null };
    }),
  ),
  purge_queue: withOption('pattern', matchingQueues, done),
  delete_vhost: withOption('pattern', withMatches({ name: text, ...each(integer, 'queues messages') }), done),
  update_policy: withMatches({ ...each(text, 'vhost name'), ...each(table, 'before after') }),
  delete_exchange: withMatches({ name: text }),
  delete_binding: withMatches({
    ...each(text, 'source destination destination_type routing_key'),
    arguments: unpacked(table),
  }),
};

/** `matches` lists the objects that a pattern selected. */
function withMatches(fields: Fields): Answer {
  return single('text', { ...doneFields, matches: objects(fields) }, (term) => ({
    result: 'ok',
    message: messageOf(term),
    matches: isList(term) ? term : null,
  }));
}

function peekedMessage(term: Term): Term {
  if (!isList(term)) return term;
  const pairs = term
    .map(fieldsOf)
    .map((row) => [String(row.keys).replace(/^payload .*/, 'payload'), row.values ?? null] as const);
  const isHeader = ([key]: (typeof pairs)[number]) => key.startsWith('header.');
  const {
    exchange = null,
    routing_keys = null,
    payload = null,
    ...properties
  } = Object.fromEntries(pairs.filter((pair) => !isHeader(pair)));
  return {
    exchange,
    routing_keys,
    properties,
    payload: toData(payload),
    payload_encoding: payload instanceof Uint8Array ? 'base64' : 'string',
    headers: Object.fromEntries(pairs.filter(isHeader).map(([key, value]) => [key.slice('header.'.length), value])),
  };
}
