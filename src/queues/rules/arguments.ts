import { printJson } from '../../api/json.ts';
import { commandToType } from '../../text/advice.ts';
import { isOneEditApart } from '../../text/nearest.ts';
import type { Settings } from '../quorum/settings.ts';

/** Returns the known argument that a name misses by one letter or by `x-`. Other unknown names may belong to a plugin or the user. */
export const intendedArgument = (name: string): string | undefined =>
  knownArguments.includes(name)
    ? undefined
    : knownArguments.find((other) => other === `x-${name}` || isOneEditApart(other, name));

/** rabbit_amqqueue declare_args, plus the queue types' own arguments (4.4.2). */
export const knownArguments = [
  ...['x-expires', 'x-message-ttl', 'x-dead-letter-exchange', 'x-dead-letter-routing-key', 'x-dead-letter-strategy'],
  ...['x-max-length', 'x-max-length-bytes', 'x-max-in-memory-length', 'x-max-in-memory-bytes', 'x-max-priority'],
  ...['x-overflow', 'x-queue-mode', 'x-queue-version', 'x-single-active-consumer', 'x-queue-type', 'x-max-age'],
  ...['x-quorum-initial-group-size', 'x-initial-cluster-size', 'x-stream-max-segment-size-bytes'],
  ...['x-stream-filter-size-bytes', 'x-queue-leader-locator', 'x-queue-master-locator', 'x-delivery-limit'],
  ...['x-consumer-timeout', 'x-consumer-disconnected-timeout', 'x-member-placement-tag', 'x-stream-initial-offset'],
  ...['x-delayed-retry-type', 'x-delayed-retry-min', 'x-delayed-retry-max'],
];

/** Returns the command that gives a queue these arguments. An undefined value removes its argument. */
export function changeQueueCommand(vhost: string, queue: string, changes: Settings): string {
  const { 'x-queue-type': type, ...others } = changes;
  const keys = Object.keys(others);
  // A queue may be named like an action.
  return commandToType('change-queue', ['run', queue], {
    vhost,
    'queue-type': type === undefined ? undefined : String(type),
    set: keys.filter((key) => others[key] !== undefined).map((key) => `${key}=${typedValue(others[key])}`),
    unset: keys.filter((key) => others[key] === undefined),
  });
}

const typedValue = (value: unknown): string =>
  typeof value === 'string' && /^[\w.:/-]*$/.test(value) ? value : printJson(value);

/** Reads the broker's refusal `inequivalent arg`. Undefined unless change-queue can give the queue what was declared. */
export function refusedArgument(cause: string) {
  const [, key = '', queue, vhost, received, current] =
    /inequivalent arg '(x-.*?)' for queue '(.*)' in vhost '(.*?)': received (?:none|(?:the value )?'(.*?)'(?: of type '\w+')?) but current is (?:(?:the value )?'(.*?)'(?: of type '\w+')?$)?/s.exec(
      cause,
    ) ?? [];
  if (queue === undefined || vhost === undefined) return undefined;
  if (key !== 'x-queue-type') return { vhost, queue, key, value: received, current };
  return /stream/.test(`${received} ${current}`)
    ? undefined
    : { vhost, queue, key, value: received ?? 'classic', current: current ?? 'classic' };
}
