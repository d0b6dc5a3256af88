// A queue's total is its ready and its unacknowledged messages. This finds queues that keep others.

import { type ManagementApi, path } from '../../api/management-api.ts';
import type { Queue } from '../../api/queues.ts';
import { asRecord, expectObject } from '../../api/shapes.ts';
import { NotFound } from '../../errors.ts';
import { deadLetterRoute } from '../../queues/rules/policy.ts';
import { countColumns, withheldIn } from '../../queues/withheld-messages.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { samplesOf, totalOf } from '../facts/flows.ts';
import { askEach } from '../facts/node-queries.ts';
import { formatNumber, joinTexts, notChecked, type Outcome, outcome, queueName, queueSubjects } from '../finding.ts';

export const heldColumns = ['messages_ready', 'messages_dlx', 'messages_delayed'];

/** Each of these takes a request. */
const mostMeasured = 20;
const seconds = 30;

/** The withheld messages that are not merely delayed. */
export const heldIn = (queue: Queue): number => withheldIn(queue) - totalOf(queue, 'messages_delayed');

/** Reports the suspects whose remainder has lasted. Dead letters that are on their way do not count. */
export async function judgeHeld(api: ManagementApi, suspects: readonly Queue[]): Promise<Outcome> {
  const largest = suspects.toSorted((a, b) => heldIn(b) - heldIn(a)).slice(0, mostMeasured);
  const { found, unchecked } = await askEach(largest, async (queue) => ((await hasLasted(api, queue)) ? [queue] : []));
  const failed = unchecked.find(({ error }) => !(error instanceof NotFound));
  const gap = failed === undefined ? outcome([]) : notChecked(['unaccounted'], failed.error.message);
  const [worst] = found;
  if (worst === undefined) return gap;
  const shown = joinTexts(found, (queue) => {
    const cause = hasDeadLetters(queue) ? 'dead letters that no target queue has confirmed' : 'the cause is unknown';
    return `${queueName(queue.vhost, queue.name)} (${formatNumber(heldIn(queue))}; ${cause})`;
  });
  const finding = {
    check: 'unaccounted',
    level: 'warning',
    value: heldIn(worst),
    objects: queueSubjects(found),
    problem: `queues hold messages that are neither ready nor unacknowledged, so no consumer gets them: ${shown}`,
    advice: lines(
      hasDeadLetters(worst) && deadLetterAdvice(worst),
      `See what the broker has logged about them: ${commandToType('doctor')}`,
    ),
  } as const;
  return outcome([finding], gap.notChecked);
}

const hasDeadLetters = (queue: Queue): boolean => totalOf(queue, 'messages_dlx') > 0;

async function hasLasted(api: ManagementApi, queue: Queue): Promise<boolean> {
  const { vhost = '/', name = '' } = queue;
  const query = { lengths_age: seconds, lengths_incr: 5, columns: countColumns.map((one) => `${one}_details`).join() };
  const recent = expectObject(api, await api.request('GET', path`queues/${vhost}/${name}`, { query }));
  const [all = [], ...parts] = countColumns.map((count) => samplesOf(recent, count));
  const delayed = totalOf(queue, 'messages_delayed');
  const newestFirst = all.map(({ sample }, at) =>
    parts.reduce((rest, part) => rest - (part[at]?.sample ?? 0), sample - delayed),
  );
  const least = Math.min(...newestFirst);
  const neverShrank = newestFirst.every((count, at) => count >= (newestFirst[at + 1] ?? 0));
  return all.length > 1 && least > 0 && (neverShrank || least >= 100);
}

function deadLetterAdvice({ vhost, name, arguments: args, effective_policy_definition: policy }: Queue): string {
  const { exchange = '', routingKey } = deadLetterRoute(args, asRecord(policy));
  const start = `With dead-letter-strategy at-least-once, ${queueName(vhost, name)} keeps them until`;
  if (exchange === '')
    return lines(
      `${start} the queue ${routingKey === undefined ? 'that their routing key names' : queueName(vhost, routingKey)} exists, runs and has room.`,
      `If that queue is missing, declare it: ${commandToType('declare_queue', [routingKey ?? 'QUEUE'], { vhost, 'queue-type': 'quorum' })}`,
      'The broker tries again within 3 minutes.',
    );
  const binding = { vhost, source: exchange, destination: 'QUEUE', 'routing-key': routingKey ?? 'KEY' };
  return lines(
    `${start} the exchange ${queueName(vhost, exchange)} routes them to queues that run and have room.`,
    `If that exchange is missing, declare it: ${commandToType('declare_exchange', [exchange], { vhost, type: 'direct' })}`,
    `If no binding matches, add one: ${commandToType('declare_binding', [], binding)}`,
    'The broker tries again within 3 minutes.',
  );
}
