import { NodeToolCommand } from '../../cli/base-command.ts';
import { text, vhost } from '../../cli/flags/input.ts';

export default class StreamsTransferLeadership extends NodeToolCommand<typeof StreamsTransferLeadership> {
  static override readonly section = 'replication';
  static override summary = 'Moves the leader of a stream to another node; since 4.2.9, in 4.3 since 4.3.3';
  static override readonly tool = 'rabbitmq-streams';
  static override hasData = false;
  static override args = { stream: text('stream'), node: text('node for the new leader') };
  static override flags = { vhost };
  static override examples = ['rabbitctl streams transfer_leadership events rabbit@mq3'];
}
