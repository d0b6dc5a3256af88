import { isNewRun, splitAction } from '../../run-options/actions.ts';
import { optionTables } from '../../run-options/tables.ts';
import { optionsShape } from '../shapes/run-options.ts';
import {
  type Answers,
  boolean,
  type CommandInput,
  each,
  type Infer,
  integer,
  listOf,
  type Members,
  mapOf,
  number,
  object,
  objects,
  optionalText,
  orElse,
  rows,
  type Shape,
  single,
  table,
  text,
  texts,
  type Variants,
} from '../shapes/shape.ts';
import { fieldsOf } from '../shapes/terms.ts';
import { lockOwner, verdict } from './reports.ts';

const packages = objects(each(text, 'name version'));
const changes = objects(each(text, 'name from to'));
const afterwards = object({
  ...each(texts, 'members_before members_after'),
  needs_majority: boolean,
  may_fail: integer,
  no_majority_to_spare: object({ count: integer, names: texts }),
});
const already = orElse(boolean, false);
const stamp = { version: integer, ...each(text, 'time run event') };
const outages = objects({
  ...each(text, 'kind vhost queue direction code cause last since'),
  clients: objects(each(text, 'user host')),
  ...each(number, 'seconds earlier_seconds'),
  back: boolean,
  ended: orElse(boolean, false),
});
const applications = object({ outages, ...each(text, 'measured unknown') });
const ended = {
  ...each(text, 'outcome reason node message hint'),
  accept: object({ override: text, findings: texts }),
  nodes: mapOf(text),
  ...each(number, 'seconds waited asleep'),
  total: object({ started: text, ...each(number, 'seconds waited asleep paused') }),
  moved: object({ messages: integer, exact: boolean, duplicates: integer }),
  ...each(texts, 'missing_members split_members'),
  application_warnings: objects(verdict),
  application_outages: outages,
  afterwards,
};

const eventFields = {
  started: { ...each(text, 'kind cluster target erlang'), nodes: texts, resumed: boolean },
  verdict,
  state: each(text, 'node state'),
  'state-done': { ...each(text, 'node state'), ...each(number, 'seconds waited'), already },
  waiting: each(text, 'node state reason'),
  warning: each(text, 'node message'),
  note: { ...each(text, 'node message'), timeouts: mapOf(number) },
  packages: { ...each(text, 'node when'), packages, changes },
  'node-done': { node: text, seconds: number, already },
  override: { ...each(text, 'override message'), queues: objects(each(text, 'vhost name')), findings: texts },
  ended,
};

/** The fields of each event, by its name. */
export type EventShapes = Shape<{ readonly [Name in keyof typeof eventFields]: Members<(typeof eventFields)[Name]> }>;

const events = new Map(
  Object.entries(eventFields).map(([name, fields]) => [
    name,
    object({ ...stamp, event: { ...text, schema: { const: name } }, ...fields }),
  ]),
);

const event: Shape = {
  schema: { anyOf: [...events.values()].map(({ schema }) => schema) },
  read: (term, reading, path) => events.get(String(fieldsOf(term).event))?.read(term, reading, path),
};

const reportFields = {
  version: integer,
  ...each(text, 'run kind cluster target erlang started ended'),
  resumed: boolean,
  ...ended,
  verdicts: objects(verdict),
  steps: objects({ ...eventFields['state-done'] }),
  packages: objects({ ...eventFields.packages }),
  warnings: objects({ ...eventFields.warning }),
  notes: objects({ ...eventFields.note }),
  overrides: objects({ ...eventFields.override }),
};

/** The final report of a run; `summariseRun` collects it from the events. */
export const runReport = object(reportFields, { parts: objects(reportFields) });

const partOf = object({ run: text, step: integer });

const conversion = object({
  ...each(text, 'default_queue_type delivery_limit dead_letter_strategy'),
  vhost_queue_types: texts,
});

