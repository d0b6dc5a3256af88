import type { Term } from '../../format/erlang/term.ts';
import {
  type Answer,
  type Answers,
  anyValue,
  boolean,
  done,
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
  rows,
  single,
  table,
  text,
  texts,
  values,
  withOption,
} from '../shapes/shape.ts';
import { isList } from '../shapes/terms.ts';

export const lockOwner = object({ user: text, host: text, pid: integer });
export const verdict = {
  ...each(text, 'check level node message lasting override'),
  ...each(texts, 'names settings'),
  minor: orElse(boolean, false),
  queues: objects({ ...each(text, 'vhost name type'), messages: integer }),
  unchecked: orElse(boolean, false),
};
const used = object(each(integer, 'used limit'));
const resources = { memory: used, disk: object(each(integer, 'free limit')), file_descriptors: used };

const findings = objects({ ...each(text, 'check level node message advice cause'), value: number, names: texts });
const notChecked = objects(each(text, 'check node reason'));

export const health = single('json', {
  version: integer,
  cluster: text,
  level: text,
  run: object({ ...each(text, 'run command standing started node state'), owner: lockOwner }),
  nodes: objects({ ...each(text, 'name version erlang'), ...each(boolean, 'running answers'), ...resources }),
  totals: object(each(integer, 'messages unacknowledged queues connections channels')),
  findings,
  passed: texts,
  undetectable_features: texts,
  notes: objects({ ...each(text, 'check message advice'), names: texts }),
  not_checked: notChecked,
  probe: objects({
    ...each(text, 'node queue_type failed_step'),
    milliseconds: integer,
    steps: object(each(integer, 'connect declare publish consume')),
  }),
});

const diagnosis = object(each(text, 'name state says advice'));

const sample = {
  version: integer,
  interval: number,
  ...each(text, 'time cluster answered_by statistics_time problem'),
  nodes: objects({
    ...each(text, 'name version'),
    ...each(boolean, 'running drained'),
    ...each(number, 'uptime run_queue connections_opened channels_opened'),
    http: object({ answers: boolean, milliseconds: number, problem: text }),
    ...resources,
    erlang_processes: used,
    partitions: texts,
  }),
  totals: object(each(integer, 'messages ready unacknowledged queues connections channels consumers')),
  rates: object({
    ...each(number, 'publish confirm deliver acknowledge redeliver unroutable'),
    ...each(number, 'connections_opened connections_closed channels_opened queues_declared'),
  }),
  queues: object({
    time: text,
    count: integer,
    sorted_by: text,
    longest: objects({
      ...each(text, 'vhost name type state'),
      ...each(integer, 'messages ready unacknowledged consumers'),
      ...each(number, 'publish deliver'),
    }),
  }),
  alarms: objects(each(text, 'node resource')),
  events: objects(each(text, 'time kind node message')),
};
const gaps = objects(each(text, 'subject reason'));
const checked = { health: object({ level: text, changed: boolean, findings, not_checked: notChecked }) };
export const watch = { kind: 'stream', source: 'json', shape: object(sample, { gaps, ...checked }) } as const;

const binding = object({ ...each(text, 'source destination destination_type routing_key'), arguments: table });

const differences = listOf(
  object(
    {
      ...each(text, 'kind vhost name change'),
      fields: orElse(mapOf(object({ from: anyValue, to: anyValue, secret: orElse(boolean, false) })), {}),
    },
    { binding },
  ),
);

const obstacles = objects({ ...each(text, 'kind vhost name'), reasons: objects(each(text, 'rule problem remedy')) });

const importPreview = {
  ...each(differences, 'added changed kept'),
  ...each(integer, 'same left'),
  ...each(obstacles, 'refused skipped uncertain'),
};

const effectivePolicy = object({ ...each(text, 'policy operator_policy'), definition: table });

