import { path } from '../api/management-api.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { checksAllQueues } from '../cli/declaration/access.ts';
import { nothing, type Result, value } from '../format/result.ts';
import { pollHealthCheck } from '../status/node-check.ts';
import { hasFeature } from '../versions/capabilities.ts';

const defaultTimeout = 120;
const singleNodePrefix = 'Target node seems to be the only one in a single node cluster, the';

export default class AwaitOnlineQuorumPlusOne extends BaseCommand<typeof AwaitOnlineQuorumPlusOne> {
  static override readonly section = 'upgrade';
  static override summary = 'Waits until no quorum queue or stream would lose its majority without the node';
  static override description = checksAllQueues;
  static override readonly tool = 'rabbitmq-upgrade';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override waits = true;
  static override readonly target = 'node';
  static override allNodes = true;
  // The command applies this timeout to the whole wait.
  static override timeout = defaultTimeout;
  static override examples = ['rabbitctl -n rabbit@mq2 await_online_quorum_plus_one --timeout 300'];

  override async banner(): Promise<Banner> {
    const kinds = hasFeature((await this.version()).rabbitmq, 'quorum_wait_of_streams')
      ? 'quorum queues and streams'
      : 'quorum queues';
    return `Will wait for a quorum + 1 of nodes to be online for all ${kinds} for ${this.settings.timeout.value ?? defaultTimeout} seconds...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat, settings, signal } = this.context;
    const { answer } = await pollHealthCheck(node.api, {
      check: path`health/checks/node-is-quorum-critical`,
      seconds: settings.timeout.value ?? defaultTimeout,
      signal,
      lacks: 'quorum check',
    });
    if (answer.reason !== 'single node cluster') return nothing;
    return value(
      outputFormat === 'json'
        ? { result: 'ok', message: `${singleNodePrefix} check does not apply` }
        : `${singleNodePrefix} command does not apply`,
    );
  }
}