const planFields = {
  version: integer,
  blocked: boolean,
  cluster: text,
  options: optionsShape({}),
  nodes: objects({
    ...each(optionalText, 'name standing from installed candidate instance data_base machine_of'),
    ...each(integer, 'leaders disk_free_limit'),
    ...each(boolean, 'held data_elsewhere was_up'),
    changes,
    packages,
    erlang: packages,
    reasons: texts,
    settings: object({ path: text, changes }),
    moved_data: object(each(text, 'directory flags_file')),
    had: object(each(texts, 'plugins listeners')),
  }),
  move: object({
    messages: integer,
    targets: objects({ ...each(text, 'queue reason'), messages: integer }),
    searched: integer,
    staying: objects({ cause: text, messages: integer }),
    mean_bytes: integer,
  }),
  vhost_move: object({
    ...each(integer, 'queues messages bytes outage_seconds'),
    target_members: texts,
    ...each(text, 'staying links'),
    is_rest: boolean,
  }),
  sharded: object({
    ...each(text, 'vhost name exchange'),
    shards: objects(each(text, 'name node definition')),
    bindings: objects(each(text, 'shard weight')),
  }),
  way: object({
    overrides: texts,
    steps: objects({
      ...each(text, 'state from to target erlang wanted_erlang vhost'),
      ...each(texts, 'flags required_flags files details'),
      ...each(boolean, 'khepri put sets_quorum'),
      queues: integer,
      outage_seconds: number,
      conversion,
      policies: objects({ ...each(text, 'kind vhost name'), replacements: texts }),
    }),
  }),
  ...each(integer, 'already_done replicas_missing'),
  absent: texts,
  replicas: texts,
  ...each(text, 'put_stamp copy_in'),
  ...each(orElse(texts, []), 'members to_do details'),
  ...each(orElse(boolean, false), 'together members_unknown'),
  streams: objects(each(text, 'vhost name')),
  restored: object({ majority: texts, forced: text }),
  keeps: object({
    policies: objects({ ...each(text, 'vhost name pattern apply_to'), priority: number, definition: table }),
    files: objects({ ...each(text, 'node path'), lines: texts }),
  }),
  afterwards,
  verdicts: objects(verdict),
};

/** What the plans of all operations have. `variantsOf` adds the options of one. */
export const planAnswer = single('json', planFields);

const statusFields = {
  version: integer,
  ...each(text, 'run kind cluster target erlang started standing claim node state message hint'),
  owner: lockOwner,
  heartbeat_age: number,
  applications,
  details: orElse(texts, []),
  nodes: objects({
    ...each(text, 'name standing running installed service problem'),
    drained: boolean,
    way_back: listOf(texts),
  }),
};

const effectivePolicy = object({ ...each(text, 'policy operator_policy'), definition: table });

export const changePlan = single('json', {
  version: integer,
  blocked: boolean,
  ...each(text, 'cluster vhost'),
  outage_seconds: number,
  queues: objects({
    ...each(text, 'name old_type type'),
    ...each(integer, 'messages bytes'),
    ...each(table, 'old_arguments arguments'),
    ...each(effectivePolicy, 'before after'),
  }),
  kept: texts,
  details: orElse(texts, []),
  verdicts: objects(verdict),
});

const migrationStatusFields = {
  ...statusFields,
  queues: objects({ ...each(text, 'queue vhost name type'), messages: integer }),
};

const upgradeStatus = single('json', {
  ...statusFields,
  steps: objects(each(text, 'state title standing')),
  part: object(migrationStatusFields),
});

const migrationStatus = single('json', migrationStatusFields);

export type AnyStatus = Shape<Infer<typeof upgradeStatus.shape> & Infer<typeof migrationStatus.shape>>;

const states = objects({ ...each(text, 'state began'), ...each(number, 'seconds waited') });

