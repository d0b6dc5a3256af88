import { isUtf8 } from 'node:buffer';
import { messageFilter } from '../amqp/message-filter.ts';
import { bodyOf, isLastDelivery, putBack } from '../amqp/put-back.ts';
import { mayUseDefaultExchange } from '../amqp/way-in.ts';
import { ackModes, getMessages, type Message } from '../api/messages.ts';
import { mapMissingObject } from '../api/vhosts.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { byteSize, integer, oneOf, rabbitctlOnly, text, vhost } from '../cli/flags/input.ts';
import { amqpUrl, messageConditions, searchHelp } from '../cli/flags/queues.ts';
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { CliError, DataError, TimedOut, Unavailable, UsageError } from '../errors.ts';
import { AmqpTable, type Properties } from '../format/erlang/term.ts';
import { counted } from '../format/prose.ts';
import { type Layout, nothing, type Result, type Rows } from '../format/result.ts';
import type { Loss } from '../queues/loss.ts';
import { findDeliveryLimit } from '../queues/rules/delivery-limit.ts';
import { countLastDeliveries, requeueLosses } from '../queues/rules/last-delivery.ts';
import { commandToType, lines } from '../text/advice.ts';

export default class GetMessages extends BaseCommand<typeof GetMessages> {
  static override readonly section = 'queues_and_messages';
  static override summary = 'Fetches messages from the head of a queue and, by default, requeues them';
  static override description =
    `Requeued messages are marked as redelivered, which can count against the delivery limit of a quorum queue. The command refuses to requeue a message that would pass that limit. If it cannot ask the node tool, it publishes a copy of such a message to the end of the queue. An --ack-mode that ends in requeue_false removes the messages for good. \`peek\` shows a message of a quorum queue without fetching it.\n\n${searchHelp} The search ends at --count matches. If it ends before that without having seen every message, the command exits with 69.`;
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override waits = true;
  static override searches = true as const;
  static override guide = 'docs/monitor.md';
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
    filter: messageConditions,
    'amqp-url': { ...amqpUrl, belongsTo: ['filter'] },
    ...allowMessageLoss,
  };
  static override examples = [
    "rabbitctl get_messages orders -p shop --count 10 -o json | jq '.[].payload'",
    'rabbitctl get_messages orders --truncate 100',
    'rabbitctl get_messages orders.dlq --filter body.order.id=4711',
  ];

  /** The delivery limit, if only the fetch itself can show which messages have reached it. */
  #uncheckedLimit: number | undefined;

  override validate(): void {
    messageFilter(this.flags.filter);
    if (this.flags.count < 1) throw new UsageError('--count must be at least 1');
    if (this.flags.truncate !== undefined && this.flags.truncate < 0)
      throw new UsageError('--truncate must be at least 0');
  }

  override banner(): Banner {
    return `Getting messages from queue "${this.args.queue}" in vhost "${this.flags.vhost}" ...`;
  }

  override async sideEffects(): Promise<readonly Loss[]> {
    const { cluster, args, flags } = this;
    const { vhost, count, 'ack-mode': mode } = flags;
    if (flags.filter.length > 0)
      return (await import('../amqp/dump-losses.ts')).searchLosses(cluster, { vhost, queue: args.queue });
    const found = mode.endsWith('false') ? undefined : await findDeliveryLimit(cluster, vhost, args.queue);
    if (found === undefined || (!found.countsNacks && mode === 'ack_requeue_true')) return [];
    const look = { ...found, vhost, queue: args.queue, count };
    const spent = await countLastDeliveries(cluster, look);
    if (spent !== undefined || !found.countsNacks || !(await mayUseDefaultExchange(cluster.api, vhost)))
      return requeueLosses(cluster, look, spent);
    this.#uncheckedLimit = found.limit;
    return [];
  }

  async run(): Promise<Result> {
    const { flags } = this;
    const { truncate } = flags;
    const removes = ['ack_requeue_false', 'reject_requeue_false'].includes(flags['ack-mode']);
    const limit = this.#uncheckedLimit;
    const searches = flags.filter.length > 0;
    const fetched = await (searches
      ? this.#search()
      : this.#fetch(removes, limit === undefined ? truncate : undefined));
    if (flags['dry-run']) return nothing;
    const messages =
      limit === undefined && !searches ? fetched : fetched.map((message) => truncated(message, truncate));
    const { messageBlocks } = await import('../describe/message-text.ts');
    // The terminal has the only copy of a message that was removed.
    const view = (_: unknown, layout: Layout) => messageBlocks(messages, removes || truncate !== undefined, layout);
    if (!searches) this.#warnOfCutAnswer(messages);
    if (messages.length > 0 && removes) return { ...this.#removed(messages), view };
    const rows: Rows = { kind: 'rows', columns, rows: messages.map(rowOf), streamed: false, view };
    const spent = limit === undefined ? [] : fetched.filter((message) => isLastDelivery(message, limit));
    if (spent.length > 0)
      await this.#putBack(spent, {
        ...rows,
        rows: fetched.map(rowOf),
        view: (_, layout) => messageBlocks(fetched, true, layout),
      });
    return rows;
  }

  #fetch(removes: boolean, truncate: number | undefined): Promise<readonly Message[]> {
    const { cluster, args, flags } = this;
    const { vhost, count } = flags;
    const options = { count, ackmode: flags['ack-mode'], truncate };
    const request = getMessages(cluster.api, vhost, args.queue, options);
    return mapMissingObject(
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
  }

  async #search(): Promise<readonly Message[]> {
    const { args, flags } = this;
    const { vhost, count, 'ack-mode': mode, 'amqp-url': amqpUrl, 'dry-run': isDryRun } = flags;
    const [limit, ackMode] = isDryRun ? [] : [count, mode];
    const [filter, isQuiet] = [messageFilter(flags.filter), flags.quiet || flags.silent];
    const { findMessages } = await import('../amqp/find-messages.ts');
    return findMessages({ vhost, queue: args.queue, filter, limit, ackMode, amqpUrl, isQuiet }, this.context);
  }

  /** After a failure, `partial` prints the only copy of the messages. */
  async #putBack(spent: readonly Message[], partial: Rows): Promise<void> {
    const { cluster, args, flags, note } = this.context;
    const problem = `This fetch took ${counted(spent.length, 'message')} past the delivery limit of queue "${args.queue}"`;
    await putBack(cluster.api, flags.vhost, args.queue, spent).catch((error: unknown) => {
      if (!(error instanceof CliError)) throw error;
      throw Object.assign(error, {
        partial,
        hint: `${problem}, and not all could be published again. Keep the output.`,
      });
    });
    note(`${problem}, so rabbitctl published a copy of each to the end of the queue.`);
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
}

/** Cuts a payload as the broker does. */
function truncated(message: Message, bytes: number | undefined): Message {
  if (bytes === undefined) return message;
  const body = bodyOf(message).subarray(0, bytes);
  const isText = isUtf8(body);
  return {
    ...message,
    payload: body.toString(isText ? 'utf8' : 'base64'),
    payload_encoding: isText ? 'string' : 'base64',
  };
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
