import type { Policy } from '../api/policies.js';
import { NotOverHttp } from '../errors.js';
import { patternMatches } from './pattern-match.js';
import { supportsPolicyKeys } from './policy-keys.js';

/** A queue of that type (`classic`), or an exchange. */
export interface PolicyTarget {
  readonly name: string;
  readonly queueType?: string;
}

/**
 * Returns the virtual host's policies that match the object, highest priority first (rabbit_policy:match_all). Throws
 * NotOverHttp if only the broker can decide a match.
 */
export function policiesThatMatch(
  policies: readonly Policy[],
  target: PolicyTarget,
  rabbitmq: string,
): readonly Policy[] {
  return policies
    .filter((policy) => {
      const verdicts = [
        appliesTo(policy['apply-to'] ?? 'all', target),
        patternMatches(policy.pattern ?? '', target.name),
        target.queueType === undefined ||
          supportsPolicyKeys(target.queueType, Object.keys(policy.definition ?? {}), rabbitmq),
      ];
      if (verdicts.includes(false)) return false;
      if (verdicts.includes(undefined)) throw new NotOverHttp(`only the broker knows whether "${policy.name}" matches`);
      return true;
    })
    .toSorted((one, other) => (other.priority ?? 0) - (one.priority ?? 0));
}

function appliesTo(applyTo: string, { queueType }: PolicyTarget): boolean | undefined {
  if (applyTo === 'all') return true;
  if (queueType === undefined) return applyTo === 'exchanges';
  if (applyTo === 'queues') return true;
  const kind = applyToByQueueType[queueType];
  return kind === undefined ? undefined : applyTo === kind;
}

const applyToByQueueType: Readonly<Record<string, string>> = {
  classic: 'classic_queues',
  quorum: 'quorum_queues',
  stream: 'streams',
};
