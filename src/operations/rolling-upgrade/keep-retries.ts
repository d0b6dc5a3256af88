// RabbitMQ 4 gives every quorum queue without a delivery limit the limit 20. An operator policy prevents that: the broker
// merges it with a queue's own policy and takes the lower limit, and boot definitions do not overwrite it.

import type { ManagementApi } from '../../api/management-api.ts';
import { hasReadOnlyOperatorPolicies, hasStatisticsDisabled } from '../../api/overview.ts';
import { listPolicies, type Policy } from '../../api/policies.ts';
import type { Queue } from '../../api/queues.ts';
import { joinNames, queueName, queueSubjects } from '../../checks/finding.ts';
import type { RunFinding } from '../../checks/preflight/verdict.ts';
import { joinQueues } from '../../checks/queue-list.ts';
import {
  currentPolicy,
  exactPatterns,
  type FullPolicy,
  freeName,
  patternWithout,
  planCopies,
  withDefaults,
} from '../../queues/quorum/policies.ts';
import { deliveryLimitOf } from '../../queues/rules/delivery-limit.ts';
import { policyDefinitionOf, type VhostPolicies } from '../../queues/rules/policy.ts';
import { highDeliveryLimit } from '../../run-options/conversion.ts';
import { listEndpoints } from '../../runs/migration/plan/nservicebus.ts';
import type { AddedPolicy } from '../../runs/records/plan.ts';
import { compareVersions, hasFeature } from '../../versions/capabilities.ts';
import { nServiceBus } from '../../versions/nservicebus.ts';

export interface KeptRetries {
  /** The quorum queues without a delivery limit. */
  readonly queues: readonly Queue[];
  /** The new operator policies for them. */
  readonly policies: readonly AddedPolicy[];
  readonly blockers: readonly RunFinding[];
}

export const defaultLimitText = 'RabbitMQ 4 drops or dead-letters a message of a quorum queue after 20 redeliveries';

/** Plans the policies for a cluster that still runs `version`. Changes nothing. Throws API errors. */
export async function planRetries(api: ManagementApi, all: readonly Queue[], version: string): Promise<KeptRetries> {
  const quorum = Map.groupBy(
    all.filter(({ type }) => type === 'quorum'),
    ({ vhost = '' }) => vhost,
  );
  if (quorum.size === 0) return { queues: [], policies: [], blockers: [] };
  const byVhost = async (kind: 'policies' | 'operator-policies') =>
    Map.groupBy(await listPolicies(api, undefined, kind), ({ vhost }) => vhost);
  const [own, operators] = await Promise.all([byVhost('policies'), byVhost('operator-policies')]);
  const plans = [...quorum].map(([vhost, queues]) =>
    planVhost(vhost, queues, { policies: own.get(vhost) ?? [], operatorPolicies: operators.get(vhost) ?? [] }, version),
  );
  const queues = plans.flatMap((plan) => plan.queues);
  if (queues.length === 0) return { queues, policies: [], blockers: [] };
  const [isReadOnly, refusing] = await Promise.all([hasReadOnlyOperatorPolicies(api), refusingEndpoints(api, queues)]);
  const unclear = isReadOnly ? queues : plans.flatMap((plan) => plan.unclear);
  const cause = isReadOnly ? 'operator policies are read-only' : 'it is unclear which operator policy they have';
  const blocked: RunFinding = {
    level: 'blocker',
    problem: `${defaultLimitText}. rabbitctl cannot raise that limit for these queues, because ${cause}: ${joinQueues(unclear)}`,
    objects: queueSubjects(unclear),
    advice: `Give their policies the key delivery-limit: ${highDeliveryLimit} keeps the retries, and 20 accepts the default.`,
  };
  return {
    queues,
    policies: plans.flatMap((plan) => plan.policies),
    blockers: unclear.length > 0 ? [blocked] : refusing,
  };
}

