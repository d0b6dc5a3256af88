import { NodeToolCommand } from '../cli/base-command.ts';

export default class ForceBoot extends NodeToolCommand<typeof ForceBoot> {
  static override readonly section = 'cluster_management';
  static override summary = 'Makes a stopped node start without waiting for the others';
  static override description =
    'If another node stopped later, the changes that only it has are lost for good. Use this only if those nodes will never return. `start-cluster plan` shows an order that loses nothing.';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override examples = ['rabbitctl -n rabbit@mq1 force_boot'];
}
