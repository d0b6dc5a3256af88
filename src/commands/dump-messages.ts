import type { BindingKeeper, Watched } from '../amqp/binding-keeper.ts';
import type { Dump } from '../amqp/dump.ts';
import { type MessageFilter, messageFilter } from '../amqp/message-filter.ts';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo } from '../cli/declaration/access.ts';
import { checkFollowFlags, followFlags, followHelp } from '../cli/flags/follow.ts';
import {
  flag,
  integer,
  option,
  optional,
  overriddenBy,
  parsedOption,
  parsePositiveInteger,
  requireArgument,
  text,
  vhost,
} from '../cli/flags/input.ts';
import { amqpUrl, messageConditions, searchHelp } from '../cli/flags/queues.ts';
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { UsageError } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { nothing, type Result, value } from '../format/result.ts';
import type { dumped } from '../output/answers/queues.ts';
import { asReport, reportResult } from '../output/report.ts';
import type { Loss } from '../queues/loss.ts';

export default class DumpMessages extends BaseCommand<typeof DumpMessages> {
  static override readonly section = 'queues_and_messages';
  static override summary =
    'Writes the messages of a queue, stream or exchange to a file or stdout, one JSON object per line';
  static override description =
    'Without --remove, consumers get none of the dumped messages until the command ends. The messages then return marked as redelivered, which before 4.3 counts against the delivery limit of a quorum queue. The command refuses if a message would pass that limit, or if it cannot ask the node tool about that. With --remove, the file is their only copy, and `load-messages` publishes them again. A dump lacks the messages that consumers hold and those that are delayed. It then exits with 69, unless it has reached --limit. `describe-queue` shows how many there are.' +
    `\n\n${searchHelp}\n\n${followHelp}`;
  static override needs: Needs = {
    via: 'cluster',
    tag: 'management',
    lines: [httpTo('any node', 'management'), 'the AMQP port, and permission to read the queue'],
  };
  static override guide = 'docs/messages.md';
  static override risky = true;
  static override takesRetry = false;
  static override stopsGracefully = true;
  static override searches = true as const;
  static override readonly formatter = 'string';
  static override args = { queue: optional(text('name of the queue; omit it with --exchange')) };
  static override flags = {
    vhost,
    file: option('new file to write; if omitted, stdout'),
    remove: overriddenBy('exchange', flag('remove each message from the queue once it is on disk; needs --file')),
    filter: messageConditions,
    limit: parsedOption('maximum number of messages', parsePositiveInteger),
    offset: overriddenBy('exchange', integer('for a stream: the offset to start at; by default, the first', undefined)),
    'allow-inexact': flag('with --remove: also remove messages that load-messages cannot publish exactly'),
    ...followFlags,
    ...allowMessageLoss,
    'amqp-url': amqpUrl,
  };
  static override examples = [
    'rabbitctl dump-messages orders.dlq -p shop --remove --file dead.ndjson',
    "rabbitctl dump-messages orders.dlq -p shop --limit 100 | jq '.properties.headers'",
    'rabbitctl dump-messages orders.dlq --filter headers.tenant=acme --filter reason=expired --dry-run',
    'rabbitctl dump-messages -p shop --exchange events --follow | jq .',
  ];

