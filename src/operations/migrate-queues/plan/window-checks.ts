import { type Advice, commandToType, say } from '../../../advice.js';
import { joinNames } from '../../../checks/finding.js';
import type { RunFinding, Verdict } from '../../../checks/preflight/verdict.js';
import { deadLetterRoute, policyDefinitionOf } from '../../../queues/rules/policy.js';
import { about, advisingSelection, finding } from './findings.js';
import { isTemporary } from './record.js';
import type { VhostSurvey } from './survey.js';
import { convertedQueues, type VhostPlan } from './vhost-plan.js';

/** Finds the obstacles to replacing queues in place. */
export function windowBlockers(vhost: VhostSurvey, plan: VhostPlan, version: string): readonly RunFinding[] {
  if (plan.into !== undefined) return [];
  const converted = convertedQueues(plan);
  const names = new Set(converted.map(({ name }) => name));
  // No binding can catch a message that the default exchange routes to a missing queue.
  const senders = vhost.queues.filter((queue) => {
    if (names.has(queue.name ?? '') || queue.exclusive) return false;
    const { exchange, routingKey } = deadLetterRoute(queue.arguments, policyDefinitionOf(queue, vhost, version));
    return exchange === '' && (routingKey === undefined || names.has(routingKey));
  });
  const leftovers = vhost.queues.filter(isTemporary);
  const deadLettering = converted.filter(
    (queue) => deadLetterRoute(queue.oldArguments, queue.before.definition).exchange !== undefined,
  );
  const needed = vhost.queues.length + converted.length + deadLettering.length + 1;
  const limit = Number(vhost.limits['max-queues'] ?? -1);
  return [
    ...about(
      'blocker',
      senders,
      'other queues dead-letter through the default exchange, which drops messages while their target is replaced',
      'Convert them in the same run, or move the queues to a new virtual host with --into.',
    ).map(advisingSelection),
    ...about(
      'blocker',
      leftovers,
      'the holding queues of another migration exist',
      say`To inspect it: ${commandToType('migrate-queues status')}`,
    ),
    ...finding(
      limit >= 0 && limit < needed,
      'blocker',
      `max-queues is ${limit}, and the run needs ${needed} with its temporary queues`,
      limitAdvice(vhost),
    ),
  ];
}

export const limitAdvice = ({ name }: VhostSurvey): Advice =>
  say`Change the limit: ${commandToType('set_vhost_limits', ['DEFINITION'], { vhost: name })}`;

export function exchangeShovelWarning({ name, exchangeShovels = [] }: VhostSurvey): readonly Verdict[] {
  if (exchangeShovels.length === 0) return [];
  const problem = `shovels with src-exchange lose their backlog, and all that is published, while they are kept out of ${name}: ${joinNames(exchangeShovels)}`;
  const advice = 'Bind a durable queue to the exchange, and make it their src-queue first.';
  return [{ check: 'links', level: 'warning', problem, advice }];
}
