// Only a consumer or a basic.get renews the lease (`expires`) of a quorum queue. Declaring it again, which keeps a
// classic queue alive, does not.

import type { Queue } from '../../api/queues.ts';
import { asRecord, rateOf } from '../../api/shapes.ts';
import { relaxedCheckSetting } from '../../queues/quorum/redeclaration.ts';
import { changeQueueCommand } from '../../queues/rules/arguments.ts';
import { deadLetterRoute, limitOf } from '../../queues/rules/policy.ts';
import { commandToType, lines, settingCommands } from '../../text/advice.ts';
import { type HealthFinding, joinQueueNames, queueSubjects } from '../finding.ts';

/** Tells whether a queue will expire with its messages. That is `unknown` without its statistics. */
export function leaseOf(queue: Queue): 'safe' | 'runs out' | 'unknown' {
  const { type, name = '', consumers, arguments: args } = queue;
  // The lease of an MQTT queue is that of its session.
  if (type !== 'quorum' || name.startsWith('mqtt-subscription-')) return 'safe';
  const policy = asRecord(queue.effective_policy_definition);
  const lease = limitOf('expires', args, policy);
  const hasLease = Number.isFinite(lease);
  const delays = deadLetterRoute(args, policy).exchange !== undefined && limitOf('message-ttl', args, policy) < lease;
  if (consumers === undefined) {
    // Such a delay queue is often deleted before its first statistics arrive.
    if (delays && lease < 60_000) return 'runs out';
    return hasLease || queue.policy || queue.operator_policy ? 'unknown' : 'safe';
  }
  // An empty queue that its client has left is meant to expire. A delay queue is empty only for moments.
  return hasLease && consumers === 0 && !isPolled(queue) && (queue.messages !== 0 || delays) ? 'runs out' : 'safe';
}

const fetches = ['get', 'get_no_ack', 'get_empty'];

/** The counters of `message_stats` would make the list many times larger. */
export const leaseColumns = [
  ...['consumers', 'arguments', 'effective_policy_definition', 'operator_policy'],
  ...fetches.map((name) => `message_stats.${name}_details.rate`),
];

const isPolled = ({ message_stats: counters }: Queue): boolean =>
  fetches.some((name) => (rateOf(counters, name) ?? 0) > 0);

export function expiringFinding(queues: readonly Queue[]): HealthFinding {
  const vhosts = [...new Set(queues.map(({ vhost = '/' }) => vhost))];
  const setType = (vhost: string) =>
    commandToType('update_vhost_metadata', [vhost], { 'default-queue-type': 'classic' });
  return {
    check: 'leases',
    level: 'warning',
    objects: queueSubjects(queues),
    problem: `quorum queues with x-expires or the policy key expires have no consumer, and will be deleted with their messages even if clients declare them again: ${joinQueueNames(queues)}`,
    advice: lines(
      'Start their consumers. A delay queue, as in Symfony or Laravel, has no consumer, and must be a classic queue.',
      'The steps below are only for delay queues. If clients declare those with x-queue-type, only the last step applies.',
      `First turn on this setting, so that clients can still declare your other quorum queues without a type:\n${settingCommands(relaxedCheckSetting, 'true')}`,
      ...vhosts.slice(0, 5).map((vhost) => `Then make new queues classic: ${setType(vhost)}`),
      'Convert the delay queues to classic ones, which keeps their messages:',
      ...queues
        .slice(0, 5)
        .map(({ vhost = '/', name = '' }) => `  ${changeQueueCommand(vhost, name, { 'x-queue-type': 'classic' })}`),
    ),
  };
}
