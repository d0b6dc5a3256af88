import { NodeToolCommand } from '../../cli/base-command.ts';
import { flag, option, text } from '../../cli/flags/input.ts';

export default class StreamsGrow extends NodeToolCommand<typeof StreamsGrow> {
  static override readonly section = 'cluster_management';
  static override summary =
    'Adds a replica on a node to all streams, or to those with an even replica count; since 4.2.3';
  static override readonly tool = 'rabbitmq-streams';
  static override readonly formatter = 'table';
  static override args = { node: text('node to add the replicas on'), strategy: text('all or even') };
  static override flags = {
    'vhost-pattern': option('only in virtual hosts that match'),
    'queue-pattern': option('only streams that match'),
    'errors-only': flag('list only failures'),
  };
  static override examples = ['rabbitctl streams grow rabbit@mq3 all'];
}
