import type { Queue } from '../api/queues.ts';
import { CheckFailed, Unavailable, UsageError } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { type DeliveryLimit, findDeliveryLimit } from '../queues/rules/delivery-limit.ts';
import { hasSingleConsumer } from '../queues/single-consumer.ts';
import { withoutDeliveryCounts, withoutHeaders } from './added-headers.ts';
import { amqp10Losses, convertsAmqp10 } from './amqp10.ts';
import { countQueue, describeWithheld } from './count-queue.ts';
import { DumpFile } from './dump-file.ts';
import { findQueue } from './find-queue.ts';
import { LowMemory, MemoryGuard } from './memory-guard.ts';
import type { MessageFilter } from './message-filter.ts';
import { formatLine, type Origin } from './message-line.ts';
import { openAmqp } from './open.ts';
import { type Chunk, QueueReader, readStream } from './read-queue.ts';
import { ReloadCheck } from './reload-check.ts';
import { progressNotes, type ReadContext, Search } from './search.ts';
import type { AmqpSession, Delivery } from './session.ts';
import { withProgress } from './with-progress.ts';

export interface DumpRequest {
  readonly vhost: string;
  readonly queue: string;
  /** Without a file, the lines are yielded. */
  readonly file: string | undefined;
  /** Needs a file. */
  readonly removes: boolean;
  /** With a filter, it counts the matches. */
  readonly limit: number | undefined;
  readonly filter?: MessageFilter | undefined;
  /** For a dry run, whose caller discards the lines. */
  readonly onlyCounts?: boolean;
  readonly offset: number | undefined;
  readonly allowsInexact: boolean;
  /** Omits remarks, but no warnings. */
  readonly isQuiet: boolean;
  readonly amqpUrl: string | undefined;
}

const maxUnwritten = 16 * 2 ** 20;

/** Copies or moves the messages that a queue has at the start to a file or stdout. */
export class Dump {
  written = 0;
  /** Acknowledged. If the connection then broke, the last batch may be in the queue again. */
  removed = 0;
  inexact = 0;
  readonly #request: DumpRequest;
  readonly #context: ReadContext;
  #type = '';
  #deliveryLimit: DeliveryLimit | undefined;
  /** Messages that the next counted return takes past the delivery limit. */
  #atLimit = 0;
  /** What the queue did not deliver to a dump that was meant to have all. */
  #rest: string | undefined;

  constructor(request: DumpRequest, context: ReadContext) {
    this.#request = request;
    this.#context = context;
  }

