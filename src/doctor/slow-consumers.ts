import type { ManagementApi } from '../api/management-api.ts';
import { listQueues, type Queue } from '../api/queues.ts';
import type { ConsumerTimeout } from '../checks/applications/consumer-timeouts.ts';
import { lastTime } from '../checks/applications/refusal.ts';
import { putSetting } from '../checks/applications/refusal-advice.ts';
import { type DoctorItem, warning } from '../checks/doctor-item.ts';
import { formatNumber, queueName } from '../checks/finding.ts';
import { asUnknown } from '../errors.ts';
import { exactPatterns } from '../queues/quorum/policies.ts';
import { commandToType, lines } from '../text/advice.ts';
import { andMore } from '../text/first-few.ts';

/** Reports the consumer timeouts of the last hour. Without `api`, it cannot advise a policy. */
export async function judgeTimeouts(
  timeouts: readonly ConsumerTimeout[],
  api: ManagementApi | undefined,
  now: number,
): Promise<readonly DoctorItem[]> {
  // A consumer cannot time out more often than its limit.
  const recent = timeouts
    .filter((timeout) => lastTime(timeout) > now - Math.max(3_600_000, 2 * (timeout.limit ?? 0)))
    .toSorted((one, other) => lastTime(other) - lastTime(one));
  if (recent.length === 0) return [];
  const shown = recent.slice(0, 5);
  const queues: Queue[] = [];
  for (const vhost of new Set(shown.flatMap((one) => (one.queue === undefined ? [] : [one.vhost]))))
    queues.push(
      ...((api &&
        (await listQueues(api, vhost, ['policy', 'arguments', 'effective_policy_definition']).catch(asUnknown))) ??
        []),
    );
  const remedies = new Map(shown.map((one) => remedyFor(one, queues)).map((remedy) => [remedy, remedy]));
  const problem = [
    'consumers have lost their channel, because they did not acknowledge a message in time',
    ...shown.map((timeout) => describe(timeout, now)),
    ...andMore(recent.length - shown.length),
  ].join('\n');
  const first =
    'Let them acknowledge sooner, or lower their prefetch: the timeout starts when a message is delivered, not when its processing begins.';
  return [warning('consumer-timeout', problem, lines(first, ...remedies.values()))];
}

function describe(timeout: ConsumerTimeout, now: number): string {
  const { vhost, queue, user, limit } = timeout;
  return [
    queue === undefined ? `a queue in ${vhost} that the log does not name` : `queue ${queueName(vhost, queue)}`,
    ...(user === undefined ? [] : [`user ${user}`]),
    ...(limit === undefined ? [] : [`limit ${formatNumber(limit)} ms`]),
    `last ${Math.max(0, Math.round((now - lastTime(timeout)) / 1000))} s ago`,
  ].join(', ');
}

/** Only one policy applies to a queue, so a new one is advised only for a queue that is known to have none. */
function remedyFor({ vhost, queue: name, limit }: ConsumerTimeout, queues: readonly Queue[]): string {
  const longer = limit === undefined ? 'MILLISECONDS' : String(Math.max(2 * limit, 1_800_000));
  const queue = queues.find((one) => one.vhost === vhost && one.name === name);
  if (queue === undefined || name === undefined)
    return putSetting('consumer_timeout', longer, 'To allow more time wherever no policy sets the limit');
  const shown = queueName(vhost, name);
  const argument = queue.arguments?.['x-consumer-timeout'];
  if (argument !== undefined && Number(argument) <= (limit ?? Number(argument)))
    return `No policy can allow more time than the argument x-consumer-timeout of ${shown}: declare a queue with a higher one.`;
  if (Number(queue.effective_policy_definition?.['consumer-timeout']) > Number(limit))
    return `The policy of ${shown} allows more time by now.`;
  if (queue.policy)
    return `To allow more time for ${shown}, and the other queues of its policy: ${commandToType('update_policy', [queue.policy], { vhost, set: `consumer-timeout=${longer}` })}`;
  const [pattern = ''] = exactPatterns([name]).map((exact) => exact.pattern);
  const definition = `{"consumer-timeout":${longer}}`;
  return `To allow more time for ${shown}, which has no policy: ${commandToType('set_policy', [`${name}-timeout`, pattern, definition], { vhost, 'apply-to': 'queues' })}`;
}
