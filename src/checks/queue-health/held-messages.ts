// A queue's total is its ready and its unacknowledged messages. This finds queues that keep others.

import type { ManagementApi } from '../../api/management-api.ts';
import type { Queue } from '../../api/queues.ts';
import { asUnknown } from '../../errors.ts';
import { followDeadLetters } from '../../queues/rules/dead-letters.ts';
import { countColumns, withheldIn } from '../../queues/withheld-messages.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { samplesOf, totalOf } from '../facts/flows.ts';
import { formatNumber, joinTexts, type Outcome, outcome, queueName, queueSubjects } from '../finding.ts';
import { routeAdvice } from './dead-letter-advice.ts';
import { examineSuspects, readRecent } from './suspects.ts';

export const heldColumns = ['messages_ready', 'messages_dlx', 'messages_delayed'];

const limit = { most: 20, which: 'the 20 queues that hold most', checksOf: () => ['unaccounted' as const] };
const seconds = 30;

/** The withheld messages that are not merely delayed. */
export const heldIn = (queue: Queue): number => withheldIn(queue) - totalOf(queue, 'messages_delayed');

/** Reports the suspects whose remainder has lasted. Dead letters that are on their way do not count. */
export async function judgeHeld(api: ManagementApi, suspects: readonly Queue[]): Promise<Outcome> {
  const largest = suspects.toSorted((a, b) => heldIn(b) - heldIn(a)).slice(0, limit.most);
  const { found, gap } = await examineSuspects(largest, limit, async (queue) =>
    (await hasLasted(api, queue)) ? [queue] : [],
  );
  const [worst] = found;
  if (worst === undefined) return gap;
  const shown = joinTexts(found, (queue) => {
    const cause = hasDeadLetters(queue) ? 'dead letters that no target queue has confirmed' : 'the cause is unknown';
    return `${queueName(queue.vhost, queue.name)} (${formatNumber(heldIn(queue))}; ${cause})`;
  });
  const route = hasDeadLetters(worst) ? await followDeadLetters(api, worst).catch(asUnknown) : undefined;
  const finding = {
    check: 'unaccounted',
    level: 'warning',
    value: heldIn(worst),
    objects: queueSubjects(found),
    problem: `queues hold messages that are neither ready nor unacknowledged, so no consumer gets them: ${shown}`,
    advice: lines(
      route &&
        lines(
          `With dead-letter-strategy at-least-once, ${queueName(worst.vhost, worst.name)} keeps its dead letters until a queue has confirmed them.`,
          routeAdvice(worst, route),
          'The broker tries again within 3 minutes.',
        ),
      `See what the broker has logged about them: ${commandToType('doctor')}`,
    ),
  } as const;
  return outcome([finding], gap.notChecked);
}

const hasDeadLetters = (queue: Queue): boolean => totalOf(queue, 'messages_dlx') > 0;

async function hasLasted(api: ManagementApi, queue: Queue): Promise<boolean> {
  const recent = await readRecent(api, queue, seconds);
  const [all = [], ...parts] = countColumns.map((count) => samplesOf(recent, count));
  const delayed = totalOf(queue, 'messages_delayed');
  const newestFirst = all.map(({ sample }, at) =>
    parts.reduce((rest, part) => rest - (part[at]?.sample ?? 0), sample - delayed),
  );
  const least = Math.min(...newestFirst);
  const neverShrank = newestFirst.every((count, at) => count >= (newestFirst[at + 1] ?? 0));
  return all.length > 1 && least > 0 && (neverShrank || least >= 100);
}
