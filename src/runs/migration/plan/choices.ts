// Two options of a conversion avoid a loss, and each has a price. So a plan prints them, and the operator chooses.

import { joinNames, queueSubjects } from '../../../checks/finding.ts';
import type { Verdict } from '../../../checks/preflight/verdict.ts';
import { joinQueues } from '../../../checks/queue-list.ts';
import { reasonOfLease, reasonToStay } from '../../../queues/quorum/convert.ts';
import { canRelaxUntyped } from '../../../queues/quorum/redeclaration.ts';
import { atLeastOncePrice, isAtLeastOnce } from '../../../queues/quorum/settings.ts';
import { deadLetterRoute } from '../../../queues/rules/policy.ts';
import { lengthLimitsOf, refusesExcess } from '../../../queues/rules/room.ts';
import { reachedQueues } from '../../../queues/rules/routes.ts';
import { type ConversionChoices, vhostOfQueueType } from '../../../run-options/conversion.ts';
import type { Selection } from '../../../run-options/migration.ts';
import { hasFeature } from '../../../versions/capabilities.ts';
import { about, inVhost } from '../../vhosts/findings.ts';
import type { MigrationSurvey, VhostSurvey } from './survey.ts';
import { convertedQueues, keepsDeadLetters, type VhostPlan } from './vhost-plan.ts';

/** Names the application whose queues stay classic only because the default queue type quorum was not chosen. */
export function expiringVerdicts(
  { nodes, version }: MigrationSurvey,
  { name: vhost, queues, consumers }: VhostSurvey,
  plan: VhostPlan,
): readonly Verdict[] {
  if (nodes.length < 2 || !canRelaxUntyped(version)) return [];
  const staying = new Map(plan.queues.filter(({ outcome }) => outcome === 'stays').map((one) => [one.name, one]));
  const consumed = new Set(consumers.map(({ queue }) => queue?.name));
  const found = queues.filter((queue) => {
    const own = staying.get(queue.name ?? '');
    if (own === undefined || !('x-expires' in own.oldArguments) || reasonToStay(queue) !== undefined) return false;
    return reasonOfLease(queue, own.before.definition, consumed.has(own.name), true) === undefined;
  });
  if (found.length === 0) return [];
  const names = new Set(found.map(({ name }) => name));
  const users = consumers.flatMap(
    ({ queue, channel_details }) => (names.has(queue?.name) && channel_details?.user) || [],
  );
  const objects = queueSubjects(found.map((queue) => ({ ...queue, vhost })));
  const owner = users.length === 0 ? 'an application' : `the application of user ${joinNames([...new Set(users)])}`;
  const problem = `${owner} uses queues with x-expires, which stay classic. The application is down whenever the node of these queues stops: ${joinQueues(objects, 3)}`;
  return [{ check: 'clients', level: 'warning', rule: 'consumed-expiring', vhost, objects, problem }];
}

/** Reports the converted queues that can lose dead letters, or what at-least-once dead-lettering changes for them. */
export function deadLetterVerdicts(
  { nodes, version }: MigrationSurvey,
  { name: vhost, routes }: VhostSurvey,
  plan: VhostPlan,
  selection: Selection,
): readonly Verdict[] {
  const check = 'dead-letters';
  const routeOf = (queue: (typeof plan.queues)[number]) => deadLetterRoute(queue.arguments, queue.after.definition);
  const senders = convertedQueues(plan).filter((queue) => routeOf(queue).exchange !== undefined);
  const unsafe = senders.filter((queue) => !isAtLeastOnce(queue.arguments, queue.after.definition));
  const isPossible = hasFeature(version, 'at_least_once_dead_letters');
  if (!keepsDeadLetters(selection)) {
    if (unsafe.length === 0 || nodes.length < 2 || !isPossible) return [];
    const objects = queueSubjects(unsafe.map(({ name, arguments: args }) => ({ vhost, name, arguments: args })));
    return [{ check, level: 'warning', rule: 'at-most-once', objects, problem: `${dropText}: ${joinQueues(objects)}` }];
  }
  const safe = senders.filter((queue) => !unsafe.includes(queue));
  const isUnrouted = (queue: (typeof safe)[number]) =>
    routeOf(queue).exchange !== '' && reachedQueues(routes, routeOf(queue)).length === 0;
  return [
    ...about(
      'blocker',
      isPossible ? [] : senders,
      `rabbitctl sets at-least-once dead-lettering from 3.12 on, and not on ${version}`,
      'Omit --dead-letter-strategy, or upgrade first.',
    ),
    ...about('warning', unsafe, 'an operator policy sets overflow, so these queues can still lose dead letters'),
    ...about(
      'warning',
      safe.filter(
        ({ oldArguments, before }) =>
          !refusesExcess(lengthLimitsOf({ arguments: oldArguments }, before.definition, version)),
      ),
      'at their length limit, these queues will refuse publishers instead of dead-lettering their oldest messages',
    ),
    ...about(
      'warning',
      safe.filter(isUnrouted),
      'the dead letter exchange leads to no queue, so dead letters will pile up in',
      'Declare that exchange, and bind a queue to it.',
    ),
  ].map((found) => inVhost(vhost, { ...found, check }));
}

const dropText = 'converted queues can lose dead letters whenever a node stops';

export interface ChoiceFlags {
  readonly 'default-queue-type'?: readonly string[];
  readonly 'dead-letter-strategy'?: string;
}

/** Joins the warnings that each option removes, and adds its price and the command that has it. */
export function withChoices(
  verdicts: readonly Verdict[],
  { defaultQueueType, vhostQueueTypes = [] }: ConversionChoices,
  commandWith: (flags: ChoiceFlags) => string,
): readonly Verdict[] {
  return verdicts.flatMap((verdict): readonly Verdict[] => {
    const { check, level, rule } = verdict;
    if (rule !== 'consumed-expiring' && rule !== 'at-most-once') return [verdict];
    const all = verdicts.filter((other) => other.rule === rule);
    if (verdict !== all[0]) return [];
    const objects = all.flatMap((one) => one.objects ?? []);
    if (rule === 'at-most-once') {
      const advice = `At-least-once dead-lettering keeps them. ${atLeastOncePrice}\n  ${commandWith({ 'dead-letter-strategy': 'at-least-once' })}`;
      return [{ check, level, rule, objects, problem: `${dropText}: ${joinQueues(objects)}`, advice }];
    }
    const vhosts = all.map(({ vhost }) => vhost);
    const types = [
      ...(defaultQueueType === undefined ? [] : [defaultQueueType]),
      ...vhostQueueTypes.filter((word) => !vhosts.includes(vhostOfQueueType(word))),
      ...vhosts.map((vhost) => `${vhost}=quorum`),
    ];
    const advice = `The default queue type quorum gives them replicas, but breaks any delay queue of that virtual host:\n  ${commandWith({ 'default-queue-type': types })}`;
    return [{ check, level, rule, objects, problem: all.map(({ problem }) => problem).join('\n'), advice }];
  });
}

/** A misspelt name must not look like a choice. */
export const unknownVhosts = ({ vhostQueueTypes = [] }: ConversionChoices, known: readonly string[]) =>
  about(
    'blocker',
    vhostQueueTypes.map((word) => ({ name: vhostOfQueueType(word) })).filter(({ name }) => !known.includes(name)),
    '--default-queue-type names virtual hosts that do not exist',
    'Correct the name before the "=".',
  ).map((found): Verdict => ({ ...found, check: 'selection' }));
