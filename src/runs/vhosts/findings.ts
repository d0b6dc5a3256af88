import { joinNames, type ListedQueue } from '../../checks/finding.ts';
import type { RunFinding, Verdict } from '../../checks/preflight/verdict.ts';
import { joinQueues } from '../../checks/queue-list.ts';
import type { Override } from '../../cluster/stored-runs/run-options.ts';

/** One finding about all `objects`, or none if there are none. */
export function about(
  level: RunFinding['level'],
  objects: readonly ListedQueue[],
  summary: string,
  advice?: string,
): readonly RunFinding[] {
  const distinct = new Map(objects.map((one) => [one.name ?? '', { ...one, vhost: undefined }]));
  // The operator must act on a blocker, and needs exact names for that.
  const names = level === 'blocker' ? joinNames([...distinct.keys()]) : joinQueues([...distinct.values()]);
  return objects.length > 0 ? [{ level, summary, problem: `${summary}: ${names}`, advice }] : [];
}

export const finding = (
  applies: boolean,
  level: RunFinding['level'],
  problem: string,
  advice?: string,
): readonly RunFinding[] => (applies ? [{ level, problem, advice }] : []);

/** Marks a finding that advises --pattern, --drop or --into, which an upgrade does not have. */
export const advisingSelection = (found: RunFinding): RunFinding => ({ ...found, rule: 'selection' });

export const inVhost = (vhost: string, verdict: Verdict): Verdict => ({
  ...verdict,
  vhost,
  summary: verdict.summary ?? verdict.problem,
  problem: `in ${vhost}, ${verdict.problem}`,
});

export const allowedBy =
  (overrides: readonly Override[]) =>
  (verdict: Verdict): Verdict =>
    verdict.override && overrides.includes(verdict.override) ? { ...verdict, level: 'warning' } : verdict;
