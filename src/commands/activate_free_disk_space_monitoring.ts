import { NodeToolCommand } from '../cli/base-command.ts';
import { option } from '../cli/flags/input.ts';

export default class ActivateFreeDiskSpaceMonitoring extends NodeToolCommand<typeof ActivateFreeDiskSpaceMonitoring> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Resumes free disk space monitoring on the node';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override flags = { unit: option('accepted and ignored, as in the node tool') };
  static override examples = ['rabbitctl -n rabbit@mq1 activate_free_disk_space_monitoring'];
}
