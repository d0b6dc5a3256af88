// RabbitMQ 4 refuses ha-* keys. These keys also keep a policy away from quorum queues and streams, so removing only
// them can give those queues a length limit or a TTL, which deletes messages.

import { consumerItems } from '../api/connections.ts';
import { allGiven } from '../api/given.ts';
import { printJson } from '../api/json.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { hasStatisticsDisabled } from '../api/overview.ts';
import { deletePolicy, listPolicies, type Policy, type PolicyKind, putPolicy } from '../api/policies.ts';
import { listQueues, type Queue } from '../api/queues.ts';
import { getCurrentUser } from '../api/users.ts';
import { collectItems } from '../async/items.ts';
import { canSeeAllObjects } from '../cluster/visibility.ts';
import { visible } from '../format/visible.ts';
import { keysFor, patternMatches } from '../queues/policies.ts';
import { isKeptClassic, lackingFeature, reasonOfLease, reasonToStay } from '../queues/quorum/convert.ts';
import { candidatesFor, type FullPolicy, freeName, noLimit, withDefaults } from '../queues/quorum/policies.ts';
import { mayHaveKey, policyDefinitionOf, type VhostPolicies } from '../queues/rules/policy.ts';
import { hasFederationKey } from '../queues/rules/routes.ts';
import { type ConversionChoices, queueTypeFor } from '../run-options/conversion.ts';
import { commandToType } from '../text/advice.ts';
import { joinFirst } from '../text/first-few.ts';
import { hasFeature, lastWithMirrors } from '../versions/capabilities.ts';
import { hasKeys, withoutKeys } from './document.ts';
import { refuseDeletions } from './policy-losses.ts';

/** A policy with ha-mode, and what depends on it. */
export interface MirroringPolicy {
  readonly kind: PolicyKind;
  readonly vhost: string;
  readonly policy: FullPolicy;
  /** The queues that it mirrors and that migrate-queues can convert. */
  readonly convertible: readonly string[];
  /** Its other classic queues. */
  readonly staying: readonly string[];
  /** Those of `staying` that only --keep-classic, `expires` or the lack of a feature keeps from becoming quorum queues, such as priorities. */
  readonly lacking: readonly { readonly name: string; readonly reason: string; readonly key: string }[];
  /** The quorum queues and streams that would get its other keys if only the ha-* keys were removed. */
  readonly gaining: readonly string[];
  /** The lower policies with keys for exchanges, which it may hide from them. */
  readonly hidden: readonly string[];
  /** The policies that keep its other keys in force for the same objects. */
  readonly replacements: readonly Policy[];
}

/** Finds the mirroring policies of one virtual host, or of all. `kept` is the value of `--keep-classic`. Throws API errors. */
export async function findMirroringPolicies(
  api: ManagementApi,
  version: string,
  only?: string,
  kept?: string,
  choices: ConversionChoices = {},
): Promise<readonly MirroringPolicy[]> {
  const lists = {
    policies: await listPolicies(api, only, 'policies'),
    'operator-policies': await listPolicies(api, only, 'operator-policies'),
  };
  const vhostsOf = (all: readonly Policy[]) => [...new Set(all.filter(mirrors).map(({ vhost = '/' }) => vhost))];
  const vhosts = vhostsOf(Object.values(lists).flat());
  if (vhosts.length === 0) return [];
  const scope = vhosts.length === 1 ? vhosts[0] : undefined;
  const listed = await listQueues(api, scope, ['type', 'durable', 'auto_delete', 'exclusive', 'arguments']);
  const queuesIn = Map.groupBy(listed, ({ vhost }) => scope ?? vhost);
  const own = (list: readonly Policy[], vhost: string) => list.filter((policy) => policy.vhost === vhost);
  const convertsConsumed = (vhost: string) => queueTypeFor(choices, vhost) === 'quorum';
  const leasing = Object.values(lists).flatMap((all) => all.filter(({ definition = {} }) => 'expires' in definition));
  const hasLease = (vhost: string) => convertsConsumed(vhost) || own(leasing, vhost).length > 0;
  const consumed = vhosts.some(hasLease) && !(await hasStatisticsDisabled(api)) ? await consumedQueues(api, scope) : [];
  const consumedIn = Map.groupBy(consumed, ({ vhost }) => scope ?? vhost);
  return (['policies', 'operator-policies'] as const).flatMap((kind) =>
    vhostsOf(lists[kind]).flatMap((vhost) => {
      const queues = queuesIn.get(vhost) ?? [];
      const policies = allGiven('policy', own(lists[kind], vhost)).map(withDefaults);
      const both = { policies: own(lists.policies, vhost), operatorPolicies: own(lists['operator-policies'], vhost) };
      const leased = leasedQueues(queues, both, consumedIn.get(vhost) ?? [], version, convertsConsumed(vhost));
      return analyse(policies, queues, leased, version, kept).map((one) => ({ ...one, kind, vhost }));
    }),
  );
}

