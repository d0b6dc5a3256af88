import { isDeepStrictEqual } from 'node:util';
import { printJson } from '../api/json.ts';
import type { Policy } from '../api/policies.ts';
import type { Loss } from '../queues/loss.ts';
import { patternMatches } from '../queues/policies.ts';
import { appliesToExchanges } from '../queues/rules/exchange-links.ts';
import { objectKey } from '../text/object-key.ts';
import type { PolicyFacts } from './policy-facts.ts';
import { endsKey, type PolicyWrite } from './policy-losses.ts';

const key = 'alternate-exchange';

/**
 * Returns the exchanges that the writes would leave without their alternate exchange. Where the broker's choice of a
 * policy is open, the worst counts. Asks nothing unless a `stored` policy has that key. Throws the errors of `facts`.
 */
export async function lostAlternates(
  facts: Pick<PolicyFacts, 'exchanges'>,
  stored: readonly Policy[],
  all: readonly PolicyWrite[],
): Promise<readonly Loss[]> {
  const writes = Map.groupBy(
    all.filter(({ kind }) => kind === 'policies'),
    ({ vhost }) => vhost,
  );
  const routing = stored.filter((one) => writes.has(one.vhost ?? '') && appliesToExchanges(one) && hasAlternate(one));
  if (routing.length === 0) return [];
  const exchanges = await facts.exchanges([...new Set(routing.map(({ vhost = '' }) => vhost))]);
  const existing = new Set(exchanges.map(objectKey));
  return exchanges.flatMap(({ vhost = '', name = '', policy, arguments: args }) => {
    const present = routing.find((one) => one.vhost === vhost && one.name === policy);
    const alternate = String(present?.definition?.[key]);
    // The default exchange has no alternate exchange, and an argument outranks the policy.
    if (!present || name === '' || name === alternate || args?.[key] !== undefined) return [];
    const own = writes.get(vhost) ?? [];
    if (!existing.has(objectKey({ vhost, name: alternate })) || endsKey(own, present, key)) return [];
    const before = stored.filter((one) => one.vhost === vhost);
    const after = new Map<unknown, Policy | undefined>(before.map((one) => [one.name, one]));
    for (const write of own) after.set(write.name, write.policy && { ...write.policy, name: write.name });
    const was = possiblePolicies(before, name, present);
    const willBe = possiblePolicies([...after.values()], name, present);
    const next = willBe.filter((one) => !hasAlternate(one));
    // A tie that the exchange has already is no effect of the writes.
    if (next.length === 0 || isDeepStrictEqual(was.map(choiceOf), willBe.map(choiceOf))) return [];
    const shown = next[0] ? `policy "${next[0].name}" would apply to it` : 'no policy would apply to it';
    return {
      object: `exchange "${name}" in virtual host "${vhost}"`,
      effect: `it would lose its alternate exchange "${alternate}", so messages that match no binding would be dropped; ${shown}`,
      avoid: `Only one policy applies to an exchange. To keep these messages, that policy needs ${printJson({ [key]: alternate })} too. A policy that is meant for queues needs --apply-to queues.`,
    };
  });
}

const hasAlternate = (policy: Policy | undefined): boolean => policy?.definition?.[key] !== undefined;

const choiceOf = (policy: Policy | undefined) => [policy?.name, hasAlternate(policy)];

/** Undefined stands for no policy. The exchange has `present`, which proves that its pattern matches. */
function possiblePolicies(policies: readonly (Policy | undefined)[], exchange: string, present: Policy) {
  const matches = ({ pattern = '' }: Policy) => pattern === present.pattern || patternMatches(pattern, exchange);
  const candidates = policies.flatMap((one) => (one && appliesToExchanges(one) && matches(one) !== false ? one : []));
  const sure = candidates.filter(matches).map(({ priority = 0 }) => priority);
  if (sure.length === 0) return [...candidates, undefined];
  return candidates.filter(({ priority = 0 }) => priority >= Math.max(...sure));
}
