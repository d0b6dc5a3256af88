import { joinNames } from '../../checks/finding.js';
import type { Verdict } from '../../checks/preflight/verdict.js';
import type { Plan } from '../../runs/records/plan.js';
import { foldWarnings } from '../migrate-queues/plan/shorten.js';

/** Makes the text of a way say each warning once, instead of once for each virtual host and node. JSON has them all. */
export function condense(verdicts: readonly Verdict[], { way }: Plan): readonly Verdict[] {
  const vhosts = way?.steps.flatMap((step) => (step.state === 'migrate' ? step.vhost : [])) ?? [];
  const groups = new Map<unknown, Verdict[]>();
  for (const verdict of foldWarnings(verdicts, vhosts)) {
    const key = verdict.check === 'unreplicated' && verdict.names ? problemOf(verdict) : verdict;
    if (groups.get(key)?.push(verdict) === undefined) groups.set(key, [verdict]);
  }
  return [...groups].flatMap(([key, group]) => {
    if (typeof key !== 'string') return group;
    const names = group.flatMap(({ names = [] }) => names).toSorted((one, other) => one.length - other.length);
    const message = `${key.replace('this node', 'their node')}: ${joinNames(names)}`;
    return { check: 'unreplicated', level: 'warning', message };
  });
}

const problemOf = ({ message }: Verdict): string => message.slice(0, message.indexOf(': '));
