import { getOverview } from '../api/overview.js';
import { BaseCommand, type Needs } from '../cli/base-command.js';
import { fallBackIfDisconnected } from '../cluster/fallback.js';
import { nothing, type Result } from '../format/result.js';

export default class AwaitStartup extends BaseCommand<typeof AwaitStartup> {
  static override readonly section = 'node_management';
  static override summary = 'Waits until the RabbitMQ application has started on the node';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override readonly retryWaitsFor = 'check_running';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 await_startup'];

  // The management listener opens late in the boot, so an answer means that the node is up. Otherwise the node tool
  // does the waiting.
  async run(): Promise<Result> {
    await fallBackIfDisconnected(getOverview(this.node.api));
    return nothing;
  }
}
