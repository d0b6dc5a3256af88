import { getOverview } from '../api/overview.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { fallBackIfDisconnected } from '../cluster/fallback.ts';
import { type Result, value } from '../format/result.ts';

export default class Ping extends BaseCommand<typeof Ping> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Checks that the node is running and reachable';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override readonly retryWaitsFor = 'ping';
  static override hasData = false;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override timeout = 60;
  static override examples = ['rabbitctl -n rabbit@mq1 ping'];

  override banner(): Banner {
    return `Will ping ${this.node.name}. This only checks if the OS process is running and registered with epmd. Timeout: ${(this.settings.timeout.value ?? 60) * 1000} ms.`;
  }

  // An HTTP response proves more than a ping. Without one, the node tool decides.
  async run(): Promise<Result> {
    await fallBackIfDisconnected(getOverview(this.node.api));
    return value('Ping succeeded');
  }
}
