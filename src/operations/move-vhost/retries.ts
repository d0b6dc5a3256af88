// A move from RabbitMQ 3 to 4 keeps the unlimited retries of quorum queues, with the operator policies of an upgrade.

import type { ManagementApi } from '../../api/management-api.ts';
import { joinNames } from '../../checks/finding.ts';
import { type RunFinding, toVerdicts, type Verdict } from '../../checks/preflight/verdict.ts';
import type { VhostPolicies } from '../../queues/rules/policy.ts';
import type { QueueFacts } from '../../queues/rules/queue-facts.ts';
import { highDeliveryLimit } from '../../run-options/conversion.ts';
import { about } from '../../runs/vhosts/findings.ts';
import { commandInCluster } from '../../text/advice.ts';
import { gainsFeature } from '../../versions/capabilities.ts';
import { defaultLimitText, keepsRetries, planVhost, refusingEndpoints } from '../rolling-upgrade/keep-retries.ts';
import type { Definitions } from './definitions.ts';
import type { MoveOptions } from './options.ts';

export type MovedRetries = ReturnType<typeof planMovedRetries>;

/** Plans the operator policies that the `copied` queues need, beside the policies that the target has `after` the copy. */
export function planMovedRetries(
  source: Definitions,
  target: Definitions,
  copied: readonly QueueFacts[],
  after: VhostPolicies,
) {
  const quorum = (queues: readonly QueueFacts[]) => queues.filter(({ type }) => type === 'quorum');
  const gainsLimit = gainsFeature(source.version, target.version, 'default_delivery_limit');
  // What the source reports about their policies does not hold on the target.
  const ours = quorum(gainsLimit ? copied : []).map(({ definition: { policy, operator_policy, ...queue } }) => queue);
  const names = new Set(ours.map(({ name }) => name));
  const theirs = quorum(target.queues)
    .filter(({ name }) => !names.has(name))
    .map(({ definition }) => definition);
  const { queues, unclear, policies } = planVhost(source.vhost?.name ?? '', ours, after, target.version, theirs);
  const exposed = target.isHosted ? queues : unclear;
  return exposed.length > 0 ? { kept: [], exposed: queues, policies: [] } : { kept: queues, exposed, policies };
}

/** The way back leaves these policies behind, because on RabbitMQ 3 a delivery limit changes the order of requeued messages. */
export function withoutKeptRetries(source: Definitions, target: Definitions): Definitions {
  if (!target.handedOver || !gainsFeature(target.version, source.version, 'default_delivery_limit')) return source;
  const there = new Set(target.operatorPolicies.map(({ name }) => name));
  return {
    ...source,
    operatorPolicies: source.operatorPolicies.filter((one) => there.has(one.name) || !keepsRetries(one)),
  };
}

export function retryFindings(
  { vhost, from, to }: MoveOptions,
  { kept, exposed, policies }: MovedRetries,
  target: Definitions,
  level: RunFinding['level'],
): readonly RunFinding[] {
  const cause = target.isHosted ? 'its operator policies are read-only' : 'it is unclear which operator policy applies';
  const remove = commandInCluster(to, 'clear_operator_policy', [policies[0]?.name ?? ''], { vhost });
  return [
    ...about(
      level,
      exposed,
      `${defaultLimitText}. rabbitctl cannot raise that limit on ${to}, because ${cause}. These queues have no limit on ${from}`,
      `Give their policies on ${from} the key delivery-limit: ${highDeliveryLimit} keeps the retries, and 20 accepts the default.`,
    ).map((one) => ({ ...one, override: 'message-loss' as const })),
    ...about(
      'warning',
      kept,
      `${defaultLimitText}. On ${to}, the run raises that limit to ${highDeliveryLimit} for these queues, which have none on ${from}`,
      `It adds these operator policies: ${joinNames(policies.map(({ name }) => name))}. For the limit of 20, clear each after the move: ${remove}`,
    ),
  ];
}

/** Asks the source, where the clients are. Throws API errors. */
export const refusedLimitVerdicts = async (api: ManagementApi, { kept }: MovedRetries): Promise<readonly Verdict[]> =>
  kept.length === 0 ? [] : toVerdicts('delivery-limit', await refusingEndpoints(api, kept), '');
