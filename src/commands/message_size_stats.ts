import { NodeToolCommand } from '../cli/base-command.ts';

export default class MessageSizeStats extends NodeToolCommand<typeof MessageSizeStats> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Shows the size distribution of published messages';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 message_size_stats'];
}