export const runHistory = single('json', {
  version: integer,
  run: text,
  title: text,
  cluster: states,
  warnings: texts,
  notes: texts,
  sittings: objects({ started: text, ended: object({ ...stamp, ...ended }), seconds: number }),
  nodes: objects({ name: text, done: boolean, states, before: packages, after: packages }),
  applications,
  part_of: partOf,
  parts: objects({ ...each(text, 'run title outcome'), step: integer, seconds: number }),
});

const variants = {
  run: { kind: 'run', source: 'json', shape: event },
  status: single('json', statusFields),
  history: rows('json', {
    ...each(optionalText, 'run started kind cluster target outcome reason'),
    ...each(integer, 'done nodes seconds'),
  }),
  'history RUN': runHistory,
} satisfies Variants['variants'];

const variantsOf = (command: string) => {
  const { run, ...others } = variants;
  const options = optionsShape(optionTables[command] ?? {});
  return { run, plan: single('json', { ...planFields, options }), ...others };
};

/** The arguments of every operation begin with the action, if they name one. */
const actionOf = ({ args }: CommandInput) =>
  splitAction([args.node ?? args.name ?? args.directory ?? [args.action, args.run]].flat());

function select(input: CommandInput): string {
  const { action, rest } = actionOf(input);
  if (action === 'history') return rest[0] === undefined ? action : 'history RUN';
  // The dry run of a move with --filter is its plan.
  if (input.flags['dry-run'] && input.flags.filter !== undefined) return 'plan';
  return action === 'plan' || action === 'status' ? action : 'run';
}

const file = object({ path: text, bytes: integer, sha256: text });
const savedNode = { name: text, files: objects(each(text, 'path sha256')), left_out: texts };
const manifest = object({
  ...each(text, 'format cluster created'),
  version: integer,
  with_secrets: boolean,
  definitions: file,
  nodes: objects({ ...savedNode, ...each(text, 'rabbitmq erlang'), configuration: file, data: file }),
});

const leaders = mapOf(integer);
const moves = objects(each(text, 'vhost name type from to'));
const queues = objects(each(text, 'vhost name type leader'));

export const takenBackup = single('json', { version: integer, directory: text, manifest });

export const backupPlan = single('json', { version: integer, directory: text, nodes: objects(savedNode) });

export const rebalanceOutcome = single('json', {
  version: integer,
  before: leaders,
  after: leaders,
  moved: moves,
  leaderless: queues,
});

export const rebalancePlan = single('json', {
  version: integer,
  cluster: text,
  most: integer,
  decided_by: text,
  nodes: leaders,
  moves,
  stuck: queues,
});

export const brokerState = single('json', { version: integer, ...each(text, 'node state runner unit') });

/** The whole-cluster operations. */
export const operationAnswers: Answers = {
  ...Object.fromEntries(Object.keys(optionTables).map((name) => [name, { variants: variantsOf(name), select }])),
  'change-queue': {
    variants: { ...variantsOf('change-queue'), plan: changePlan, status: migrationStatus },
    select,
  },
  'rolling-upgrade': { variants: { ...variantsOf('rolling-upgrade'), status: upgradeStatus }, select },
  backup: {
    variants: {
      ...variantsOf('backup'),
      'run without --cold': takenBackup,
      'plan without --cold': backupPlan,
    },
    select(input) {
      const usesEngine = input.flags.cold === true || !isNewRun(actionOf(input).action);
      return usesEngine ? select(input) : `${select(input)} without --cold`;
    },
  },
  ...each(variants.run, 'migrate-queues:run migrate-queues:finish migrate-queues:resume migrate-queues:abort'),
  'migrate-queues:status': migrationStatus,
  'migrate-queues:history': {
    variants: { default: variants.history, RUN: variants['history RUN'] },
    select: ({ args }) => (args.run === undefined ? 'default' : 'RUN'),
  },
  'rebalance-leaders': {
    variants: {
      run: rebalanceOutcome,
      plan: rebalancePlan,
    },
    select,
  },
  ...each(brokerState, 'start-node stop-node'),
};
