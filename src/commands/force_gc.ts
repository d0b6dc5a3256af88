import { NodeToolCommand } from '../cli/base-command.js';

export default class ForceGc extends NodeToolCommand<typeof ForceGc> {
  static override readonly section = 'operations';
  static override summary = 'Makes every process of the node collect its garbage';
  static override readonly tool = 'rabbitmqctl';
  static override readonly about = 'node';
  static override allNodes = true;
  static override changes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 force_gc'];
}
