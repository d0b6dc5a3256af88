import { UsageError } from '../errors.ts';
import { combined, definedFields, option } from './declare.ts';
import { choice, parsed, repeated } from './flag-kinds.ts';

/**
 * Stands for no delivery limit. 3.13 refuses -1 in a policy, some later versions then rewrite the queue's settings every
 * few seconds, and NServiceBus accepts only this number.
 */
export const highDeliveryLimit = 100_000;

/** The features that block a conversion unless the user gives them up. */
export const droppableFeatures = ['max-priority', 'message-ttl', 'expires', 'overflow', 'federation'] as const;

/** The options of a conversion to quorum queues, alone or within an upgrade. */
export const conversionOptions = {
  keepClassic: option(
    'keep-classic',
    parsed('do not convert the queues whose names match this regular expression', 'text', parsePattern),
  ),
  conversion: combined({
    flags: {
      'default-queue-type': repeated(
        parsed(
          'default type of the queues that are declared afterwards: classic, quorum, or VHOST=TYPE; quorum also converts queues with x-expires that have consumers; the default is classic if quorum_queue.property_equivalence.relaxed_checks_on_redeclaration is on',
          'text',
          parseQueueType,
        ),
        ['classic', 'quorum'],
      ),
      'dead-letter-strategy': choice('whether converted queues keep a dead letter until its target confirms it', [
        'at-most-once',
        'at-least-once',
      ]),
      'delivery-limit': parsed(
        `delivery-limit for converted queues without a limit of their own; from 3.13 on, rabbitctl sets ${highDeliveryLimit} unless you give "default", which keeps the default of RabbitMQ, in an upgrade to 4.x also for existing quorum queues`,
        'text',
        parseDeliveryLimit,
      ),
    },
    store(given): ConversionChoices | undefined {
      const { 'default-queue-type': types, 'delivery-limit': deliveryLimit } = given;
      const { 'dead-letter-strategy': deadLetterStrategy } = given;
      if (!types?.length && !deliveryLimit && !deadLetterStrategy) return undefined;
      return { ...splitQueueTypes(types), deliveryLimit, ...definedFields({ deadLetterStrategy }) };
    },
    json: { defaultQueueType: 'text', deliveryLimit: 'text', deadLetterStrategy: 'text', vhostQueueTypes: 'texts' },
    advise: conversionAsFlags,
  }),
};

/** How a conversion to quorum queues differs from the default. */
export interface ConversionChoices {
  readonly defaultQueueType?: 'classic' | 'quorum' | undefined;
  /** A number, or `default` for that of the broker. */
  readonly deliveryLimit?: string | undefined;
  /** `VHOST=TYPE`. These outrank `defaultQueueType`. */
  readonly vhostQueueTypes?: readonly string[] | undefined;
  readonly deadLetterStrategy?: string | undefined;
}

/** Sorts the words of `--default-queue-type`, each of which is `TYPE` or `VHOST=TYPE`. */
export function splitQueueTypes(given: string | readonly string[] = []): ConversionChoices {
  const words = [given].flat();
  const named = words.filter((word) => word.includes('='));
  return {
    defaultQueueType: words.findLast((word) => word === 'classic' || word === 'quorum'),
    ...(named.length > 0 && { vhostQueueTypes: named }),
  };
}

export const vhostOfQueueType = (word: string): string => word.slice(0, word.lastIndexOf('='));

/** Returns the default queue type that the operator has chosen for a virtual host, if any. */
export function queueTypeFor({ defaultQueueType, vhostQueueTypes = [] }: ConversionChoices, vhost: string) {
  const own = vhostQueueTypes.findLast((word) => vhostOfQueueType(word) === vhost);
  return splitQueueTypes(own?.slice(vhost.length + 1)).defaultQueueType ?? defaultQueueType;
}

export function conversionAsFlags(choices: ConversionChoices) {
  const { defaultQueueType: type, vhostQueueTypes } = choices;
  return {
    'default-queue-type': vhostQueueTypes ? [type ?? [], vhostQueueTypes].flat() : type,
    'delivery-limit': choices.deliveryLimit,
    'dead-letter-strategy': choices.deadLetterStrategy,
  };
}

export function parsePattern(word: string, name: string): string {
  try {
    new RegExp(word);
    return word;
  } catch (cause) {
    throw new UsageError(`--${name} takes a regular expression such as "^orders", not "${word}"`, { cause });
  }
}

function parseQueueType(word: string, name: string): string {
  if (/^(.+=)?(classic|quorum)$/s.test(word)) return word;
  throw new UsageError(`--${name} takes classic or quorum, alone or as in shop=quorum, not "${word}"`);
}

function parseDeliveryLimit(word: string, name: string): string {
  if (/^(default|[1-9]\d{0,14})$/.test(word)) return word;
  throw new UsageError(`--${name} takes a positive number or "default", not "${word}"`);
}
