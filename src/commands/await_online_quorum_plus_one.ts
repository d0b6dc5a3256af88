import { path } from '../api/management-api.js';
import { type Banner, BaseCommand } from '../cli/base-command.js';
import { awaitCheck } from '../cluster/await-check.js';
import { has } from '../cluster/capabilities.js';
import { nothing, type Result, value } from '../format/result.js';

const seconds = 120;
const alone = 'Target node seems to be the only one in a single node cluster, the';

export default class AwaitOnlineQuorumPlusOne extends BaseCommand<typeof AwaitOnlineQuorumPlusOne> {
  static override readonly section = 'upgrade';
  static override summary = 'Waits until no quorum queue or stream would lose its majority without the node';
  static override readonly tool = 'rabbitmq-upgrade';
  static override readonly about = 'node';
  static override allNodes = true;
  // The command applies this timeout to the whole wait.
  static override timeout = seconds;
  static override examples = ['rabbitctl -n rabbit@mq2 await_online_quorum_plus_one --timeout 300'];

  override async banner(): Promise<Banner> {
    const kinds = has((await this.version()).rabbitmq, 'quorum_wait_of_streams')
      ? 'quorum queues and streams'
      : 'quorum queues';
    return `Will wait for a quorum + 1 of nodes to be online for all ${kinds} for ${this.settings.timeout.value ?? seconds} seconds...`;
  }

  async run(): Promise<Result> {
    const { node, face, settings, signal } = this.context;
    const { answer } = await awaitCheck(node.api, {
      check: path`health/checks/node-is-quorum-critical`,
      seconds: settings.timeout.value ?? seconds,
      signal,
      lacks: 'quorum check',
    });
    if (answer.reason !== 'single node cluster') return nothing;
    return value(
      face === 'json' ? { result: 'ok', message: `${alone} check does not apply` } : `${alone} command does not apply`,
    );
  }
}
