import { NodeToolCommand } from '../cli/base-command.ts';

export default class ForceStandaloneKhepriBoot extends NodeToolCommand<typeof ForceStandaloneKhepriBoot> {
  static override readonly section = 'cluster_management';
  static override summary = 'Makes a node start as the only member of its Khepri store';
  static override description =
    'The node then no longer follows its cluster, and changes that it had not received are lost. This cannot be undone, so use it only if the other members will never return. `repair-node plan NODE` shows the diagnosis and a safer repair, if there is one.';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override examples = ['rabbitctl -n rabbit@mq1 force_standalone_khepri_boot'];
}
