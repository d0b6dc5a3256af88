import { purgeQueue } from '../api/queues.js';
import { isFound, withRefusalExitCode } from '../api/refusals.js';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.js';
import { text, vhost } from '../cli/flags/input.js';
import { ifExists } from '../cli/flags/scripts.js';
import { noSuchQueue, requireQueueGone } from '../cluster/explain-errors.js';
import { fallBackIfForbidden } from '../cluster/fallback.js';
import { nothing, type Result } from '../format/result.js';

export default class PurgeQueue extends BaseCommand<typeof PurgeQueue> {
  static override readonly section = 'queues';
  static override summary = 'Removes all ready messages from a queue';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override risky = true;
  static override args = { queue: text('name of the queue') };
  static override flags = { vhost, ...ifExists('queue') };
  static override examples = ['rabbitctl purge_queue -p shop orders'];

  override banner(): Banner {
    return `Purging queue '${this.args.queue}' in vhost '${this.flags.vhost}' ...`;
  }

  async run(): Promise<Result> {
    const { cluster, args, flags } = this;
    const purged =
      args.queue !== '' &&
      withRefusalExitCode(isFound(fallBackIfForbidden(cluster.api, purgeQueue(cluster.api, flags.vhost, args.queue))));
    if (await purged) return nothing;
    if (flags['if-exists']) await requireQueueGone(cluster.api, flags.vhost, args.queue);
    throw noSuchQueue(args.queue, flags.vhost, (await this.version()).rabbitmq);
  }
}
