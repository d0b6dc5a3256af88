import type { Queue } from '../api/queues.js';
import { isWorse, type Threshold, type ThresholdName, thresholds } from '../config/health-thresholds.js';
import type { CliError } from '../errors.js';
import { joinFirst } from '../first-few.js';

/** In the order in which passed checks are listed. */
export const checkNames = [
  ...['reach', 'members', 'running', 'partitions', 'maintenance', 'lock-out'],
  ...['alarms', 'memory', 'memory-limit', 'disk', 'file-descriptors'],
  ...['listeners', 'vhosts', 'leaders', 'quorum', 'mirrors', 'metadata-store', 'queue-length', 'unacknowledged'],
  ...['connection-churn', 'channel-churn', 'feature-flags', 'deprecated-features', 'certificates', 'versions', 'clock'],
  ...['queues', 'consumers'],
] as const;

export type CheckName = (typeof checkNames)[number];

/** From best to worst. */
export const levels = ['ok', 'warning', 'critical'] as const;
export type Level = (typeof levels)[number];

/** The result of any check. `health`, `doctor` and the preflight differ in their levels. */
export interface Finding<Levels extends string> {
  readonly level: Levels;
  /** Absent for a cluster-wide finding. */
  readonly node?: string;
  /** Text that follows the node's name: `is down`. */
  readonly message: string;
  /** How to fix the problem, in one or more lines. */
  readonly advice?: string;
  /** The measured value, if any. */
  readonly value?: number;
  /** All affected queues, virtual hosts or flags; the message may list only some. */
  readonly names?: readonly string[];
  /** Whether waiting may help. A structural problem comes from the cluster's topology and does not go away. */
  readonly lasting?: 'structural' | 'transient';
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
}

export interface Outcome {
  readonly found: readonly HealthFinding[];
  readonly notChecked: readonly NotChecked[];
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
});

/** The worst level of some findings. */
export function worstOf(findings: readonly Pick<HealthFinding, 'level'>[]): Level {
  if (findings.some(({ level }) => level === 'critical')) return 'critical';
  return findings.length > 0 ? 'warning' : 'ok';
}

/** Lists the first five names and counts the rest. */
export const joinNames = (names: readonly string[]): string => joinFirst(names, 5);

/** Returns `orders in /shop`, or just the name if the virtual host is the default or absent. */
export const queueName = (vhost: string | undefined, name: string | undefined): string =>
  vhost === undefined || vhost === '' || vhost === '/' ? `${name}` : `${name} in ${vhost}`;

/** Returns an error's message and hint. */
export const errorWithHint = ({ message, hint }: CliError): string =>
  hint === undefined ? message : `${message}\n${hint}`;

/** Returns the display names of queues. */
export const queueNames = (queues: readonly Pick<Queue, 'name' | 'vhost'>[]): readonly string[] =>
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
    const group = groups.get(name) ?? { said, nodes: [] };
    if (said.node !== undefined) group.nodes.push(said.node);
    groups.set(name, group);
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

/** `12,034`. */
export const formatNumber = (value: number): string => value.toLocaleString('en-US', { maximumFractionDigits: 1 });