export const migrationPlan = single('json', {
  version: integer,
  cluster: text,
  rabbitmq: text,
  blocked: boolean,
  speed: object({
    source: text,
    ...each(number, 'messages_per_second bytes_per_second seconds_per_queue round_trip_seconds'),
  }),
  vhosts: objects({
    ...each(text, 'name into sets_default_queue_type later_queue_type'),
    ...each(integer, 'messages bytes disk_bytes delivery_limit'),
    seconds: number,
    leaves_durable_classic: boolean,
    federates: boolean,
    queues: objects({
      ...each(text, 'name outcome stays_because'),
      mirrored: boolean,
      transient: orElse(boolean, false),
      ...each(integer, 'messages bytes'),
      ...each(table, 'old_arguments arguments'),
      changes: objects({ ...each(text, 'effect source key reason lacked_by'), value: anyValue }),
      ...each(effectivePolicy, 'before after'),
    }),
    kept: texts,
    switched_off: objects({ ...each(text, 'kind name'), keys: texts }),
    copies: objects({
      ...each(text, 'kind name original pattern apply_to'),
      priority: number,
      definition: table,
      queues: texts,
    }),
    clients: objects(each(text, 'declaration outcome way advice')),
  }),
  verdicts: objects(verdict),
});

export const configCheck = single('json', { node: text, boots: boolean, message: text, warnings: texts });

export const upgradeCheck = single('json', {
  version: integer,
  ...each(text, 'from to'),
  hops: objects(each(text, 'from to')),
  blocked: boolean,
  findings: objects({ ...each(text, 'check level message advice'), objects: objects(each(text, 'kind vhost name')) }),
  not_checked: objects(each(text, 'check reason')),
  passed: texts,
});

export const doctor = single('json', {
  version: integer,
  nodes: objects({ node: text, first: diagnosis, branches: objects({ title: text, items: listOf(diagnosis) }) }),
});

export const bundleSummary = single('json', {
  version: integer,
  file: text,
  bytes: integer,
  files: texts,
  shortened: texts,
  missing: objects(each(text, 'node item reason')),
});

export const definitionsDiff = single('json', {
  version: integer,
  equal: boolean,
  ...each(text, 'first second'),
  differences,
});

export const composeFiles = single('json', { directory: text, files: texts, nodes: texts });

export const clientUris = single('json', { uris: texts, addresses: texts });

/** A document in a format that another program defines. */
const document: Answer = { kind: 'object', source: 'json', shape: table };
const plainText = named('text', text, 'text');

/** rabbitctl's own reports, and the commands that compute a value or write a text. */
export const reportAnswers: Answers = {
  health: withOption('every', { ...watch, shape: object({ ...sample, ...checked }, { gaps }) }, health),
  'check-config': configCheck,
  'check-upgrade': upgradeCheck,
  'migrate-queues:plan': migrationPlan,
  watch,
  doctor,
  'support-bundle': bundleSummary,
  'diff-definitions': definitionsDiff,
  import_definitions: {
    variants: {
      default: done,
      '--dry-run': single('json', importPreview),
      '--prune': single('json', { result: text, pruned: differences, spared: obstacles }),
      '--prune --dry-run': single('json', { ...importPreview, pruned: differences, spared: obstacles }),
      '--prune-bindings': single('json', { result: text, pruned: differences }),
      '--prune-bindings --dry-run': single('json', { ...importPreview, pruned: differences, spared: obstacles }),
    },
    select: ({ flags }) =>
      ['prune', 'prune-bindings', 'dry-run'].flatMap((name) => (flags[name] ? `--${name}` : [])).join(' ') || 'default',
  },
  export_definitions: {
    variants: { file: done, stdout: document },
    select: ({ args }) => (args.file === '-' ? 'stdout' : 'file'),
  },
  'output-schema': document,
  settings: withOption(
    'import',
    plainText,
    rows('json', {
      node: optionalText,
      setting: text,
      value: prepared(anyValue, (term) => (term === '' ? null : term)),
      origin: text,
    }),
  ),
  autocomplete: values(prepared(text, inside('message'))),
  hash_password: named('hash', text),
  ...each(named('encrypted', prepared(text, ciphertext), 'json'), 'encode encrypt_conf_value'),
  ...each(named('value', erlangValue), 'decode decrypt_conf_value eval eval_file exec'),
  ...each(plainText, 'report maybe_stuck completion'),
  ...each(plainText, 'generate:haproxy generate:nginx generate:prometheus generate:systemd-override'),
  'generate:keepalived': plainText,
  'generate:kubernetes': plainText,
  'generate:compose': composeFiles,
  'generate:client-uris': clientUris,
};

function ciphertext(term: Term): Term {
  return isList(term) ? (term[1] ?? null) : term;
}
