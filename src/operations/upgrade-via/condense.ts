import { joinNames, namesOf } from '../../checks/finding.js';
import type { Verdict } from '../../checks/preflight/verdict.js';
import { foldWarnings } from '../migrate-queues/plan/shorten.js';

/** Makes the text of a way say each warning once, instead of once for each virtual host and node. JSON has them all. */
export function condense(verdicts: readonly Verdict[]): readonly Verdict[] {
  const groups = new Map<unknown, Verdict[]>();
  for (const verdict of foldWarnings(verdicts)) {
    const key = (verdict.check === 'unreplicated' && verdict.summary) || verdict;
    if (groups.get(key)?.push(verdict) === undefined) groups.set(key, [verdict]);
  }
  return [...groups].flatMap(([key, group]) => {
    if (typeof key !== 'string') return group;
    const names = group.flatMap(({ objects = [] }) => namesOf(objects)).toSorted((a, b) => a.length - b.length);
    return { check: 'unreplicated', level: 'warning', problem: `${key}: ${joinNames(names)}` };
  });
}
