import { joinNames } from '../../checks/finding.js';
import type { RunFinding } from '../../checks/preflight/verdict.js';
import { commandToType } from '../../text/advice.js';
import { hasFeature } from '../../versions/capabilities.js';
import { sizeText } from './node-room.js';

interface Backlog {
  readonly name: string;
  readonly messages: number | null | undefined;
  readonly bytes: number | null | undefined;
}

/** The defaults of max_message_size in RabbitMQ 4 and 3. */
const [defaultLimit, formerLimit] = [16 * 2 ** 20, 128 * 2 ** 20];

/**
 * Finds the queues from which a shovel may drop a message that was stored under a higher max_message_size. The broker
 * shows only the bytes of a whole queue, so such a message is certain only if the mean size exceeds the limit.
 */
export function oversizedFindings(
  version: string,
  settings: readonly { readonly maxMessageBytes?: number | undefined }[],
  queues: readonly Backlog[],
): readonly RunFinding[] {
  if (!hasFeature(version, 'shovels_drop_oversized_messages')) return [];
  const limits = settings.map(({ maxMessageBytes = defaultLimit }) => maxMessageBytes);
  const limit = limits.length === 0 ? defaultLimit : Math.min(...limits);
  const filled = queues.filter(({ messages }) => messages !== 0);
  const certain = filled.filter(({ messages, bytes }) => (bytes ?? 0) / (messages ?? Number.POSITIVE_INFINITY) > limit);
  const possible = filled.filter(
    (queue) => limit < formerLimit && !certain.includes(queue) && (queue.bytes ?? Number.POSITIVE_INFINITY) > limit,
  );
  const rule = `a shovel of RabbitMQ ${version} drops each message that is larger than max_message_size (${sizeText(limit)})`;
  const needed = Math.max(formerLimit, ...certain.map(({ bytes }) => Math.min(bytes ?? 0, 4 * formerLimit - 1)));
  const raise = `write max_message_size = ${needed} to the file 90-max_message_size.conf, and install it: ${commandToType('rolling-restart', [], { put: '90-max_message_size.conf' })}`;
  const names = (some: readonly Backlog[]) => joinNames(some.map(({ name }) => name));
  const blocker: RunFinding = {
    level: 'blocker',
    problem: `${rule}, and these queues hold such messages: ${names(certain)}`,
    advice: `Let consumers take them first. Or ${raise}`,
  };
  const warning: RunFinding = {
    level: 'warning',
    problem: `${rule}. These queues could hold one from a time when the limit was higher, as in RabbitMQ 3: ${names(possible)}`,
    advice: `Only if your messages can be that large, ${raise}`,
  };
  return [...(certain.length > 0 ? [blocker] : []), ...(possible.length > 0 ? [warning] : [])];
}
