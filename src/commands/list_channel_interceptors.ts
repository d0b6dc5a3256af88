import { NodeToolCommand } from '../cli/base-command.ts';

export default class ListChannelInterceptors extends NodeToolCommand<typeof ListChannelInterceptors> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists channel interceptors and their order';
  static override readonly tool = 'rabbitmqctl';
  static override paged = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 list_channel_interceptors'];
}
