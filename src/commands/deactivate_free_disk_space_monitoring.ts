import { NodeToolCommand } from '../cli/base-command.ts';
import { option } from '../cli/flags/input.ts';

export default class DeactivateFreeDiskSpaceMonitoring extends NodeToolCommand<
  typeof DeactivateFreeDiskSpaceMonitoring
> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Stops free disk space monitoring on the node';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override flags = { unit: option('accepted and ignored, as in the node tool') };
  static override examples = ['rabbitctl -n rabbit@mq1 deactivate_free_disk_space_monitoring'];
}