/** Returns why a migration leaves each queue classic because of `expires`, if it does. */
function leasedQueues(
  queues: readonly Queue[],
  both: VhostPolicies,
  consumed: readonly Queue[],
  version: string,
  convertsConsumed: boolean,
) {
  const names = new Set(consumed.map(({ name }) => name));
  const leaseOf = (queue: Queue) =>
    reasonOfLease(queue, policyDefinitionOf(queue, both, version), names.has(queue.name), convertsConsumed);
  return new Map(queues.filter(mayHaveKey(both, 'expires')).map((queue) => [queue, leaseOf(queue)]));
}

/** Without the tag monitoring, the list of consumers has only the user's own, but the counts of the queues have all. */
async function consumedQueues(api: ManagementApi, vhost: string | undefined): Promise<readonly Queue[]> {
  if (canSeeAllObjects(await getCurrentUser(api)))
    return (await collectItems(consumerItems(api, vhost, ['queue']))).flatMap(({ queue }) => queue ?? []);
  return (await listQueues(api, vhost, ['consumers'])).filter(({ consumers }) => consumers);
}

const mirrors = ({ definition = {} }: Policy): boolean => 'ha-mode' in definition;

const reachesExchanges = (policy: FullPolicy): boolean => ['all', 'exchanges'].includes(policy['apply-to']);

const exchangePart = (policy: Policy): Policy => ({
  ...policy,
  'apply-to': 'exchanges',
  definition: Object.fromEntries(keysFor(policy, { name: '' }).map((key) => [key, policy.definition?.[key]])),
});

function analyse(
  policies: readonly FullPolicy[],
  queues: readonly Queue[],
  leased: ReadonlyMap<Queue, string | undefined>,
  version: string,
  kept: string | undefined,
) {
  const stripped = policies
    .map((policy) => ({ ...policy, definition: withoutKeys(policy.definition, /^ha-/) }))
    .filter(hasKeys);
  const judged = queues.map((queue) => {
    const { name = '', type = 'classic' } = queue;
    const candidates = candidatesFor(type === 'classic' ? policies : stripped, { name, type }, version);
    // A tie, or a pattern that only the broker can evaluate, leaves several possible winners.
    const certain = candidates.find(({ pattern }) => patternMatches(pattern, name) === true);
    const winners = candidates.filter(({ priority }) => priority >= (certain?.priority ?? -Infinity));
    const isDurableClassic = type === 'classic' && reasonToStay(queue) === undefined;
    const reason = isKeptClassic(name, kept) ? '--keep-classic applies' : leased.get(queue);
    const choice =
      reason === undefined ? undefined : { key: 'x-expires' in (queue.arguments ?? {}) ? 'x-expires' : '', reason };
    const lack = isDurableClassic ? (choice ?? lackingFeature(queue, lastWithMirrors)) : undefined;
    const role = type !== 'classic' ? 'gaining' : isDurableClassic && lack === undefined ? 'convertible' : 'staying';
    return {
      name,
      role,
      lack,
      winners: winners.map((policy) => policy.name),
      hasRival: candidates.length > 1,
    };
  });
  return policies.filter(mirrors).map((policy) => {
    const users = judged.filter(({ winners }) => winners.includes(policy.name));
    const named = (wanted: string) => users.filter(({ role }) => role === wanted).map(({ name }) => name);
    const hidesOthers = users.some(({ role, hasRival }) => role === 'staying' && hasRival);
    const hidesFromExchanges = reachesExchanges(policy) && !hasKeys(exchangePart(policy));
    const lower = policies.filter(
      (other) => other.priority <= policy.priority && reachesExchanges(other) && hasKeys(exchangePart(other)),
    );
    return {
      hidden: hidesFromExchanges ? lower.map(({ name }) => name) : [],
      policy,
      convertible: named('convertible'),
      staying: named('staying'),
      gaining: named('gaining'),
      lacking: users.flatMap(({ name, lack }) =>
        lack === undefined ? [] : { name, reason: lack.reason, key: lack.key },
      ),
      replacements: withoutMirroring(policy, policies, hidesOthers),
    };
  });
}

