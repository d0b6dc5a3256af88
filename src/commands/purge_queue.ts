import { purgeQueue } from '../api/queues.ts';
import { isFound, withRefusalExitCode } from '../api/refusals.ts';
import { requireNameOrPattern } from '../changes/change-matches.ts';
import { purgeMatchingQueues } from '../changes/matching-queues.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { optional, rabbitctlOnly, text, vhost } from '../cli/flags/input.ts';
import { ifExists } from '../cli/flags/scripts.ts';
import { pattern } from '../cli/flags/topology.ts';
import { noSuchQueue, requireQueueGone } from '../cluster/explain-errors.ts';
import { fallBackIfForbidden } from '../cluster/fallback.ts';
import { nothing, type Result } from '../format/result.ts';
import { namedMessages } from '../losses/deletion-losses.ts';
import type { Loss } from '../queues/loss.ts';

export default class PurgeQueue extends BaseCommand<typeof PurgeQueue> {
  static override readonly section = 'queues';
  static override summary = 'Removes all ready messages from a queue, or from all queues that match a pattern';
  static override description =
    'The messages cannot be brought back. Clients stay connected, and unacknowledged messages stay. A quorum queue also drops its delayed messages and waiting dead letters. On a terminal, the command shows the number of messages and asks. --dry-run only shows it, and `dump-messages` saves the messages to a file.';
  static override readonly tool = 'rabbitmqctl';
  static override takesPattern = true;
  static override needs: Needs = { via: 'http', tag: 'management', queuePermission: 'read' };
  static override hasData = false;
  static override risky = true;
  static override args = { queue: optional(text('name of the queue')) };
  static override flags = {
    vhost,
    pattern: rabbitctlOnly({ ...pattern, description: 'regular expression for queue names' }),
    ...ifExists('queue'),
  };
  static override examples = [
    'rabbitctl purge_queue -p shop orders',
    "rabbitctl purge_queue --pattern '^test-' --dry-run",
  ];

  override validate(): void {
    requireNameOrPattern('queue', this.args.queue, this.flags.pattern);
  }

  override banner(): Banner {
    if (this.args.queue === undefined) return undefined;
    return `Purging queue '${this.args.queue}' in vhost '${this.flags.vhost}' ...`;
  }

  override async namedLosses(httpError?: unknown): Promise<readonly Loss[]> {
    const [{ queue }, { vhost }] = [this.args, this.flags];
    if (queue === undefined) return [];
    const losses = await namedMessages(this.context, { vhost, queue }, httpError);
    if (losses === undefined && this.flags['dry-run'] && !this.flags['if-exists'])
      throw noSuchQueue(queue, vhost, (await this.version()).rabbitmq);
    return losses ?? [];
  }

  async run(): Promise<Result> {
    const { cluster, flags } = this;
    if (flags.pattern !== undefined) return purgeMatchingQueues(this.context, flags.pattern);
    const { queue = '' } = this.args;
    const purged =
      queue !== '' &&
      withRefusalExitCode(isFound(fallBackIfForbidden(cluster.api, purgeQueue(cluster.api, flags.vhost, queue))));
    if (await purged) return nothing;
    if (flags['if-exists']) await requireQueueGone(cluster.api, flags.vhost, queue);
    throw noSuchQueue(queue, flags.vhost, (await this.version()).rabbitmq);
  }
}
