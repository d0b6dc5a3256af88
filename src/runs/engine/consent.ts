// What the operator has agreed to. An option `--allow-…` covers every finding of its kind, and `resume --accept` only
// the findings that the last pause named.

import type { Verdict } from '../../checks/preflight/verdict.js';
import type { Acceptance } from '../../errors.js';
import { hideSecrets } from '../../text/hide-secrets.js';
import type { RunEvent } from '../records/event.js';
import type { Plan } from '../records/plan.js';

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
  const known = sets.get(accepted) ?? new Set(accepted);
  sets.set(accepted, known);
  return known.has(finding) || known.has(hideSecrets(finding));
}

const sets = new WeakMap<readonly string[], ReadonlySet<string>>();

/** Returns what the last pause offered to accept, if anything. */
export function lastOffer(events: readonly RunEvent[]): Consent | undefined {
  const last = events.findLast(({ event }) => event === 'ended');
  return last?.event === 'ended' ? last.accept : undefined;
}

/** A blocker's text changes with the objects that it names. */
export const findingOf = ({ node, problem }: Verdict): string => (node ? `${node}: ${problem}` : problem);

const isLiftable = ({ level, override }: Verdict): boolean => level === 'blocker' && override !== undefined;

/** Turns a blocker that `resume --accept` has accepted into a warning. */
export const liftAccepted = (accepted: Plan['accepted'], verdict: Verdict): Verdict =>
  isLiftable(verdict) && wasNamed(accepted, findingOf(verdict)) ? { ...verdict, level: 'warning' } : verdict;

/** Returns the consent to the blockers that have an override, or undefined if none has one. */
export function consentTo(verdicts: readonly Verdict[]): Consent | undefined {
  const liftable = verdicts.filter(isLiftable);
  const override = liftable[0]?.override;
  return override && { override, findings: liftable.map(findingOf) };
}
