import type { Queue } from '../api/queues.ts';
import type { Override } from '../cluster/stored-runs/run-options.ts';
import { isWorse, type Threshold, type ThresholdName, thresholds } from '../config/health-thresholds.ts';
import type { CliError } from '../errors.ts';
import { visible } from '../format/visible.ts';
import { joinFirst } from '../text/first-few.ts';
import type { healthChecks, healthNotes } from './health-checks.ts';

/** Why a member gives no answer of its own. `indirect`: this client cannot address it, as behind a load balancer. */
export type Obstacle = 'booting' | 'down' | 'indirect' | 'silent';

/**
 * What a check needs to judge a member: the answers of any node, the member's overview, or its own answer, which every
 * obstacle prevents. A list names the only obstacles that prevent the check.
 */
export type Need = 'any-node' | 'overview' | 'own-answer' | readonly Obstacle[];

/** All checks of `health`, in the order in which passed ones are listed. */
export const checkNeeds = {
  reach: ['indirect'],
  members: ['indirect', 'silent'],
  running: 'any-node',
  partitions: 'any-node',
  maintenance: 'any-node',
  'lock-out': 'any-node',
  alarms: 'any-node',
  memory: 'any-node',
  'memory-limit': 'any-node',
  disk: 'any-node',
  'file-descriptors': 'any-node',
  listeners: 'own-answer',
  vhosts: ['down', 'silent'],
  leaders: 'any-node',
  quorum: 'own-answer',
  mirrors: 'any-node',
  leases: 'any-node',
  'metadata-store': 'own-answer',
  inventory: 'own-answer',
  'queue-length': 'any-node',
  unacknowledged: 'any-node',
  unroutable: 'any-node',
  dropped: 'any-node',
  unconsumed: 'any-node',
  unaccounted: 'any-node',
  full: 'any-node',
  stalled: 'any-node',
  requeued: 'any-node',
  hoarded: 'any-node',
  shovels: 'any-node',
  federation: 'any-node',
  'connection-churn': 'any-node',
  'channel-churn': 'any-node',
  'channel-limit': 'any-node',
  'feature-flags': 'any-node',
  'deprecated-features': 'any-node',
  certificates: 'own-answer',
  versions: 'overview',
  clock: ['booting', 'indirect'],
  queues: 'any-node',
  consumers: 'any-node',
} satisfies Record<Exclude<CheckName, 'probe' | 'access'>, Need>;

/** `probe` runs only with its option, after all others. `access` reports what the others could not see. */
export type CheckName = keyof typeof healthChecks;
export const checkNames = Object.keys(checkNeeds) as readonly (keyof typeof checkNeeds)[];

/** From best to worst. */
export const levels = ['ok', 'warning', 'critical'] as const;
export type Level = (typeof levels)[number];

/**
 * The result of any check. `health`, `doctor` and the plans differ in their levels. Code decides by `rule`, `vhost`
 * and `objects`, never by the wording.
 */
export interface Finding<Levels extends string> {
  readonly level: Levels;
  /** Tells the findings of one check apart, where other code must. It is neither printed nor stored. */
  readonly rule?: Rule;
  /** Absent for a cluster-wide finding. */
  readonly node?: string;
  /** Set if the finding concerns one virtual host. */
  readonly vhost?: string;
  /** All that it concerns; the problem may name only some. */
  readonly objects?: readonly Subject[];
  /** Text that follows the node's name: `is down`. */
  readonly problem: string;
  /** The problem without its node, virtual host and objects, by which a long plan merges warnings. Not stored. */
  readonly summary?: string;
  /** How to fix the problem, in one or more lines. */
  readonly advice?: string | undefined;
  /** What stands between problem and advice in `messageOf`. Default: a line end. */
  readonly separator?: string;
  /** The measured value, if any. */
  readonly value?: number;
  /** Whether waiting may help. A structural problem comes from the cluster's topology and does not go away. */
  readonly lasting?: 'structural' | 'transient';
}

export type Rule =
  | 'amqp10-plugin'
  | 'selection'
  | 'temporary-queues'
  | 'non-durable'
  | 'boot-file'
  | 'optional-settings'
  | 'global-prefetch'
  | 'celery-prefetch'
  | 'consumed-expiring'
  | 'at-most-once';

