/** In the order in which passed checks are listed. */
export const checkNames = [
  ...['reach', 'members', 'running', 'partitions', 'maintenance', 'alarms', 'memory', 'disk', 'file-descriptors'],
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
