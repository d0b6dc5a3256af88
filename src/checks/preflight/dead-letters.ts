import type { Queue } from '../../api/queues.js';
import { asRecord } from '../../api/shapes.js';
import { joinNames, namesOf, queueSubjects } from '../finding.js';
import { pendingMembers } from '../survey/survey.js';
import { type Check, toVerdicts } from './verdict.js';

/** Warns of queues that dead-letter without confirms. Even a drain leaves their target without a leader for a moment. */
export const deadLetters: Check = (survey, options) => {
  const objects = queueSubjects((survey.queues ?? []).filter(mayLoseDeadLetters));
  if (objects.length === 0 || survey.members.length === 1 || pendingMembers(survey, options).length === 0) return [];
  const problem = `RabbitMQ drops messages that these queues dead-letter while the target queue changes its leader or is down: ${joinNames(namesOf(objects))}`;
  const advice = `From 3.10, a quorum queue keeps them if its policy has "dead-letter-strategy":"at-least-once" and "overflow":"reject-publish". When it is full, it then refuses publishers.
Put these keys only into a policy that matches no classic queue: a classic queue would lose that whole policy.`;
  return toVerdicts('dead-letters', [{ level: 'warning', problem, advice, objects }], '');
};

function mayLoseDeadLetters({ type, arguments: args, effective_policy_definition: policy }: Queue): boolean {
  const setting = (key: string) => args?.[`x-${key}`] ?? asRecord(policy)[key];
  const confirms =
    type === 'quorum' &&
    setting('dead-letter-strategy') === 'at-least-once' &&
    // For this key, the policy outranks the argument.
    (asRecord(policy).overflow ?? args?.['x-overflow']) === 'reject-publish';
  return setting('dead-letter-exchange') !== undefined && !confirms;
}
