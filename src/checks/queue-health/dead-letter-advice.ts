// Says how the dead letters of a queue can reach another queue. It advises only what their route lacks.

import { printJson } from '../../api/json.ts';
import type { Queue } from '../../api/queues.ts';
import { shownName } from '../../format/visible.ts';
import { exactPatterns } from '../../queues/quorum/policies.ts';
import type { DeadLetters } from '../../queues/rules/dead-letters.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { joinNames } from '../finding.ts';

/** The remedy for dead letters that do not arrive, although their queue has a dead letter exchange. */
export function routeAdvice({ vhost, name = '' }: Queue, route: DeadLetters): string {
  const { outcome, queues, unrouted } = route;
  const exchange = route.exchange ?? '';
  const [key = 'KEY'] = unrouted;
  const binding = { vhost, source: exchange, destination: 'QUEUE' };
  if (outcome === 'missing-exchange')
    return lines(
      `Declare the missing dead letter exchange: ${commandToType('declare_exchange', [exchange], { vhost, type: 'fanout' })}`,
      `Then bind a queue: ${commandToType('declare_binding', [], binding)}`,
    );
  if (outcome === 'cycle' || (exchange === '' && route.routing_key === ''))
    return `The dead letters of ${shownName(name)} ${outcome === 'cycle' ? 'lead only back to it, which is a cycle' : 'get an empty routing key'}. Give it a dead letter exchange or routing key that leads to another queue. See what sets them: ${commandToType('describe-queue', [name], { vhost })}`;
  const cycle =
    'RabbitMQ forwards no message in a cycle, that is, to a queue in which it has expired before. The header x-death records this, so a client that publishes a message again for a retry must remove that header.';
  if (outcome === 'queue')
    return lines(
      `Their route exists, and leads to ${joinNames(queues)}. ${cycle}`,
      `If there is no cycle, see whether the target is down or full: ${commandToType('describe-queue', [queues.find((one) => one !== name) ?? ''], { vhost })}`,
    );
  return lines(
    exchange === ''
      ? `Declare the queue that their routing key names, which is missing: ${commandToType('declare_queue', [unrouted[0] ?? 'QUEUE'], { vhost, 'queue-type': 'quorum' })}`
      : `Bind a queue with the routing key of these messages: ${commandToType('declare_binding', [], { ...binding, 'routing-key': key })}`,
    outcome === 'depends' && `If their key already has a route, look for a cycle. ${cycle}`,
  );
}

/** Names what is wrong with a route on which dead letters were lost. */
export function routeFault({ exchange, outcome, queues, unrouted }: DeadLetters): string {
  const subject = exchange ? `its dead letter exchange ${shownName(exchange)}` : 'the default exchange';
  if (outcome === 'missing-exchange') return `${subject} is missing`;
  if (outcome === 'cycle') return `${subject} leads back to it`;
  if (outcome === 'depends') return `${subject} did not route them to ${joinNames(queues)}`;
  return `${subject} routes ${unrouted.length === 0 ? 'them' : `the key ${unrouted.map(shownName).join(' or ')}`} to no queue`;
}

/** For a queue without a dead letter exchange. */
export const keepAdvice = (queue: Queue): string =>
  `To keep such messages, name an exchange that has a queue: ${policyCommand(queue, 'dead-letters', 'dead-letter-exchange', 'EXCHANGE')}`;

/** The command that gives a queue one more key by policy. */
export function policyCommand(
  { vhost, name = '', policy }: Queue,
  suffix: string,
  key: string,
  value: string | number,
) {
  const definition = printJson({ [key]: value });
  // A second policy would replace the present one.
  return policy
    ? commandToType('update_policy', [policy], { vhost, set: `${key}=${value}` })
    : commandToType('set_policy', [`${name}-${suffix}`, exactPatterns([name])[0]?.pattern ?? '', definition], {
        vhost,
        'apply-to': 'queues',
      });
}
