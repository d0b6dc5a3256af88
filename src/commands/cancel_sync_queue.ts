import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { NotOverHttp, UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { declareQuorumCommand } from '../queues/mirroring.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class CancelSyncQueue extends BaseCommand<typeof CancelSyncQueue> {
  static override readonly section = 'replication';
  static override summary = 'Stops synchronising the mirrors of a classic queue (up to 3.x)';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override args = { queue: text('name of the queue') };
  static override flags = { vhost };
  static override examples = ['rabbitctl cancel_sync_queue orders'];

  override banner(): Banner {
    return `Stopping synchronising queue '${this.args.queue}' in vhost '${this.flags.vhost}' ...`;
  }

  async run(): Promise<Result> {
    const { rabbitmq } = await this.version();
    if (!hasFeature(rabbitmq, 'mirrored_queues'))
      throw new UsageError('mirrored queues were removed in RabbitMQ 4.0', {
        hint: `For a replicated queue: ${declareQuorumCommand('NAME')}`,
      });
    throw new NotOverHttp('HTTP does not report whether a synchronisation was running');
  }
}
