import { deleteQueue, getQueue, getQueueCounts, type Queue } from '../api/queues.ts';
import { hasLineBreak, mapNotFound, unlessNotFound } from '../api/refusals.ts';
import { requireNameOrPattern } from '../changes/change-matches.ts';
import { deleteMatchingQueues } from '../changes/matching-queues.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { erlangBinary, evaluateOnAnyNode } from '../cli/fallback/evaluate.ts';
import { fallbackReason } from '../cli/fallback/node-tool.ts';
import { flag, optional, rabbitctlOnly, text, vhost } from '../cli/flags/input.ts';
import { allowMessageLoss, ifExists } from '../cli/flags/scripts.ts';
import { pattern } from '../cli/flags/topology.ts';
import { invokedTool } from '../cli/process/program.ts';
import { requireQueueGone } from '../cluster/explain-errors.ts';
import { fallBackIfForbidden } from '../cluster/fallback.ts';
import { asUnknown, CheckFailed, DataError, NotFound, NotOverHttp, UsageError } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { type Result, value } from '../format/result.ts';
import { leftBehindByNode, namedMessages } from '../losses/deletion-losses.ts';
import { askQueues } from '../queues/ask-queues.ts';
import type { Loss } from '../queues/loss.ts';
import { countQuestion } from '../queues/message-counts.ts';
import { replicasLeftBehind } from '../queues/missing-replicas.ts';
import { commandToType } from '../text/advice.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class DeleteQueue extends BaseCommand<typeof DeleteQueue> {
  static override readonly section = 'queues';
  static override summary = 'Deletes a queue with its messages, or all queues that match a pattern';
  static override description =
    "The messages cannot be brought back. Consumers are cancelled, and the queue's bindings are deleted. On a terminal, the command shows the number of messages and asks; --dry-run only shows it. A quorum queue or stream is not deleted while a node with a replica is away.";
  static override readonly tool = 'rabbitmqctl';
  static override takesPattern = true;
  static override needs: Needs = { via: 'http', tag: 'management', queuePermission: 'configure' };
  static override risky = true;
  static override args = { queue_name: optional(text('name of the queue')) };
  static override flags = {
    vhost,
    'if-empty': flag('only if the queue has no ready or unacknowledged messages; not for quorum queues', 'e'),
    'if-unused': flag('only if the queue has no consumers; not for quorum queues', 'u'),
    force: flag('also delete protected and internal queues (RabbitMQ 4.1 or later)'),
    pattern: rabbitctlOnly({ ...pattern, description: 'regular expression for queue names' }),
    ...ifExists('queue'),
    ...allowMessageLoss,
  };
  static override examples = [
    'rabbitctl delete_queue -p shop orders',
    'rabbitctl delete_queue scratch --if-empty --if-unused',
    "rabbitctl delete_queue --pattern '^test-' --if-empty --dry-run",
  ];

  override validate(): void {
    requireNameOrPattern('queue_name', this.args.queue_name, this.flags.pattern);
    if (this.flags.pattern !== undefined && this.flags.force)
      throw new UsageError('--force cannot be combined with --pattern', { hint: 'Delete protected queues by name.' });
    if (this.args.queue_name === '') throw new DataError('Bad argument: queue name cannot be an empty string');
  }

  override banner(): Banner {
    const { args, flags } = this;
    if (args.queue_name === undefined) return undefined;
    const conditions = [
      ...(flags['if-empty'] ? ['if queue is empty '] : []),
      ...(flags['if-unused'] ? ['if queue is unused '] : []),
    ];
    return `Deleting queue '${args.queue_name}' on vhost '${flags.vhost}' ${conditions.join('and ')}...`;
  }

  override async sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    const [{ queue_name: queue }, { vhost }] = [this.args, this.flags];
    if (queue === undefined) return [];
    if (httpError !== undefined) return leftBehindByNode(this.context, { vhost, queue }, httpError);
    const found = await unlessNotFound(this.#getQueue());
    return found === undefined ? [] : replicasLeftBehind(this.cluster.api, vhost, [found]);
  }

  override async namedLosses(httpError?: unknown): Promise<readonly Loss[]> {
    const [{ queue_name: queue }, { flags }] = [this.args, this];
    if (queue === undefined) return [];
    const losses = await namedMessages(this.context, { vhost: flags.vhost, queue }, httpError);
    if (losses === undefined && flags['dry-run'] && !flags['if-exists']) throw notFound();
    return flags['if-empty'] ? [] : (losses ?? []);
  }

  async run(): Promise<Result> {
    if (this.flags.pattern !== undefined) return deleteMatchingQueues(this.context, this.flags.pattern);
    try {
      return await this.#deleteOverHttp();
    } catch (error) {
      const fallsBack = fallbackReason(error, DeleteQueue, this.settings.apiOnly.value) !== undefined;
      if (fallsBack && this.#conditions !== '') await this.#checkOnNode(error);
      throw error;
    }
  }

  #queue: Promise<Queue> | undefined;

  /** Throws NotFound, and NotOverHttp if only the node tool can address the queue. */
  async #getQueue(): Promise<Queue> {
    const { api } = this.cluster;
    const { queue_name: name = '' } = this.args;
    if (hasLineBreak(name))
      throw new NotOverHttp('HTTP would drop the line break from the name and delete a different queue');
    this.#queue ??= fallBackIfForbidden(api, getQueue(api, this.flags.vhost, name));
    return this.#queue;
  }

  /** The given conditions as options, for messages. */
  get #conditions(): string {
    return (['if-empty', 'if-unused'] as const)
      .filter((name) => this.flags[name])
      .map((name) => `--${name}`)
      .join(' and ');
  }

  async #deleteOverHttp(): Promise<Result> {
    const { settings, flags, outputFormat } = this.context;
    const { api } = this.cluster;
    const { queue_name: name = '' } = this.args;
    const { vhost, force, 'if-empty': ifEmpty, 'if-unused': ifUnused } = flags;
    if (force) throw new NotOverHttp('HTTP cannot delete protected queues');
    const queue = await mapNotFound(this.#getQueue(), notFound);
    if (queue.type === 'stream' && this.#conditions !== '') {
      const reason = `stream "${name}" was not deleted: HTTP has no current counts for ${this.#conditions}`;
      if (settings.apiOnly.value) throw new NotOverHttp(reason);
      await this.#checkOnNode(new CheckFailed(reason));
    }
    if (queue.type === 'quorum' && this.#conditions !== '') throw this.#quorumRefusal();
    // Fetch the version first, so that a failed lookup cannot make a completed deletion look failed.
    const [{ rabbitmq }, counts] = await Promise.all([this.version(), this.#count(queue)]);
    const messages = counts.messages_ready;
    if (!messages) this.#keepUnacknowledged(counts.messages_unacknowledged);
    try {
      await mapNotFound(fallBackIfForbidden(api, deleteQueue(api, vhost, name, { ifEmpty, ifUnused })), notFound);
    } catch (error) {
      if (flags['if-exists'] && error instanceof DataError && error.cause instanceof NotFound)
        await requireQueueGone(api, vhost, name);
      if (!(error instanceof DataError) || error.cause !== undefined) throw error;
      const isProtected = /protected queue/.test(error.message);
      const exitCode = isProtected || hasFeature(rabbitmq, 'delete_queue_refused_with_64') ? 64 : 69;
      throw new DataError(error.message, { exitCode, cause: error });
    }
    const ready = hasFeature(rabbitmq, 'delete_queue_says_ready') ? 'ready ' : '';
    const done = `Queue was successfully deleted with ${messages ?? 'an unknown number of'} ${ready}messages`;
    return value(outputFormat === 'json' ? { message: done } : done);
  }

  async #count(queue: Queue): Promise<Queue> {
    const { cluster, settings, flags, args, note } = this.context;
    if (queue.type === 'stream') return { messages_ready: 0 };
    if (queue.type === 'quorum') {
      const question = 'fun(Q) -> integer_to_list(element(2, rabbit_quorum_queue:stat(Q))) end';
      const ask = async () => (await askQueues(await cluster.answering(), [queue], question))(queue)?.[0];
      const ready = settings.apiOnly.value ? undefined : await ask().catch(asUnknown);
      if (ready !== undefined) return { messages_ready: Number(ready) };
      note('HTTP does not report the current message count of a quorum queue: the count is a few seconds old.');
    }
    return queue.messages_ready === undefined ? getQueueCounts(cluster.api, flags.vhost, args.queue_name ?? '') : queue;
  }

  /** The broker's own check counts only ready messages. A queue without a count is down, and the broker keeps that. */
  #keepUnacknowledged(count: number | undefined): void {
    if (!count || !this.flags['if-empty'] || invokedTool() !== undefined) return;
    const reason = `its consumers hold ${counted(count, 'unacknowledged message')}`;
    const wait = commandToType('await-queue', [this.args.queue_name ?? ''], { vhost: this.flags.vhost, empty: true });
    throw new DataError(`queue "${this.args.queue_name}" was not deleted: ${reason}`, {
      hint: `To delete it anyway, omit --if-empty. To wait until it is empty: ${wait}`,
      exitCode: 64,
    });
  }

  /** The broker ignores the conditions for a stream. For a quorum queue, the node tool deletes nothing and exits with 0. */
  async #checkOnNode(httpError: unknown): Promise<void> {
    const { args, flags } = this;
    const expression = `
      case rabbit_amqqueue:lookup(rabbit_misc:r(${erlangBinary(flags.vhost)}, queue, ${erlangBinary(args.queue_name ?? '')})) of
        {ok, Found} ->
          case amqqueue:get_type(Found) of
            rabbit_stream_queue ->
              {stream, {messages, catch list_to_integer(lists:flatten((${countQuestion})(Found)))},
                catch rabbit_stream_queue:info(Found, [consumers])};
            rabbit_classic_queue -> {classic, catch rabbit_amqqueue:info(Found, [messages_ready, messages_unacknowledged])};
            Type -> Type
          end;
        {error, not_found} -> missing
      end`;
    const answer = await evaluateOnAnyNode(this.context, { expression, httpError });
    if (/^rabbit_quorum_queue$/m.test(answer)) throw this.#quorumRefusal();
    if (/^(missing|rabbit_\w+)$/m.test(answer)) return;
    if (answer.startsWith('{classic')) {
      const [ready, held] = [...answer.matchAll(/\{messages_\w+,\s*(\d+)\}/g)].map(([, count]) => Number(count));
      return ready ? undefined : this.#keepUnacknowledged(held);
    }
    for (const noun of [...(flags['if-empty'] ? ['message'] : []), ...(flags['if-unused'] ? ['consumer'] : [])]) {
      const count = new RegExp(`\\{${noun}s,\\s*(\\d+)\\}`).exec(answer)?.[1];
      if (count === '0') continue;
      const reason =
        count === undefined ? `its number of ${noun}s is unknown` : `it has ${counted(Number(count), noun)}`;
      throw new DataError(`stream "${args.queue_name}" was not deleted: ${reason}`, {
        hint: `To delete it anyway, omit ${this.#conditions}.`,
        exitCode: count === undefined ? 69 : 64,
      });
    }
  }

  #quorumRefusal(): DataError {
    const { vhost, 'if-empty': empty, 'if-unused': ifUnused } = this.flags;
    const wait = commandToType('await-queue', [this.args.queue_name ?? ''], {
      vhost,
      empty,
      ...(ifUnused && { consumers: '0' }),
    });
    return new DataError(
      `queue "${this.args.queue_name}" was not deleted: quorum queues do not support ${this.#conditions}`,
      {
        hint: `Stop its ${ifUnused ? 'clients' : 'publishers'}, wait for the queue with the command below, and then delete it without ${this.#conditions}. If you have no SSH access, add --api-only to the deletion. To wait: ${wait}`,
        exitCode: 64,
      },
    );
  }
}

const notFound = (cause?: Error): DataError => new DataError('Queue not found', { exitCode: 64, cause });