  override validate(): void {
    const { remove, offset = 0, output, filter } = this.flags;
    messageFilter(filter);
    checkFollowFlags(this.args.queue, this.flags);
    if (offset < 0 || !Number.isSafeInteger(offset)) throw new UsageError('--offset must be from 0 to 2^53 - 1');
    if (this.#file !== undefined) return;
    if (remove)
      throw new UsageError('--remove needs --file', {
        hint: 'A message is removed only once it is on disk, which a pipe or a redirection cannot prove.',
      });
    if (output !== undefined)
      throw new UsageError('without --file, stdout has the messages, which are always NDJSON', {
        hint: 'Omit the output format, or add --file to get the summary in that format.',
      });
  }

  /** A failed check fails the run too, even if the operator accepts unknown losses. */
  #checked: Promise<{ readonly keeper: BindingKeeper; readonly losses: readonly Loss[] }> | undefined;

  override async sideEffects(): Promise<readonly Loss[]> {
    if (this.flags.follow) return (await this.#checkBindings()).losses;
    const { vhost, limit, remove: removes, 'allow-inexact': allowsInexact } = this.flags;
    const { dumpLosses } = await import('../amqp/dump-losses.ts');
    return dumpLosses(this.cluster, {
      vhost,
      queue: this.#queue,
      removes,
      limit,
      allowsInexact,
      filter: this.#filter,
    });
  }

  async run(): Promise<Result> {
    const { flags, outputFormat } = this.context;
    if (flags.follow) return this.#follow();
    const { vhost, limit, offset } = flags;
    const [queue, file] = [this.#queue, this.#file];
    const options = { removes: flags.remove, allowsInexact: flags['allow-inexact'], amqpUrl: flags['amqp-url'] };
    const isQuiet = flags.quiet || flags.silent || outputFormat !== 'text';
    const { Dump } = await import('../amqp/dump.ts');
    const request = { vhost, queue, file, limit, offset, isQuiet, filter: this.#filter, ...options };
    if (flags['dry-run'])
      return this.#count(new Dump({ ...request, file: undefined, removes: false, onlyCounts: true }, this.context));
    const dump = new Dump(request, this.context);
    if (file === undefined) return { kind: 'bytes', chunks: this.#toStdout(dump) };
    // With a file, it yields nothing.
    await dump.run().next();
    const { written, removed, inexact } = dump;
    if (outputFormat === 'text') return value(this.#summary(dump));
    return reportResult<typeof dumped>(asReport({ vhost, queue, file, written, removed, inexact }));
  }

  async #count(dump: Dump): Promise<Result> {
    for await (const _ of dump.run());
    this.context.note(`The command would ${this.flags.remove ? 'move' : 'copy'} ${counted(dump.written, 'message')}.`);
    return nothing;
  }

  #checkBindings() {
    this.#checked ??= import('../amqp/binding-keeper.ts').then(async ({ BindingKeeper }) => {
      const keeper = new BindingKeeper(this.cluster.api, this.#watched);
      return { keeper, losses: await keeper.check() };
    });
    return this.#checked;
  }

  async #follow(): Promise<Result> {
    const { limit, quiet, silent, 'amqp-url': amqpUrl } = this.flags;
    if (this.flags['dry-run']) return nothing;
    const { liveExchange } = await import('../describe/live-exchange.ts');
    const request = {
      ...this.#watched,
      keeper: (await this.#checkBindings()).keeper,
      limit,
      amqpUrl,
      file: this.#file,
      filter: this.#filter,
      isQuiet: quiet || silent,
    };
    return { kind: 'bytes', chunks: liveExchange(request, this.context) };
  }

  get #watched(): Watched {
    const { vhost, exchange = '', 'routing-key': routingKey = '#' } = this.flags;
    return { vhost, exchange, routingKey };
  }

  get #queue(): string {
    return requireArgument(this.args.queue, 'queue');
  }

  get #filter(): MessageFilter | undefined {
    return this.flags.filter.length === 0 ? undefined : messageFilter(this.flags.filter);
  }

  get #file(): string | undefined {
    return this.flags.file === '-' ? undefined : this.flags.file;
  }

  async *#toStdout(dump: Dump): AsyncGenerator<Uint8Array, void> {
    yield* dump.run();
    if (!this.flags.quiet && !this.flags.silent) this.context.note(this.#summary(dump));
  }

  #summary({ written, inexact }: Dump): string {
    const what = `${counted(written, 'message')} of queue "${this.args.queue}"`;
    const changed = inexact === 0 ? '' : ` ${inexact} cannot be loaded again exactly.`;
    return `${this.flags.remove ? 'Moved' : 'Copied'} ${what} to ${this.#file ?? 'stdout'}.${changed}`;
  }
}
