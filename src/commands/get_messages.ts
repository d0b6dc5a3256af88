import { ackModes, getMessages, type Message } from '../api/messages.js';
import { asRecord } from '../api/shapes.js';
import { mapMissingObject } from '../api/vhosts.js';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.js';
import { byteSize, integer, oneOf, rabbitctlOnly, text, vhost } from '../cli/flags/input.js';
import { CliError, DataError, TimedOut, Unavailable, UsageError } from '../errors.js';
import { AmqpTable, type Properties } from '../format/erlang/term.js';
import { counted } from '../format/prose.js';
import type { Layout, Result, Rows } from '../format/result.js';
import { findDeliveryLimit, isLowLimit } from '../queues/rules/delivery-limit.js';
import { commandToType, lines } from '../text/advice.js';

export default class GetMessages extends BaseCommand<typeof GetMessages> {
  static override readonly section = 'queues_and_messages';
  static override summary = 'Fetches messages from the head of a queue and, by default, requeues them';
  static override description =
    'Fetching is no mere look: requeued messages are marked as redelivered, which can count against the delivery limit of a quorum queue. An --ack-mode that ends in requeue_false removes the messages for good. `peek` shows a message of a quorum queue without fetching it.';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override guide = 'docs/describe.md';
  static override readonly formatter = 'table';
  static override args = { queue: text('name of the queue') };
  static override flags = {
    vhost,
    count: rabbitctlOnly(integer('maximum number of messages', 1)),
    'ack-mode': rabbitctlOnly(
      oneOf(
        'acknowledgement mode; requeuing can count against the delivery limit of a quorum queue, which peek does not',
        ackModes,
        'ack_requeue_true',
      ),
    ),
    truncate: rabbitctlOnly(byteSize('maximum bytes to show of each payload; a terminal shows 16 KiB by default')),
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
    const removes = ['ack_requeue_false', 'reject_requeue_false'].includes(flags['ack-mode']);
    const request = getMessages(cluster.api, vhost, args.queue, { count, ackmode: flags['ack-mode'], truncate });
    const messages = await mapMissingObject(
      cluster.api,
      vhost,
      request,
      (cause) => new DataError(`There is no queue "${args.queue}" in virtual host "${vhost}"`, { cause }),
    ).catch((error: unknown) => {
      if (error instanceof DataError && error.message.startsWith('Invalid count value'))
        throw Object.assign(error, { hint: lines(...this.#limitAdvice()) });
      const mayHaveRun = error instanceof TimedOut || (error instanceof Unavailable && error.reached);
      if (!removes || !mayHaveRun) throw error;
      const loss = `The broker may have removed up to ${counted(count, 'message')}, and none was printed.`;
      throw Object.assign(error, { hint: [loss, error.hint].filter(Boolean).join('\n') });
    });
    const { messageBlocks } = await import('../describe/message-text.js');
    // The terminal has the only copy of a message that was removed.
    const view = (_: unknown, layout: Layout) => messageBlocks(messages, removes || truncate !== undefined, layout);
    this.#warnOfCutAnswer(messages);
    if (messages.length > 0) {
      if (removes) return { ...this.#removed(messages), view };
      await this.#warnOfDeliveryLimit(messages);
    }
    return { kind: 'rows', columns, rows: messages.map(rowOf), streamed: false, view };
  }

  #removed(messages: readonly Message[]): Rows {
    const { args, flags, note } = this.context;
    const removal = `Removed ${counted(messages.length, 'message')} from queue "${args.queue}"`;
    // A pipe accepts output that its reader never reads, so not every loss can be noticed.
    if (!flags.quiet && !flags.silent) note(`${removal}.`);
    const { truncate = Number.POSITIVE_INFINITY } = flags;
    const cut = messages.filter(({ payload_bytes: bytes }) => bytes !== undefined && bytes > truncate).length;
    if (cut > 0) note(`Warning: --truncate cut off the payload of ${counted(cut, 'removed message')}.`);
    let left = messages.length;
    async function* rows() {
      for (const message of messages) {
        yield [rowOf(message)];
        left--;
      }
    }
    // Some formatters write only after the last row.
    const describeLoss = () =>
      `${removal}; ${left > 0 ? `at least ${left}` : `up to ${messages.length}`} could not be printed.`;
    return { kind: 'rows', columns, rows: rows(), streamed: false, describeLoss };
  }

  #warnOfCutAnswer(messages: readonly Message[]): void {
    const { flags, note } = this.context;
    const left = messages.at(-1)?.message_count ?? 0;
    if (messages.length >= flags.count || left === 0) return;
    note(`Warning: the broker returned only ${counted(messages.length, 'message')}, although the queue has more.`);
    for (const line of this.#limitAdvice()) note(`  ${line}`);
  }

  #limitAdvice(): readonly string[] {
    const dump = commandToType('dump-messages', [this.args.queue], { vhost: this.flags.vhost, file: 'FILE' });
    return [
      'The settings management.polling_consumer.* limit one fetch over HTTP.',
      `To read all messages over AMQP: ${dump}`,
    ];
  }

  async #warnOfDeliveryLimit(messages: readonly Message[]): Promise<void> {
    const { cluster, args, flags, note } = this.context;
    const found = await findDeliveryLimit(cluster, flags.vhost, args.queue);
    if (found instanceof CliError)
      return note(`Warning: the delivery limit of queue "${args.queue}" could not be checked: ${found.message}`);
    if (found === undefined || (!found.countsNacks && flags['ack-mode'] === 'ack_requeue_true')) return;
    const spent = messages.filter((message) => earlierDeliveries(message) >= found.limit).length;
    if (spent === 0 && !isLowLimit(found.limit)) return;
    const effect =
      spent > 0
        ? `With this call, ${counted(spent, 'message')} passed the limit: the queue drops or dead-letters them.`
        : 'The queue drops or dead-letters a message that passes the limit.';
    note(`Warning: each call counts against the delivery limit of queue "${args.queue}", which is ${found.limit}.`);
    note(`  ${effect}`);
    note(`  To look without counting: ${commandToType('peek', [args.queue, '1'], { vhost: flags.vhost })}`);
  }
}

/** The header is absent on the first delivery. */
const earlierDeliveries = ({ properties }: Message): number =>
  Number(asRecord(asRecord(properties).headers)['x-delivery-count'] ?? 0);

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