/** Something that a finding concerns. */
export interface Subject {
  readonly kind:
    | 'queue'
    | 'policy'
    | 'operator_policy'
    | 'binding'
    | 'definition'
    | 'parameter'
    | 'exchange'
    | 'resource'
    | 'version'
    | 'client'
    | 'node'
    | 'feature_flag'
    | 'deprecated_feature'
    | 'vhost';
  readonly vhost?: string | undefined;
  readonly name: string;
  /** A queue that ends with its clients or its node, or expires. */
  readonly shortLived?: true;
}

export type Wording = Pick<Finding<string>, 'problem' | 'advice' | 'separator'>;

/** Joins problem and advice. */
export const messageOf = ({ problem, advice, separator = '\n' }: Omit<Finding<string>, 'level'>): string =>
  advice === undefined ? problem : `${problem}${separator}${advice}`;

export interface QueueId {
  readonly vhost?: string | undefined;
  readonly name?: string | undefined;
}

/** A queue with what is known about its lifetime. */
export type ListedQueue = QueueId &
  Pick<Subject, 'shortLived'> &
  Pick<Queue, 'durable' | 'exclusive' | 'auto_delete' | 'arguments' | 'effective_policy_definition'>;

export const isShortLived = (queue: ListedQueue): boolean =>
  queue.shortLived === true ||
  queue.durable === false ||
  queue.exclusive === true ||
  queue.auto_delete === true ||
  (queue.arguments?.['x-expires'] ?? queue.effective_policy_definition?.expires) !== undefined;

export const queueSubjects = (queues: readonly ListedQueue[]): readonly Subject[] =>
  queues.map((queue) => ({
    kind: 'queue',
    vhost: queue.vhost,
    name: queue.name ?? '',
    ...(isShortLived(queue) && { shortLived: true }),
  }));

export const subjectsNamed = (kind: Subject['kind'], names: readonly string[]): readonly Subject[] =>
  names.map((name) => ({ kind, name }));

/** The key `names` of JSON and journals. */
export const namesOf = (objects: readonly Subject[]): readonly string[] =>
  objects.map(({ vhost, name }) => exactName(vhost, name));

/** A finding before a run. A blocker stops the run before it changes anything. */
export interface RunFinding extends Finding<'ok' | 'warning' | 'blocker'> {
  /** All queues that would be lost. `messages` is null if unknown. */
  readonly queues?: readonly { vhost: string; name: string; type: string; messages: number | null }[];
  /** The option that turns this blocker into a warning. */
  readonly override?: Override;
  /** The lines of rabbitmq.conf that it advises. `withSettingsFile` adds the commands. */
  readonly settings?: readonly string[];
  /** A warning that needs no action. The text of a long plan only counts it. */
  readonly minor?: true;
  /** The check lacked its data, so its result is unknown. */
  readonly unchecked?: true;
}

/** A problem of a running cluster. `health` reports it as it is; the preflight gives it its own level. */
export interface HealthFinding extends Finding<Exclude<Level, 'ok'>> {
  readonly check: CheckName;
  readonly advice: string;
  /** The result of the node's diagnosis, such as `paused`. */
  readonly cause?: string;
}

/** A check that could not run, with the reason. It is not a finding, because the result is unknown. */
export interface NotChecked {
  readonly check: CheckName;
  readonly node?: string;
  readonly reason: string;
  /** Many healthy clusters have this gap, so the text only counts it, unless `--details` is given. */
  readonly isUsual?: true;
  /** The virtual hosts in which the user has no permissions, if that is the reason. */
  readonly hidden?: readonly string[];
}

/** A remark of `health` that changes neither its level nor its exit code. */
export interface HealthNote extends Finding<'ok'> {
  readonly check: CheckName | keyof typeof healthNotes;
  readonly advice: string;
}

export interface Outcome {
  readonly found: readonly HealthFinding[];
  readonly notChecked: readonly NotChecked[];
  readonly notes?: readonly HealthNote[];
}

export const outcome = (found: readonly HealthFinding[], notChecked: readonly NotChecked[] = []): Outcome => ({
  found,
  notChecked,
});

/** Marks several checks as not checked for one reason. */
export const notChecked = (checks: readonly CheckName[], reason: string, node?: string): Outcome =>
  outcome(
    [],
    checks.map((check) => ({ check, reason, ...(node !== undefined && { node }) })),
  );

