import type { Threshold, ThresholdName } from '../config/health-thresholds.js';

/** In the order in which passed checks are listed. */
export const checkNames = [
  ...['reach', 'members', 'running', 'partitions', 'maintenance', 'alarms', 'memory', 'disk', 'file-descriptors'],
  ...['listeners', 'vhosts', 'leaders', 'quorum', 'mirrors', 'metadata-store', 'queue-length', 'unacknowledged'],
  ...['connection-churn', 'channel-churn', 'feature-flags', 'deprecated-features', 'certificates', 'versions', 'clock'],
] as const;

export type CheckName = (typeof checkNames)[number];
export type Level = 'ok' | 'warning' | 'critical';

/** One problem that `health` reports. */
export interface Finding {
  readonly check: CheckName;
  readonly level: Exclude<Level, 'ok'>;
  /** Absent for a cluster-wide finding. */
  readonly node?: string;
  /** Text that follows the node's name: `is down`. */
  readonly message: string;
  /** How to fix the problem, in one or more lines. */
  readonly advice: string;
  /** The measured value, if any. */
  readonly value?: number;
  /** All affected queues, virtual hosts or flags; the message may list only some. */
  readonly names?: readonly string[];
}

/** A check that could not run, with the reason. It is not a finding, because the result is unknown. */
export interface NotChecked {
  readonly check: CheckName;
  readonly node?: string;
  readonly reason: string;
}

export interface Outcome {
  readonly found: readonly Finding[];
  readonly notChecked: readonly NotChecked[];
}

/** The thresholds of all metrics. */
export type Limits = Readonly<Record<ThresholdName, Threshold>>;

export const outcome = (found: readonly Finding[], notChecked: readonly NotChecked[] = []): Outcome => ({
  found,
  notChecked,
});

/** Merges several outcomes. */
export const together = (outcomes: readonly Outcome[]): Outcome => ({
  found: outcomes.flatMap(({ found }) => found),
  notChecked: outcomes.flatMap(({ notChecked }) => notChecked),
});

/** The worst level of some findings. */
export function worstOf(findings: readonly Pick<Finding, 'level'>[]): Level {
  if (findings.some(({ level }) => level === 'critical')) return 'critical';
  return findings.length > 0 ? 'warning' : 'ok';
}
