import { isDeepStrictEqual } from 'node:util';
import type { ManagementApi } from '../api/management-api.ts';
import type { Policy } from '../api/policies.ts';
import type { Loss } from '../queues/loss.ts';
import { patternMatches } from '../queues/policies.ts';
import { appliesToExchanges, listExchangeLinks } from '../queues/rules/exchange-links.ts';
import { hasFederationKey } from '../queues/rules/routes.ts';
import { commandToType } from '../text/advice.ts';
import type { PolicyWrite } from './policy-losses.ts';

/**
 * Any change of its policy restarts the links of a federated exchange, and each deletes its upstream queue. Ending the
 * federation in that policy is meant to do so. Asks nothing unless a `stored` policy federates. Throws API errors.
 */
export async function restartedLinks(
  api: ManagementApi,
  stored: readonly Policy[],
  writes: readonly PolicyWrite[],
): Promise<readonly Loss[]> {
  const written = writes.flatMap(({ kind, vhost, name, policy }) =>
    kind === 'policies' && policy && appliesToExchanges(policy) ? { ...policy, vhost, name } : [],
  );
  const links = written.length === 0 ? [] : await listExchangeLinks(api, stored);
  return links.flatMap(({ vhost, exchange, upstream, keepsQueue, policy }) => {
    const present = stored.find((one) => one.vhost === vhost && one.name === policy);
    const restarts = (next: Policy) => {
      if (next.vhost !== vhost || patternMatches(next.pattern ?? '', exchange) === false) return false;
      const before = stored.find((one) => one.vhost === vhost && one.name === next.name);
      if (before && isDeepStrictEqual(settingsOf(before), settingsOf(next))) return false;
      return next.name === policy
        ? hasFederationKey(next.definition)
        : (next.priority ?? 0) >= (present?.priority ?? 0);
    };
    if (keepsQueue || !written.some(restarts)) return [];
    return {
      object: `exchange "${exchange}" in virtual host "${vhost}"`,
      effect: `its policy changes, so its link deletes the messages that wait for it on the upstream "${upstream}"`,
      avoid: `Pause the publishers, wait until the upstream queue ("federation: …") is empty, and make the link keep it: ${commandToType('declare_upstream', [upstream], { vhost, 'resource-cleanup-mode': 'never' })}`,
    };
  });
}

const settingsOf = ({ pattern, definition, priority = 0, 'apply-to': to = 'all' }: Policy) => [
  pattern,
  { ...definition },
  priority,
  to,
];
