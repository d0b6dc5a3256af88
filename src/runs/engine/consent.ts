// What the operator has agreed to. An option `--allow-…` covers every finding of its kind, and `resume --accept` only
// the findings that the last pause named.

import { queueName } from '../../checks/finding.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { Override } from '../../cluster/stored-runs/run-options.ts';
import type { Acceptance } from '../../errors.ts';
import { hideSecrets } from '../../text/hide-secrets.ts';
import type { RunEvent } from '../records/event.ts';
import type { Plan } from '../records/plan.ts';

export type Consent = Pick<Acceptance, 'override' | 'findings'>;

interface HasPlan {
  readonly plan: Pick<Plan, 'options' | 'accepted'>;
}

/** True if the run may go past these findings. Otherwise a step throws an error that has them in `accept`. */
export function isAccepted({ plan }: HasPlan, { override, findings }: Consent): boolean {
  if (plan.options.overrides.some((name) => name === override)) return true;
  return findings.length > 0 && findings.every((finding) => wasNamed(plan.accepted, finding));
}

/** True if `resume --accept` has accepted this finding. The journal hides what looks like a secret. */
export function wasNamed(accepted: Plan['accepted'], finding: string): boolean {
  if (accepted === undefined || accepted.length === 0) return false;
  const known = sets.getOrInsertComputed(accepted, () => new Set(accepted));
  return known.has(finding) || known.has(hideSecrets(finding));
}

const sets = new WeakMap<readonly string[], ReadonlySet<string>>();

/** Returns what the last pause offered to accept. The offer ends when the run goes on. */
export function lastOffer(events: readonly RunEvent[]): Consent | undefined {
  const last = events.findLast(({ event }) => event === 'ended' || event === 'started');
  return last?.event === 'ended' ? last.accept : undefined;
}

/** Returns the consent to the blockers that have an override, or undefined if none has one. */
export function consentTo(verdicts: readonly Verdict[]): Consent | undefined {
  const liftable = verdicts.filter(isLiftable);
  const override = liftable[0]?.override;
  return override && { override, findings: [...new Set(liftable.flatMap(findingsOf))] };
}

/** Turns a blocker that `resume --accept` has accepted into a warning. */
export const liftAccepted = (accepted: Plan['accepted'], verdict: Verdict): Verdict =>
  isLiftable(verdict) && findingsOf(verdict).every((finding) => wasNamed(accepted, finding))
    ? { ...verdict, level: 'warning' }
    : verdict;

/** True if the option was given, or a blocker of its kind was accepted for this queue, node or virtual host; or for any. */
export function isLifted({ plan }: HasPlan, override: Override, subject?: string): boolean {
  if (plan.options.overrides.includes(override)) return true;
  if (subject !== undefined && wasNamed(plan.accepted, `${override} for ${subject}`)) return true;
  const start = `${override} for ${subject === undefined ? '' : `${subject}: `}`;
  return plan.accepted?.some((finding) => finding.startsWith(start)) === true;
}

const isLiftable = ({ level, override }: Verdict): boolean => level === 'blocker' && override !== undefined;

/** Measured numbers change between two attempts, so they are no part of a finding. */
function findingsOf({ override, objects = [], node, vhost, problem }: Verdict): readonly string[] {
  if (objects.length > 0) return objects.map((one) => `${override} for ${one.kind} ${queueName(one.vhost, one.name)}`);
  const text = problem.replace(/(?<![\w@.-])\d+(?:[.,]\d+)?(?![\w.@-])/g, '…');
  return [`${override} for ${node ?? vhost ?? 'the cluster'}: ${text}`];
}
