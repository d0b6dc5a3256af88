import { getQueue, synchroniseQueue } from '../api/queues.ts';
import { mapNotFound } from '../api/refusals.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { noSuchQueue } from '../cluster/explain-errors.ts';
import { DataError, UsageError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { declareQuorumCommand } from '../queues/mirroring.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class SyncQueue extends BaseCommand<typeof SyncQueue> {
  static override readonly section = 'replication';
  static override summary = 'Starts to synchronise the mirrors of a classic queue (up to 3.x)';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override args = { queue: text('name of the queue') };
  static override flags = { vhost };
  static override examples = ['rabbitctl sync_queue orders'];

  override banner(): Banner {
    return `Synchronising queue '${this.args.queue}' in vhost '${this.flags.vhost}' ...`;
  }

  async run(): Promise<Result> {
    const { api } = this.cluster;
    const { queue: name } = this.args;
    const { vhost } = this.flags;
    const { rabbitmq } = await this.version();
    if (!hasFeature(rabbitmq, 'mirrored_queues'))
      throw new UsageError('mirrored queues were removed in RabbitMQ 4.0', {
        hint: `For a replicated queue: ${declareQuorumCommand('NAME')}`,
      });
    const missing = () => noSuchQueue(name, vhost, rabbitmq);
    if (name === '') throw missing();
    const queue = await mapNotFound(getQueue(api, vhost, name), missing);
    // HTTP accepts the request even for a queue that is not mirrored.
    if (!Array.isArray(queue.slave_nodes)) throw new DataError(`queue '${name}' is not mirrored`, { exitCode: 69 });
    await synchroniseQueue(api, vhost, name);
    return nothing;
  }
}