  /** Yields the lines unless they go to a file. The hint of an error says where the messages are. */
  async *run(): AsyncGenerator<Uint8Array, void> {
    const { vhost, queue, file: path, amqpUrl: url, filter } = this.#request;
    const { cluster, signal, note } = this.#context;
    const definition = await findQueue(cluster, vhost, queue);
    this.#type = definition.type;
    this.#checkType();
    if (this.#type === 'quorum') this.#deliveryLimit = await findDeliveryLimit(cluster, vhost, queue);
    if (this.#request.removes && !this.#request.isQuiet && convertsAmqp10((await cluster.version()).rabbitmq))
      note(`If a message came over AMQP 1.0, its copy lacks ${amqp10Losses}.`);
    const [guard, check] = await Promise.all([
      MemoryGuard.open(cluster.api, vhost, { ...definition, name: queue }),
      ReloadCheck.open(cluster, this.#request, note),
    ]);
    const file = path === undefined ? undefined : await DumpFile.create(path);
    let isComplete = false;
    try {
      // Only a node with a replica can read a stream.
      const nodes = this.#type === 'stream' ? definition.online : undefined;
      const session = await openAmqp(cluster, {
        vhost,
        url,
        nodes,
        signal,
        name: 'rabbitctl (dump-messages)',
        warn: note,
      });
      const reader = new QueueReader(session, queue, signal, guard);
      const search =
        filter && this.#type !== 'stream'
          ? new Search(session, { ...this.#request, filter }, this.#context)
          : undefined;
      let isClosed: boolean;
      try {
        const chunks = search?.read(definition, guard) ?? (await this.#chunks(session, reader, definition, guard));
        yield* this.#copy(chunks, search ?? reader, check, file);
        this.#rest ??= search?.unseen;
        if (search && !this.#request.isQuiet) note(search.summary);
      } finally {
        // If these fail, the broker returns the messages itself, and the close reports the failure.
        if (this.removed > 0 && this.#type === 'classic') await session.flushAcks(queue).catch(() => undefined);
        await reader.giveBack().catch(() => undefined);
        isClosed = await (search ?? session).close();
        if (this.#atLimit > 0 && this.#deliveryLimit?.countsNacks)
          note(
            `Warning: this dump took ${counted(this.#atLimit, 'message')} past the delivery limit. The queue drops or dead-letters them.`,
          );
      }
      if (!isClosed) throw session.failure ?? new Unavailable('the broker did not confirm the end of the dump');
      isComplete = true;
    } catch (error) {
      if (error instanceof LowMemory && !filter)
        Object.assign(error, { hint: memoryAdvice(Math.floor(this.written / 2)) });
      throw withProgress(error, signal, this.#whereabouts(), { written: this.written, removed: this.removed });
    } finally {
      await file?.close({ keepsEmpty: isComplete });
    }
    // An operator who saves a queue may delete it next. A dump that reaches --limit is a sample, and lacks nothing.
    if (this.#rest !== undefined && this.written !== this.#request.limit)
      throw withProgress(
        new CheckFailed(this.#rest),
        signal,
        this.#request.onlyCounts
          ? this.#whereabouts()
          : `${path ?? 'The output'} has ${counted(this.written, 'ready message')}${this.removed > 0 ? ': keep it' : ''}. Dump the queue again when the others are ready.`,
        { written: this.written, removed: this.removed },
      );
  }

  #checkType(): void {
    const { queue, removes, offset } = this.#request;
    if (this.#type === 'stream' && removes)
      throw new UsageError(`queue "${queue}" is a stream, and reading removes nothing from a stream`, {
        hint: 'Omit --remove.',
      });
    if (this.#type !== 'stream' && offset !== undefined)
      throw new UsageError(`--offset needs a stream, and "${queue}" is a ${this.#type} queue`);
  }

  async #chunks(session: AmqpSession, reader: QueueReader, definition: Queue, guard: MemoryGuard) {
    const { vhost, queue, offset: from, limit = Number.POSITIVE_INFINITY, filter } = this.#request;
    const { cluster, signal } = this.#context;
    if (filter) return this.#searchStream(session, filter);
    if (this.#type === 'stream') return readStream(session, queue, { from, limit, signal });
    // This comes first, so that a message that becomes due meanwhile is counted as ready.
    const withheld =
      this.#type === 'quorum' ? await describeWithheld(cluster, vhost, queue, signal, 'dump') : undefined;
    const { ready, consumers } = await countQueue(session, cluster, vhost, { ...definition, name: queue });
    if (hasSingleConsumer(definition) && consumers > 0 && this.#type === 'quorum')
      throw new CheckFailed(`quorum queue "${queue}" delivers only to its single active consumer`, {
        hint: 'Stop its consumers first.',
      });
    const taken = `queue "${queue}" has ${counted(consumers, 'consumer')}, and the dump lacks the messages that they take or hold`;
    this.#rest = consumers > 0 ? taken : withheld;
    // An auto-delete queue vanishes when its last consumer leaves, and a second single consumer gets nothing.
    const polls = this.#type !== 'quorum' && (definition.auto_delete === true || hasSingleConsumer(definition));
    const count = Math.min(ready, limit);
    const risk = this.#request.removes ? undefined : await guard.risk(count);
    if (risk !== undefined) {
      const end =
        risk.fitting === undefined ? 'cannot stop before the memory alarm begins' : 'stops when memory runs short';
      // A script may go on if the guard can stop it in time, or if the estimate is only the worst case.
      const asks = this.#context.interactive || (risk.fitting === undefined && guard.messageBytes !== undefined);
      this.#context.note(`Warning: ${risk.text} The dump ${end}.\n${memoryAdvice(risk.fitting)}`);
      if (asks && !(await this.#context.confirm('Dump the queue?')))
        throw new UsageError('not confirmed, so nothing was read');
    }
    return reader.read(count, { polls });
  }

  /** Reading a stream holds nothing, so its search is a plain dump of the matches. */
  async *#searchStream(session: AmqpSession, filter: MessageFilter): AsyncGenerator<Chunk, void> {
    const { queue, offset: from, limit = Number.POSITIVE_INFINITY, isQuiet } = this.#request;
    const { signal, note } = this.#context;
    const showProgress = progressNotes(isQuiet ? undefined : note);
    let searched = 0;
    for await (const { deliveries } of readStream(session, queue, { from, limit: Number.POSITIVE_INFINITY, signal })) {
      yield { deliveries: deliveries.filter(filter).slice(0, limit - this.written), endsBatch: true };
      if (this.written === limit) return;
      searched += deliveries.length;
      showProgress(searched, this.written);
    }
  }

  async *#copy(
    chunks: AsyncIterable<Chunk>,
    reader: { remove(): void },
    check: ReloadCheck,
    file: DumpFile | undefined,
  ) {
    let [lines, length] = [[] as string[], 0];
    for await (const { deliveries, endsBatch } of chunks) {
      for (const delivery of deliveries) {
        const line = this.#line(check.accept(delivery, this.written + lines.length + 1));
        lines.push(line);
        length += line.length;
      }
      // A batch that fails then usually leaves no duplicates in the file.
      if (!endsBatch && length < maxUnwritten) continue;
      const bytes = Buffer.from(lines.join(''));
      if (file === undefined) yield bytes;
      else await file.write(bytes);
      this.written += lines.length;
      [lines, length] = [[], 0];
      if (!endsBatch || !this.#request.removes || file === undefined) continue;
      await file.sync();
      reader.remove();
      this.removed = this.written;
      this.#atLimit = 0;
    }
    await file?.sync();
  }

  #line(delivery: Delivery): string {
    const { vhost, queue } = this.#request;
    if (delivery.inexact !== undefined) this.inexact++;
    const headers = delivery.properties.headers;
    if (this.#type === 'stream')
      return formatLine(withoutHeaders(delivery, ['x-stream-offset']), {
        vhost,
        queue,
        offset: Number(headers?.['x-stream-offset']),
      });
    const origin: Origin = { vhost, queue, redelivered: delivery.redelivered };
    if (this.#type !== 'quorum') return formatLine(delivery, origin);
    // A first delivery has no count, so a header of that name is the publisher's.
    const deliveryCount = delivery.redelivered ? Number(headers?.['x-delivery-count'] ?? 0) : 0;
    if (deliveryCount >= (this.#deliveryLimit?.limit ?? Number.POSITIVE_INFINITY)) this.#atLimit++;
    return formatLine(withoutDeliveryCounts(delivery), { ...origin, deliveryCount });
  }

  #whereabouts(): string {
    const { file = 'The output' } = this.#request;
    if (this.#request.onlyCounts)
      return `The dry run found ${counted(this.written, 'message')}, and there may be more.`;
    if (this.written === 0) return 'No message was written or removed.';
    const has = `${file} has ${counted(this.written, 'message')}`;
    if (this.removed === 0) return `${has}. None was removed.`;
    return `${has}: keep it. Up to ${this.removed} of them were removed, and all other messages are still in the queue.`;
  }
}

const memoryAdvice = (fitting: number | undefined): string =>
  `Dump fewer messages with --limit${fitting ? ` ${fitting}` : ''}, or move them to a file with --remove, which holds only one batch.`;
