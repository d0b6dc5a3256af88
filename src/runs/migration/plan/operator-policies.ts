// Hosted brokers often refuse changes to operator policies, so a migration does without them where it can.

import type { Policy } from '../../../api/policies.ts';
import type { Queue } from '../../../api/queues.ts';
import { notChecked, type RunFinding } from '../../../checks/preflight/verdict.ts';
import {
  candidatesFor,
  hasClearWinner,
  noLimit,
  type PolicyUser,
  withDefaults,
} from '../../../queues/quorum/policies.ts';
import { deliveryLimitOf } from '../../../queues/rules/delivery-limit.ts';
import { policyDefinitionOf } from '../../../queues/rules/policy.ts';
import { about, advisingSelection } from '../../vhosts/findings.ts';
import { isTemporary, temporaryName } from './record.ts';
import type { MigrationSurvey, VhostSurvey } from './survey.ts';
import { typesOf } from './targets.ts';
import { convertedQueues, type PlannedQueue, type VhostPlan } from './vhost-plan.ts';

/** Blocks a run that would have to write a read-only operator policy. */
export function operatorPolicyFindings(
  survey: MigrationSurvey,
  vhost: VhostSurvey,
  plan: VhostPlan,
): readonly RunFinding[] {
  if (!survey.hasReadOnlyOperatorPolicies) return [];
  const copied = plan.copies
    .filter(({ kind }) => kind === 'operator-policies')
    .map(({ name, original = name }) => ({ name: original }));
  return [
    ...blocker(copied, 'the quorum queues need a copy of'),
    ...(plan.into === undefined
      ? [
          ...holdingBlocker(
            survey,
            vhost,
            holdingQueuesOf([...convertedQueues(plan), ...plan.kept]),
            'A run with --into needs no holding queue for a classic queue.',
          ).map(advisingSelection),
          ...about(
            'warning',
            vhost.operatorPolicies.filter(({ definition }) => definition?.['ha-sync-mode'] === 'manual'),
            'read-only operator policies can keep the mirrors of holding queues from synchronising after a restart',
          ),
        ]
      : missingDefaults(survey, vhost, plan.into)),
  ];
}

/** Like `operatorPolicyFindings` for a run that empties a virtual host. */
export function bufferPolicyFindings(survey: MigrationSurvey, vhost: VhostSurvey): readonly RunFinding[] {
  const { hasReadOnlyOperatorPolicies, version } = survey;
  if (!hasReadOnlyOperatorPolicies) return [];
  const buffered = vhost.queues.filter(
    (queue) =>
      queue.messages !== 0 && deliveryLimitOf(queue, policyDefinitionOf(queue, vhost, version), version) !== undefined,
  );
  return holdingBlocker(
    survey,
    vhost,
    buffersOf(buffered),
    'Or let consumers empty the quorum queues first: an empty one needs no holding queue.',
  );
}

const holdingBlocker = (
  { version }: MigrationSurvey,
  vhost: VhostSurvey,
  holders: readonly PolicyUser[],
  otherWay: string,
) =>
  blocker(
    limitingPolicies(vhost.operatorPolicies, holders, version),
    'these could drop messages from the holding queues',
    `${readOnlyAdvice}\n${otherWay}`,
  );

function missingDefaults({ settings }: MigrationSurvey, { operatorPolicies }: VhostSurvey, into: string) {
  const defaults = settings.flatMap(({ defaultPolicies }) => defaultPolicies ?? []);
  if (defaults.length === 0 && operatorPolicies.length > 0)
    return [
      notChecked(
        `whether the broker gives ${into} the same operator policies, which are read-only: its settings are unknown`,
      ),
    ];
  const missing = operatorPolicies.filter(({ name }) => !defaults.every((term) => term.includes(`"${name}"`)));
  return blocker(missing, `the broker does not give these to ${into}`);
}

const readOnlyAdvice =
  'Set management.restrictions.operator_policy_changes.disabled = false for the migration, or ask your provider to.';

const blocker = (
  policies: readonly Pick<Policy, 'name'>[],
  problem: string,
  advice = readOnlyAdvice,
): readonly RunFinding[] => about('blocker', policies, `operator policies are read-only, and ${problem}`, advice);

/** Returns the operator policies that could make one of these queues drop or refuse a message. */
export function limitingPolicies(
  policies: readonly Policy[],
  holders: readonly PolicyUser[],
  version: string,
): readonly Policy[] {
  const lasting = policies.filter((policy) => !isTemporary(policy)).map(withDefaults);
  const applied = holders.flatMap((queue) => {
    const candidates = candidatesFor(lasting, queue, version);
    return hasClearWinner(candidates, queue.name) ? candidates.slice(0, 1) : candidates;
  });
  return [...new Set(applied)].filter(({ definition }) =>
    Object.entries(definition).some(([key, value]) => !harmlessKey.test(key) && value !== noLimit[key]),
  );
}

/** Without a length limit, `overflow` has no effect. */
const harmlessKey = /^(ha-.*|queue-version|max-in-memory-.*|target-group-size|overflow)$/;

export const holdingQueuesOf = (queues: readonly PlannedQueue[]): readonly PolicyUser[] =>
  queues.flatMap((queue) =>
    (['holding', 'expired'] as const).map((role) => ({
      name: temporaryName(queue.name, role),
      type: typesOf(queue).from,
    })),
  );

export const buffersOf = (queues: readonly Queue[]): readonly PolicyUser[] =>
  queues.map(({ name = '' }) => ({ name: temporaryName(name, 'holding'), type: 'quorum' }));
