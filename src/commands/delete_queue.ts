import { countReadyMessages, deleteQueue, getQueue } from '../api/queues.js';
import { hasLineBreak, mapNotFound } from '../api/refusals.js';
import { type Banner, BaseCommand } from '../cli/base-command.js';
import { flag, text, vhost } from '../cli/flags/input.js';
import { ifExists } from '../cli/flags/scripts.js';
import { hasFeature } from '../cluster/capabilities.js';
import { requireQueueGone } from '../cluster/explain-errors.js';
import { fallBackIfForbidden } from '../cluster/fallback.js';
import { DataError, NotFound, NotOverHttp } from '../errors.js';
import { type Result, value } from '../format/result.js';

export default class DeleteQueue extends BaseCommand<typeof DeleteQueue> {
  static override readonly section = 'queues';
  static override summary = 'Deletes a queue with its messages';
  static override readonly tool = 'rabbitmqctl';
  static override args = { queue_name: text('name of the queue') };
  static override flags = {
    vhost,
    'if-empty': flag('only if the queue has no ready messages', 'e'),
    'if-unused': flag('only if the queue has no consumers', 'u'),
    force: flag('also delete protected and internal queues (RabbitMQ 4.1 or later)'),
    ...ifExists('queue'),
  };
  static override examples = [
    'rabbitctl delete_queue -p shop orders',
    'rabbitctl delete_queue scratch --if-empty --if-unused',
  ];

  override validate(): void {
    if (this.args.queue_name === '') throw new DataError('Bad argument: queue name cannot be an empty string');
  }

  override banner(): Banner {
    const { args, flags } = this;
    const conditions = [
      ...(flags['if-empty'] ? ['if queue is empty '] : []),
      ...(flags['if-unused'] ? ['if queue is unused '] : []),
    ];
    return `Deleting queue '${args.queue_name}' on vhost '${flags.vhost}' ${conditions.join('and ')}...`;
  }

  async run(): Promise<Result> {
    const { settings, flags, outputFormat, note } = this.context;
    const { api } = this.cluster;
    const { queue_name: name } = this.args;
    const { vhost, force, 'if-empty': ifEmpty, 'if-unused': ifUnused } = flags;
    if (force) throw new NotOverHttp('HTTP cannot delete protected queues');
    if (hasLineBreak(name))
      throw new NotOverHttp('HTTP would drop the line break from the name and delete a different queue');
    const queue = await mapNotFound(fallBackIfForbidden(api, getQueue(api, vhost, name)), notFound);
    if (queue.type === 'quorum') {
      const reason = 'HTTP does not report the current message count of a quorum queue';
      if (!settings.apiOnly.value) throw new NotOverHttp(reason);
      note(`${reason}: the count is a few seconds old.`);
    }
    // Fetch the version first, so that a failed lookup cannot make a completed deletion look failed.
    const { rabbitmq } = await this.version();
    const messages =
      queue.type === 'stream' ? 0 : (queue.messages_ready ?? (await countReadyMessages(api, vhost, name)));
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
    const done = `Queue was successfully deleted with ${messages} ${ready}messages`;
    return value(outputFormat === 'json' ? { message: done } : done);
  }
}

const notFound = (cause: Error): DataError => new DataError('Queue not found', { exitCode: 64, cause });
