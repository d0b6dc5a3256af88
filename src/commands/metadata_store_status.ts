import { NodeToolCommand } from '../cli/base-command.ts';

export default class MetadataStoreStatus extends NodeToolCommand<typeof MetadataStoreStatus> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Shows the members of the Khepri metadata store';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 metadata_store_status'];
}
