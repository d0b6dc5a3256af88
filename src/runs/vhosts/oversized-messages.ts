import type { ManagementApi } from '../../api/management-api.ts';
import { hasStatisticsDisabled } from '../../api/overview.ts';
import { listQueues, type Queue } from '../../api/queues.ts';
import { systemClock } from '../../async/clock.ts';
import { joinNames } from '../../checks/finding.ts';
import type { RunFinding } from '../../checks/preflight/verdict.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { sizeText } from './node-room.ts';

export interface SampledBacklog {
  readonly name?: string;
  readonly messages?: number | null | undefined;
  readonly bytes: number | null | undefined;
}

/** The defaults of max_message_size in RabbitMQ 4 and 3. */
const [defaultLimit, formerLimit] = [16 * 2 ** 20, 128 * 2 ** 20];

/**
 * Blocks the queues from which a shovel may drop a message that was stored under a higher max_message_size. The broker
 * shows only the bytes of a whole queue, so such a message is certain only if the mean size exceeds the limit. The
 * override is the operator's word that no such message exists, so it does not cover that case.
 */
export function oversizedFindings(
  version: string,
  settings: readonly { readonly maxMessageBytes?: number | undefined }[],
  queues: readonly SampledBacklog[],
): readonly RunFinding[] {
  if (!hasFeature(version, 'shovels_drop_oversized_messages')) return [];
  const known = settings.flatMap(({ maxMessageBytes }) => maxMessageBytes ?? []);
  const isAssumed = (known.length === 0 || known.length < settings.length) && Math.min(...known) > defaultLimit;
  const limit = isAssumed ? defaultLimit : Math.min(...known);
  const filled = queues.filter(({ messages }) => messages !== 0);
  const certain = filled.filter(
    ({ messages, bytes }) => !isAssumed && (bytes ?? 0) / (messages ?? Number.POSITIVE_INFINITY) > limit,
  );
  const possible = filled.filter(
    (queue) => limit < formerLimit && !certain.includes(queue) && (queue.bytes ?? Number.POSITIVE_INFINITY) > limit,
  );
  const size = isAssumed ? `${sizeText(limit)} by default; not every node showed its setting` : sizeText(limit);
  const rule = `the messages move through shovels, and a shovel of RabbitMQ ${version} drops each message that is larger than max_message_size (${size})`;
  const needed = Math.max(formerLimit, ...certain.map(({ bytes }) => Math.min(bytes ?? 0, 4 * formerLimit - 1)));
  const file = '90-max_message_size.conf';
  const raise = `Or write max_message_size = ${needed} to the file ${file}, and install it: ${commandToType('rolling-restart', [], { put: file })}`;
  const names = (some: readonly SampledBacklog[]) =>
    joinNames(some.map(({ name = '', bytes }) => (typeof bytes === 'number' ? name : `${name} (size unknown)`)));
  const loss: RunFinding = {
    level: 'blocker',
    problem: `${rule}. These queues hold such messages: ${names(certain)}`,
    advice: lines('Let consumers take those messages first.', raise),
  };
  const risk: RunFinding = {
    level: 'blocker',
    override: 'oversized-messages',
    problem: `${rule}. The broker does not show the largest message of a queue, and these queues may hold enough bytes for such a message: ${names(possible)}`,
    advice: lines(
      `Such a message can exist only if it was published under a higher limit, as on RabbitMQ 3, whose default is ${sizeText(formerLimit)}.`,
      'The override is safe if all waiting messages were published under the present limit, or if your applications never send messages that large.',
      'If you are not sure, let consumers empty these queues first.',
      !isAssumed && raise,
    ),
  };
  return [...(certain.length > 0 ? [loss] : []), ...(possible.length > 0 ? [risk] : [])];
}

/**
 * Returns what the statistics show of the queues that are not empty now. A message from the time of a higher limit is
 * older than any sample, so later messages do not matter. Waits up to 15 s for the first sample of a new queue.
 * `statistics` that the caller has just read save the first request.
 */
export async function sampleBacklogs(
  api: ManagementApi,
  vhost: string,
  queues: readonly Queue[],
  sleep = systemClock.sleep,
  statistics?: readonly Queue[],
): Promise<readonly SampledBacklog[]> {
  const filled = queues.filter(({ messages, exclusive, type }) => messages !== 0 && !exclusive && type !== 'stream');
  if (filled.length === 0) return [];
  for (let seconds = 0; ; seconds++) {
    const listed = (seconds === 0 && statistics) || (await listQueues(api, vhost, ['messages', 'message_bytes']));
    const rows = new Map(listed.map((row) => [row.name, row]));
    const backlogs = filled.map(({ name = '', messages }) => {
      const { message_bytes: bytes, messages: sampled } = rows.get(name) ?? {};
      return typeof bytes === 'number' ? { name, messages: sampled, bytes } : { name, messages, bytes: undefined };
    });
    // A queue without a count is down, and will get no sample.
    const isAwaited = backlogs.some(({ name, messages, bytes }) => bytes === undefined && messages && rows.has(name));
    if (!isAwaited || seconds === 15 || (seconds === 0 && (await hasStatisticsDisabled(api)))) return backlogs;
    await sleep(1000);
  }
}
