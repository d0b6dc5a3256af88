import { NodeToolCommand } from '../cli/base-command.js';

export default class ForceStandaloneKhepriBoot extends NodeToolCommand<typeof ForceStandaloneKhepriBoot> {
  static override readonly section = 'cluster_management';
  static override summary = 'Makes a node start as the only member of its Khepri store';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override examples = ['rabbitctl -n rabbit@mq1 force_standalone_khepri_boot'];
}