/**
 * Returns the policies that replace a mirroring policy and reach no further queues. `hidesOthers`: the policy must
 * remain even without keys, or one of its classic queues would get a lower policy.
 */
export function withoutMirroring(
  policy: Policy,
  neighbours: readonly FullPolicy[],
  hidesOthers: boolean,
): readonly Policy[] {
  const { name, 'apply-to': applyTo } = withDefaults(policy);
  const stripped = { ...policy, definition: withoutKeys(policy.definition, /^(ha-|queue-master-locator$)/) };
  if (!['all', 'queues', 'classic_queues'].includes(applyTo))
    return applyTo === 'exchanges' || !mirrors(policy) ? [stripped].filter(hasKeys) : [];
  const forQueues = {
    ...stripped,
    'apply-to': 'classic_queues',
    ...(!hasKeys(stripped) && hidesOthers && { definition: noLimit }),
  };
  const forExchanges = { ...exchangePart(policy), name: freeName(`${name}-exchanges`, neighbours) };
  return [forQueues, ...(applyTo === 'all' ? [forExchanges] : [])].filter(hasKeys);
}

/** Returns lines with the commands that end mirroring in each policy that has no queue left to convert. */
export function leftoverPolicyAdvice(found: readonly MirroringPolicy[], version: string): readonly string[] {
  return found
    .filter(({ convertible }) => convertible.length === 0)
    .flatMap((one): readonly string[] => {
      const title = `The ${policyName(one)} still has ha-mode, which RabbitMQ 4 refuses.`;
      const kept = one.replacements.some((policy) => policy['apply-to'] === 'classic_queues');
      if (kept && !hasFeature(version, 'policies_by_queue_type')) {
        return [
          `${title} Keep the policy until the cluster runs 3.12, where a policy can apply to classic queues only. Then get the commands from: ${commandToType('migrate-queues plan', [], { vhost: one.vhost })}`,
        ];
      }
      const effects = [
        ...(one.staying.length > 0
          ? [`These queues stay classic and will have no mirror: ${visible(joinFirst(one.staying, 10))}.`]
          : []),
        ...lackWarnings(one).map((text) => `${text}.`),
        ...(one.hidden.length > 0
          ? [
              `After the commands below, the routing of its exchanges may change, because they may get one of these policies of lower priority: ${visible(joinFirst(one.hidden, 10))}.`,
            ]
          : []),
        ...(reachesExchanges(one.policy) && hasFederationKey(one.policy.definition)
          ? [
              'The change restarts the links of its federated exchanges. Unless their upstreams have resource-cleanup-mode never, that deletes the messages that wait upstream.',
            ]
          : []),
        one.replacements.length > 0 ? 'To end mirroring and keep its other effects:' : 'To remove it:',
      ];
      return [[title, ...effects].join(' '), ...commandsFor(one).map((line) => `  ${line}`), ...gainWarnings([one])];
    });
}