/** Merges several outcomes. */
export const mergeOutcomes = (outcomes: readonly Outcome[]): Outcome => ({
  found: outcomes.flatMap(({ found }) => found),
  notChecked: outcomes.flatMap(({ notChecked }) => notChecked),
  notes: outcomes.flatMap(({ notes = [] }) => notes),
});

/** What may well be intended is a note, until its value passes a threshold. */
export function noteOrFinding(
  limits: Thresholds,
  said: Omit<HealthFinding, 'level'> & { readonly check: ThresholdName; readonly value: number },
): Outcome {
  const level = levelOf(said.check, said.value, limits);
  return level === 'ok' ? { found: [], notChecked: [], notes: [{ ...said, level }] } : outcome([{ ...said, level }]);
}

/** The worst level of some findings. */
export function worstOf(findings: readonly Pick<HealthFinding, 'level'>[]): Level {
  if (findings.some(({ level }) => level === 'critical')) return 'critical';
  return findings.length > 0 ? 'warning' : 'ok';
}

/** Lists the first five names and counts the rest. */
export const joinNames = (names: readonly string[]): string => joinTexts(names, (name) => name);

/** Like `joinNames`, but makes only the texts that it shows: there may be 100,000 objects. */
export const joinTexts = <Item>(items: readonly Item[], textOf: (item: Item) => string): string =>
  visible(joinFirst(items.slice(0, 5).map(textOf), 5, items.length));

export const joinQueueNames = (queues: readonly QueueId[]): string =>
  joinTexts(queues, ({ vhost, name }) => queueName(vhost, name));

/** Returns `orders in /shop`, or just the name if the virtual host is the default or absent. It escapes line ends. */
export const queueName = (vhost: string | undefined, name: string | undefined): string =>
  visible(exactName(vhost, name));

const exactName = (vhost: string | undefined, name: string | undefined): string =>
  vhost === undefined || vhost === '' || vhost === '/' ? `${name}` : `${name} in ${vhost}`;

/** Returns an error's message and hint. */
export const errorWithHint = ({ message, hint }: CliError): string =>
  hint === undefined ? message : `${message}\n${hint}`;

/** Returns the display names of queues. */
export const queueNames = (queues: readonly QueueId[]): readonly string[] =>
  queues.map(({ vhost, name }) => queueName(vhost, name));

/** A message and the nodes that share it. */
export interface Grouped<Said> {
  readonly said: Said;
  readonly nodes: readonly string[];
}

/** Merges identical messages about different nodes. `key` defines equality. */
export function groupByMessage<Said extends { readonly node?: string }>(
  all: readonly Said[],
  key: (said: Said) => unknown,
): readonly Grouped<Said>[] {
  const groups = new Map<string, { readonly said: Said; readonly nodes: string[] }>();
  for (const said of all) {
    const name = JSON.stringify(key(said));
    const group = groups.getOrInsert(name, { said, nodes: [] });
    if (said.node !== undefined) group.nodes.push(said.node);
  }
  return [...groups.values()];
}

/** The thresholds of all metrics. */
export type Thresholds = Readonly<Record<ThresholdName, Threshold>>;

/** Returns the level of a value. It must pass the threshold: 80 % of memory is still ok with a threshold of 80. */
export function levelOf(name: ThresholdName, value: number, limits: Thresholds): Level {
  const { warning, critical } = limits[name];
  const passes = (limit: number | undefined) => limit !== undefined && isWorse(name, value, limit);
  if (passes(critical)) return 'critical';
  return passes(warning) ? 'warning' : 'ok';
}

/** Describes the threshold that was passed: `more than 80 %`. */
export function thresholdText(name: ThresholdName, level: Exclude<Level, 'ok'>, limits: Thresholds): string {
  const { worse, unit } = thresholds[name];
  const limit = limits[name][level] ?? 0;
  const after = unit === '' ? '' : unit === '/s' ? ' a second' : ` ${unit}`;
  return `${worse === 'more' ? 'more' : 'less'} than ${formatNumber(limit)}${after}`;
}

let numberFormat: Intl.NumberFormat | undefined;

/** `12,034`. */
export function formatNumber(value: number): string {
  numberFormat ??= new Intl.NumberFormat('en-US', { maximumFractionDigits: 1 });
  return numberFormat.format(value);
}
