import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { nothing, type Result } from '../format/result.ts';
import { awaitBoot } from '../status/await-boot.ts';

export default class AwaitStartup extends BaseCommand<typeof AwaitStartup> {
  static override readonly section = 'node_management';
  static override summary = 'Waits until the RabbitMQ application has started on the node';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override readonly retryWaitsFor = 'check_running';
  static override hasData = false;
  static override waits = true;
  static override readonly target = 'node';
  static readonly awaitsTarget = true;
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 await_startup', 'rabbitctl await_startup --timeout 120'];

  async run(): Promise<Result> {
    const { node, cluster, settings, signal, note } = this.context;
    const limitMs = Math.max((settings.timeout.value ?? 300) * 1000, this.flags.retry ?? 0);
    await awaitBoot(node, {
      limitMs,
      apiOnly: settings.apiOnly.value,
      signal,
      note,
      learnName: () => cluster.target(),
    });
    return nothing;
  }
}
