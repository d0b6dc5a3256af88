import { printJson } from '../../../api/json.ts';
import type { Queue } from '../../../api/queues.ts';
import { joinNames } from '../../../checks/finding.ts';
import type { RunFinding, Verdict } from '../../../checks/preflight/verdict.ts';
import { deliveryLimitOf } from '../../../queues/rules/delivery-limit.ts';
import { deadLetterRoute, limitOf, mayHaveKey, policyDefinitionOf } from '../../../queues/rules/policy.ts';
import { commandToType } from '../../../text/advice.ts';
import { about, advisingSelection, finding } from '../../vhosts/findings.ts';
import { isDueSoon, withheldBlockers, withheldList } from '../../vhosts/withheld-findings.ts';
import { fallsIntoGap } from './kept-queues.ts';
import { isTemporary } from './record.ts';
import type { VhostSurvey } from './survey.ts';
import { convertedQueues, type VhostPlan } from './vhost-plan.ts';

/** Finds the obstacles to replacing queues in place. */
export function windowBlockers(vhost: VhostSurvey, plan: VhostPlan, version: string): readonly RunFinding[] {
  if (plan.into !== undefined) return [];
  const converted = convertedQueues(plan);
  const names = new Set(converted.map(({ name }) => name));
  const held = new Set([...converted, ...plan.kept].map(({ name }) => name));
  const senders = vhost.queues.filter(mayHaveKey(vhost, 'dead-letter-exchange')).filter((queue) => {
    if (held.has(queue.name ?? '') || queue.exclusive) return false;
    return fallsIntoGap(deadLetterRoute(queue.arguments, policyDefinitionOf(queue, vhost, version)), names);
  });
  const leftovers = vhost.queues.filter(isTemporary);
  const limit = vhost.limits['max-queues'];
  return [
    ...about(
      'blocker',
      senders,
      'queues that the run does not replace dead-letter through the default exchange, which drops messages while their target is replaced',
      'The run cannot move their messages to holding queues. Leave their target queues out with --pattern, or stop their clients and delete these queues once they are empty.',
    ).map(advisingSelection),
    ...about(
      'blocker',
      leftovers,
      'the holding queues of another migration exist',
      `To inspect it: ${commandToType('migrate-queues status')}`,
    ),
    ...withheldFindings(vhost, held),
    ...(converted.length === 0 ? [] : lockOutLosses(vhost, held, plan.seconds, version)),
    ...finding(
      isTight(limit, vhost.queues.length),
      'warning',
      `max-queues is ${limit}: the run lifts that limit for its temporary queues, and restores it at its end`,
    ),
  ];
}

/** Judges the messages that the `moved` queues do not deliver now. */
export function withheldFindings(vhost: VhostSurvey, moved: ReadonlySet<unknown>): readonly RunFinding[] {
  const withheld = (vhost.withheld ?? []).filter(({ name }) => moved.has(name));
  const soon = withheld.filter(isDueSoon);
  return [
    ...withheldBlockers(vhost.name, withheld),
    ...finding(
      soon.length > 0,
      'warning',
      `the run waits until delayed messages are due, which lengthens the downtime: ${withheldList(soon)}`,
    ),
  ];
}

/** The lock-out disconnects the consumers of all queues, and a shovel that stops is such a consumer too. */
function lockOutLosses(
  vhost: VhostSurvey,
  held: ReadonlySet<unknown>,
  seconds: number,
  version: string,
): readonly RunFinding[] {
  const consumed = new Set(vhost.consumers.map(({ queue }) => queue?.name));
  const policyOf = (queue: Queue) => policyDefinitionOf(queue, vhost, version);
  const limit = (queue: Queue) => deliveryLimitOf(queue, policyOf(queue), version) ?? Number.POSITIVE_INFINITY;
  const inUse = vhost.queues.filter(({ name, messages }) => consumed.has(name) || (held.has(name) && messages !== 0));
  const bystanders = inUse
    .filter((queue) => !held.has(queue.name) && !queue.exclusive && !queue.auto_delete)
    .filter(mayHaveKey(vhost, 'delivery-limit', 'message-ttl'));
  const withoutRetry = bystanders.filter((queue) => limit(queue) === 0);
  const shortTtl = 1000 * Math.max(60, 3 * seconds);
  return [
    ...about(
      'blocker',
      // The lock-out, the death of a shovel's node and the end of its successor each count as a delivery.
      inUse.filter((queue) => held.has(queue.name) && limit(queue) < 3),
      'the delivery limit is below 3, so unacknowledged messages can be dropped or dead-lettered when clients are disconnected or the move is interrupted',
      'Let consumers empty these queues, and then stop them.',
    ).map((found): RunFinding => ({ ...found, override: 'message-loss' })),
    ...about(
      withoutRetry.some(({ messages }) => messages !== 0) ? 'blocker' : 'warning',
      withoutRetry,
      'the run also disconnects the consumers of queues that it does not change. These queues have the delivery limit 0, so they drop or dead-letter their unacknowledged messages',
      'Stop their consumers first.',
    ).map((found): RunFinding => (found.level === 'blocker' ? { ...found, override: 'message-loss' } : found)),
    ...about(
      'warning',
      bystanders.filter((queue) => limitOf('message-ttl', queue.arguments, policyOf(queue)) <= shortTtl),
      'the run also disconnects the consumers of queues that it does not change. These queues have a short message TTL, so their messages can expire during the downtime',
      'Stop their publishers first.',
    ),
  ];
}

/** Each queue can need two holding queues, and clients may add queues until they are kept out. */
export const isTight = (limit: unknown, queues: number): boolean =>
  Number(limit) >= 0 && Number(limit) < 3 * queues + 20;

/** The command replaces all limits, so it repeats the others. */
export const connectionLimitAdvice = ({ name, limits }: VhostSurvey): string =>
  `Raise the limit: ${commandToType('set_vhost_limits', [printJson({ ...limits, 'max-connections': 2 })], { vhost: name })}`;

export function exchangeShovelWarning({ name, exchangeShovels = [] }: VhostSurvey): readonly Verdict[] {
  if (exchangeShovels.length === 0) return [];
  const problem = `shovels with src-exchange lose their backlog, and all that is published, while they cannot connect to ${name}: ${joinNames(exchangeShovels)}`;
  const advice = 'Bind a durable queue to the exchange, and make it their src-queue first.';
  return [{ check: 'links', level: 'warning', problem, advice }];
}
