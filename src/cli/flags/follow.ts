import { UsageError } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import { belongsTo, flag, option, takes } from './input.ts';

/** The options of dump-messages for an exchange. */
export const followFlags = {
  exchange: takes('NAME', option('with --follow, in place of a queue: the exchange to watch')),
  follow: belongsTo(['exchange'], flag('print the messages that pass --exchange, until Ctrl-C or --limit')),
  'routing-key': belongsTo(['exchange'], option('with --follow: only this routing key, or a pattern with * and #')),
};

export const followHelp =
  "With --exchange and --follow, the command holds no message of an application, and a terminal shows blocks in place of JSON. It reads a bounded queue of its own, which ends with the command. That queue gets only copies of the exchange's bindings, so unroutable messages are not seen. If a binding is deleted meanwhile, its copy remains for about a second, and keeps the messages that only it matches from an alternate exchange or a mandatory return. So for an exchange with an alternate exchange, the command asks first, and a script needs --allow-message-loss. If the node of that queue fails, publishers can get a nack for a message that their own queues have. If the output is too slow, the command skips messages and says so.";

interface FollowInput {
  readonly vhost: string;
  readonly exchange: string | undefined;
  readonly follow: boolean;
  readonly 'routing-key': string | undefined;
  readonly output: string | undefined;
}

/** Throws UsageError. */
export function checkFollowFlags(queue: string | undefined, flags: FollowInput): void {
  const { vhost, exchange, follow, 'routing-key': key = '', output } = flags;
  if (exchange === undefined && queue === undefined)
    throw new UsageError('not enough arguments: queue is missing', {
      hint: 'Name a queue, or give --exchange NAME --follow.',
    });
  if (exchange === undefined) return;
  if (queue !== undefined) throw new UsageError('give a queue or --exchange, not both');
  if (!follow)
    throw new UsageError('--exchange needs --follow', {
      hint: 'An exchange stores no messages. With --follow, the command prints those that pass from now on.',
    });
  if (exchange === '' || exchange === 'amq.default')
    throw new UsageError('the default exchange cannot be watched, because the broker allows no binding to it', {
      hint: `The firehose shows its messages, but slows the broker. Start it with trace_on, and then run: ${commandToType('dump-messages', [], { vhost, exchange: 'amq.rabbitmq.trace', follow: true, 'routing-key': 'publish.' })}`,
    });
  if (Buffer.byteLength(key) > 255) throw new UsageError('--routing-key must not exceed 255 bytes');
  if (output !== undefined)
    throw new UsageError('--follow prints blocks on a terminal, and NDJSON in a pipe or a file', {
      hint: 'Omit the output format.',
    });
}
