import { NodeToolCommand } from '../../cli/base-command.js';
import { flag, text } from '../../cli/input.js';

export default class StreamsShrink extends NodeToolCommand<typeof StreamsShrink> {
  static override readonly section = 'cluster_management';
  static override summary = 'Takes the replicas of streams from a node; since 4.2.3';
  static override readonly tool = 'rabbitmq-streams';
  static override readonly formatter = 'table';
  static override args = { node: text('node that loses its replicas') };
  static override flags = { 'errors-only': flag('only what failed') };
  static override examples = ['rabbitctl streams shrink rabbit@mq3'];
}
