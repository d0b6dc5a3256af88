import { DataError, UsageError } from '../../errors.ts';
import { option, repeatedOption } from './input.ts';

/** `promotable` becomes a voter once it has caught up; `non_voter` never does. */
const memberships = ['promotable', 'voter', 'non_voter'];

/** The role of a new quorum queue member. Needs 4.0, so it matters whether the user gave the option. */
export const membership = option(`role of the new member: ${memberships.join(', ')}; default promotable`);

/** Validates the strategy that selects the queues to grow. Throws UsageError. */
export function checkStrategy(word: string): void {
  if (word !== 'all' && word !== 'even') throw new UsageError(`strategy '${word}' is not recognised.`);
}

/** Throws UsageError for an unknown membership. */
export function checkMembership(word: string | undefined): void {
  if (word === undefined || memberships.some((each) => each === word)) return;
  throw new UsageError(`voter status '${word}' is not recognised.`);
}

/** For the commands that carry messages over AMQP. */
export const amqpUrl = option(
  'amqp://HOST:PORT or amqps://HOST:PORT; by default, the listener of the node that answers HTTP',
);

/** The conditions stay text, which a run can store. `messageFilter` parses them, so call it in `validate`. */
export const messageConditions = repeatedOption(
  'only messages that meet a condition such as body.order.id=4711: = != > >= < <=, and ~ for a regular expression. The fields are routing_key, exchange, a property such as message_id, headers.NAME, the reason and queue of the last death, body as text, and body.PATH in JSON',
  (text) => text,
);

/** The part of the help that the commands with `messageConditions` share. */
export const searchHelp =
  'With --filter, the command searches the queue over AMQP. Consumers get none of the searched messages until it ends. It then requeues those that it leaves, marked as redelivered, and refuses beforehand if one would pass the delivery limit of a quorum queue. A classic queue keeps its order. So does a quorum queue, except after a kill, a lost connection or a search that stops early; messages that arrive meanwhile can come first if it has no delivery limit, and come last whatever their priority if it has one. A message that lacks a field meets no condition on it. --dry-run searches too, and counts the matches. If that search would lose a message, it reads nothing, even with --allow-message-loss.';

/** A virtual host option shared by two commands. */
export const defaultQueueType = option('queue type to use if a client specifies none: quorum, classic, stream');

/** Throws DataError for an unknown queue type, like rabbitmqctl 4.3.6 (`core/virtual_hosts.ex`). */
export function checkQueueType(word: string | undefined): void {
  if (word === undefined || ['quorum', 'stream', 'classic'].includes(word)) return;
  throw new DataError(`Default queue type must be one of: quorum, stream, classic. Provided: ${word || 'nothing'}`);
}

interface SuperStreamInput {
  readonly partitions: number | undefined;
  readonly 'binding-keys': string | undefined;
  readonly 'routing-keys': string | undefined;
  readonly 'max-length-bytes': string | undefined;
  readonly 'max-age': string | undefined;
  readonly 'stream-max-segment-size-bytes': string | undefined;
  readonly 'leader-locator': string | undefined;
  readonly 'initial-cluster-size': number | undefined;
}

/** Throws UsageError for options that no version accepts. */
export function checkSuperStream(flags: SuperStreamInput): void {
  const { partitions, 'initial-cluster-size': size } = flags;
  if (flags['binding-keys'] !== undefined && flags['routing-keys'] !== undefined)
    throw new UsageError('Specify --binding-keys only.');
  const keys = flags['binding-keys'] ?? flags['routing-keys'];
  if (partitions !== undefined && keys !== undefined)
    throw new UsageError('Specify --partitions or --binding-keys, not both.');
  if (partitions !== undefined && partitions < 1) throw new UsageError('The partition number must be greater than 0');
  if (size !== undefined && size < 1)
    throw new UsageError('Invalid value for --initial-cluster-size, the value must be positive.');
  for (const [name, pattern, example] of valueFormats) {
    const value = flags[name];
    if (value !== undefined && !pattern.test(value))
      throw new UsageError(`Invalid value for --${name}: "${value}"`, { hint: `Valid examples: ${example}.` });
  }
}

const amount = /^\d+(\.\d+)?[a-z]*$/i;
const valueFormats = [
  ['max-length-bytes', amount, '100gb, 50mb'],
  ['max-age', /^[+-]?P./, 'PT10M30S, P5DT8H'],
  ['stream-max-segment-size-bytes', amount, '100gb, 50mb'],
  // `random` and `least-leaders` exist up to 3.x.
  ['leader-locator', /^(client-local|balanced|random|least-leaders)$/, 'client-local, balanced'],
] as const;

/** Throws UsageError if --stream or --reference is missing. */
export function checkConsumer({
  stream,
  reference,
}: Readonly<Record<'stream' | 'reference', string | undefined>>): void {
  if (stream === undefined || reference === undefined)
    throw new UsageError('not enough arguments: --stream and --reference are needed');
}
