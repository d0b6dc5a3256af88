import { NodeToolCommand } from '../cli/base-command.js';

export default class ForceReset extends NodeToolCommand<typeof ForceReset> {
  static override readonly section = 'cluster_management';
  static override summary = 'Returns a stopped node to its virgin state, without telling its cluster';
  static override readonly tool = 'rabbitmqctl';
  static override readonly about = 'node';
  static override examples = ['rabbitctl -n rabbit@mq2 force_reset'];
}