/** Plans the policies for these quorum queues, on a broker of `version`. The `foreign` ones keep what they have. */
export function planVhost(
  vhost: string,
  quorum: readonly Queue[],
  present: VhostPolicies,
  version: string,
  foreign: readonly Queue[] = [],
) {
  const policies = present.operatorPolicies.map(withDefaults);
  const limitOf = (queue: Queue) => {
    const policy = policyDefinitionOf(queue, present, version);
    if ((queue.arguments?.['x-delivery-limit'] ?? policy['delivery-limit']) === undefined) return undefined;
    return deliveryLimitOf(queue, policy, version) ?? Infinity;
  };
  const users = [...quorum, ...foreign].map((queue, index) => {
    const user = { name: queue.name ?? '', type: 'quorum' };
    const limit = index < quorum.length ? limitOf(queue) : Infinity;
    return { ...user, queue, limit, ...currentPolicy(policies, { ...user, reported: queue.operator_policy }, version) };
  });
  const unlimited = users.filter(({ limit }) => limit === undefined);
  const definition = { 'delivery-limit': highDeliveryLimit };
  // A queue has only one operator policy, so a queue that has one needs a copy of it.
  const needs = unlimited.flatMap(({ name, policy: original }) =>
    original
      ? { queue: name, original, definition: { ...original.definition, ...definition }, isIndividual: false }
      : [],
  );
  const bystanders = users.filter(({ limit, policy }) => limit !== undefined || policy === undefined);
  const { copies } = planCopies(needs, { kind: 'operator-policies', policies, bystanders, version });
  const added: FullPolicy[] = copies.map(({ kind, original, queues, ...copy }) => copy);
  const rest = unlimited.flatMap(({ name, policy }) => (policy === undefined ? name : []));
  // It ranks below all others, and also covers the queues that clients declare during the run.
  const fallback = {
    name: '',
    pattern: '.*',
    'apply-to': hasFeature(version, 'policies_by_queue_type') ? 'quorum_queues' : 'queues',
    priority: Math.floor(Math.min(0, ...policies.map(({ priority }) => priority))) - 1,
    definition,
  };
  const higher = users.filter(({ limit = 0 }) => limit > highDeliveryLimit);
  const shared = rest.length > 0 ? patternWithout(higher, fallback, policies, version) : undefined;
  for (const { pattern } of shared === undefined ? exactPatterns(rest) : [{ pattern: shared }])
    added.push({ ...fallback, pattern, name: freeName('keep-retries', [...policies, ...added]) });
  return {
    queues: unlimited.map(({ queue }) => queue),
    unclear: unlimited.filter(({ certain }) => !certain).map(({ queue }) => queue),
    policies: added.map((policy): AddedPolicy => ({ ...policy, vhost })),
  };
}

/** True for an operator policy as `planVhost` makes it. */
export const keepsRetries = ({ name = '', definition }: Policy): boolean =>
  /(^keep-retries|-quorum)(-\d+)?$/.test(name) && definition?.['delivery-limit'] === highDeliveryLimit;

/** Some versions of NServiceBus start only if they can set the limit of their queue themselves. */
export async function refusingEndpoints(api: ManagementApi, queues: readonly Queue[]): Promise<readonly RunFinding[]> {
  if (await hasStatisticsDisabled(api)) return [];
  const { checksLimit, acceptsHighLimit } = nServiceBus;
  const names = new Set(queues.map(({ vhost, name }) => queueName(vhost, name)));
  const refusing = (await listEndpoints(api))
    .filter(({ version }) => compareVersions(version, checksLimit) >= 0)
    .filter(({ version }) => compareVersions(version, acceptsHighLimit) < 0)
    .map(({ vhost, name }) => queueName(vhost, name))
    .filter((name) => names.has(name));
  if (refusing.length === 0) return [];
  return [
    {
      level: 'blocker',
      override: 'refused-clients',
      problem: `these endpoints of NServiceBus.RabbitMQ would refuse to start again with the delivery limit ${highDeliveryLimit}, which keeps the retries of their queues: ${joinNames([...new Set(refusing)])}`,
      advice: `Update NServiceBus.RabbitMQ to ${acceptsHighLimit} or later.`,
    },
  ];
}
