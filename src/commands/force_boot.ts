import { NodeToolCommand } from '../cli/base-command.js';

export default class ForceBoot extends NodeToolCommand<typeof ForceBoot> {
  static override readonly section = 'cluster_management';
  static override summary = 'Makes a stopped node start without waiting for the others';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override examples = ['rabbitctl -n rabbit@mq1 force_boot'];
}