/** Returns a sentence for each feature that keeps durable queues of a policy classic. Plans and `check-upgrade` share it. */
export function lackWarnings(
  { vhost, lacking }: MirroringPolicy,
  join = (queues: readonly { readonly name: string }[]) =>
    joinFirst(
      queues.map(({ name }) => name),
      10,
    ),
): readonly string[] {
  return [...new Set(lacking.map(({ reason }) => reason))].map((reason) => {
    const queues = lacking.filter((one) => one.reason === reason);
    const later = queues[0]?.key === 'x-max-priority' ? '. On 4.x, migrate-queues can convert them' : '';
    return `${join(queues)} in ${vhost} will have no replica, because ${reason}${later}`;
  });
}

/** Returns a sentence for each policy whose other keys would reach quorum queues or streams without its ha-* keys. */
export const gainWarnings = (found: readonly MirroringPolicy[]): readonly string[] =>
  found
    .filter(({ gaining }) => gaining.length > 0)
    .map(
      (one) =>
        `If only its ha-* keys are removed, the ${policyName(one)} can apply ${printJson(withoutKeys(one.policy.definition, /^ha-/))} to these quorum queues or streams, and a new limit deletes messages: ${joinFirst(one.gaining, 10)}`,
    );

/** Does what the commands of `commandsFor` do. Throws API errors, and CheckFailed if that would delete messages. */
export async function endMirroring(api: ManagementApi, found: MirroringPolicy, version: string): Promise<void> {
  const { kind, vhost, policy, replacements } = found;
  const stays = replacements.some(({ name }) => name === policy.name);
  const writes = [
    ...replacements
      .toReversed()
      .map((one) => ({ kind, vhost, name: one.name ?? '', policy: { ...one, priority: policy.priority } })),
    ...(stays ? [] : [{ kind, vhost, name: policy.name }]),
  ];
  const hint = `Give these queues a policy with a higher priority, or accept the loss with these commands. Then resume.`;
  await refuseDeletions(api, writes, version, [hint, ...commandsFor(found, true)].join('\n'));
  for (const replacement of replacements.toReversed()) {
    const { name, pattern, definition, 'apply-to': applyTo } = withDefaults(replacement);
    await putPolicy(api, vhost, name, { pattern, definition, priority: policy.priority, 'apply-to': applyTo }, kind);
  }
  if (!stays) await deletePolicy(api, vhost, policy.name, kind);
}

/** The policy for exchanges comes first, so that they are never without their keys. */
function commandsFor({ kind, vhost, policy, replacements }: MirroringPolicy, acceptsLoss = false): readonly string[] {
  const common = { vhost, 'allow-message-loss': acceptsLoss };
  const writes = replacements.toReversed().map((replacement) => {
    const { name, pattern, definition, 'apply-to': applyTo } = withDefaults(replacement);
    const [keys, priority] = [printJson(definition), String(policy.priority)];
    return kind === 'policies'
      ? commandToType('set_policy', [name, pattern, keys], { ...common, priority, 'apply-to': applyTo })
      : commandToType('set_operator_policy', [name, pattern, keys], { ...common, priority, 'apply-to': applyTo });
  });
  if (replacements.some(({ name }) => name === policy.name)) return writes;
  const removal =
    kind === 'policies'
      ? commandToType('clear_policy', [policy.name], common)
      : commandToType('clear_operator_policy', [policy.name], common);
  return [...writes, removal];
}

/** `policy ha in shop`. */
export const policyName = ({ kind, vhost, policy }: MirroringPolicy): string =>
  `${kind === 'policies' ? 'policy' : 'operator policy'} ${policy.name} in ${vhost}`;
