import { NodeToolCommand } from '../../cli/base-command.ts';
import { text, vhost } from '../../cli/flags/input.ts';
import { allowLeaderLosses } from '../../cli/flags/scripts.ts';

export default class QueuesTransferLeadership extends NodeToolCommand<typeof QueuesTransferLeadership> {
  static override readonly section = 'replication';
  static override summary = 'Moves the leader of a queue to another node; since 4.2.9, in 4.3 since 4.3.3';
  static override readonly tool = 'rabbitmq-queues';
  static override hasData = false;
  static override args = { queue: text('queue'), node: text('node for the new leader') };
  static override flags = { vhost, ...allowLeaderLosses };
  static override examples = ['rabbitctl queues transfer_leadership orders rabbit@mq3'];

  override async sideEffects() {
    const { args, flags, cluster, settings } = this.context;
    // `run` refuses this option.
    if (settings.apiOnly.value) return [];
    const { deadLetterLosses } = await import('../../losses/dead-letter-losses.ts');
    return deadLetterLosses(
      this.context,
      cluster,
      ({ vhost, name, node }) => vhost === flags.vhost && name === args.queue && node !== args.node,
    );
  }
}
