import { ackModes, getMessages, type Message } from '../api/messages.js';
import { mapNotFound, noSuchVhost } from '../api/refusals.js';
import { type Banner, BaseCommand } from '../cli/base-command.js';
import { byteSize, integer, oneOf, rabbitctlOnly, text, vhost } from '../cli/flags/input.js';
import { DataError, UsageError } from '../errors.js';
import { AmqpTable, type Properties } from '../format/erlang/term.js';
import type { Result } from '../format/result.js';

export default class GetMessages extends BaseCommand<typeof GetMessages> {
  static override readonly section = 'queues_and_messages';
  static override summary = 'Fetches messages from the head of a queue and, by default, requeues them';
  static override readonly formatter = 'table';
  static override args = { queue: text('name of the queue') };
  static override flags = {
    vhost,
    count: rabbitctlOnly(integer('maximum number of messages', 1)),
    'ack-mode': rabbitctlOnly(oneOf('acknowledgement mode', ackModes, 'ack_requeue_true')),
    truncate: rabbitctlOnly(byteSize('maximum bytes to show of each payload')),
  };
  static override examples = [
    "rabbitctl get_messages orders -p shop --count 10 -o json | jq '.[].payload'",
    'rabbitctl get_messages orders --truncate 100',
  ];

  override validate(): void {
    if (this.flags.count < 1) throw new UsageError('--count must be at least 1');
    if (this.flags.truncate !== undefined && this.flags.truncate < 0)
      throw new UsageError('--truncate must be at least 0');
  }

  override banner(): Banner {
    return `Getting messages from queue "${this.args.queue}" in vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, args, flags } = this;
    const { vhost, count, truncate } = flags;
    const request = getMessages(cluster.api, vhost, args.queue, { count, ackmode: flags['ack-mode'], truncate });
    const messages = await mapNotFound(request, (cause) =>
      cause.message === 'vhost_not_found'
        ? noSuchVhost(vhost)(cause)
        : new DataError(`There is no queue "${args.queue}" in virtual host "${vhost}"`, { cause }),
    );
    return { kind: 'rows', columns, rows: messages.map(rowOf), streamed: false };
  }
}

const columns = [
  ...['routing_key', 'exchange', 'message_count', 'payload', 'payload_bytes', 'payload_encoding'],
  ...['redelivered', 'properties'],
];

const rowOf = (message: Message) => [
  ...[message.routing_key ?? '', message.exchange ?? '', message.message_count ?? 0],
  ...[message.payload ?? '', message.payload_bytes ?? 0, message.payload_encoding ?? 'string'],
  ...[message.redelivered ?? false, propertiesOf(message)],
];

/** HTTP encodes empty properties as an empty list. */
const propertiesOf = ({ properties }: Message): AmqpTable =>
  new AmqpTable((Array.isArray(properties) ? {} : (properties ?? {})) as Properties);
