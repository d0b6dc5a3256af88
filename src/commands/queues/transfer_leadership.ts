import { NodeToolCommand } from '../../cli/base-command.js';
import { text, vhost } from '../../cli/input.js';

export default class QueuesTransferLeadership extends NodeToolCommand<typeof QueuesTransferLeadership> {
  static override readonly section = 'replication';
  static override summary = 'Makes another node lead a queue; since 4.2.9, in 4.3 since 4.3.3';
  static override readonly tool = 'rabbitmq-queues';
  static override args = { queue: text('queue'), node: text('node that is to lead') };
  static override flags = { vhost };
  static override examples = ['rabbitctl queues transfer_leadership orders rabbit@mq3'];
}
