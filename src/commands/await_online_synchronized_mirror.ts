import { path } from '../api/management-api.js';
import { type Banner, BaseCommand } from '../cli/base-command.js';
import { awaitCheck } from '../cluster/await-check.js';
import { has } from '../cluster/capabilities.js';
import { nothing, type Result, value } from '../format/result.js';

const seconds = 120;
const alone = 'Target node seems to be the only one in a single node cluster, the';

export default class AwaitOnlineSynchronizedMirror extends BaseCommand<typeof AwaitOnlineSynchronizedMirror> {
  static override readonly section = 'upgrade';
  static override summary = 'Up to 3.x: waits until every mirrored queue has a synchronised mirror on another node';
  static override readonly tool = 'rabbitmq-upgrade';
  static override readonly about = 'node';
  static override allNodes = true;
  // The command applies this timeout to the whole wait.
  static override timeout = seconds;
  static override examples = ['rabbitctl -n rabbit@mq2 await_online_synchronized_mirror --timeout 300'];

  override banner(): Banner {
    return `Will wait for a synchronised mirror be online for all classic mirrored queues for ${this.settings.timeout.value ?? seconds} seconds...`;
  }

  async run(): Promise<Result> {
    const { node, face, settings, signal } = this.context;
    // The command was removed along with mirrored queues; the node tool reports that.
    if (!has((await this.version()).rabbitmq, 'mirrored_queues')) return this.ownTool();
    const { answer } = await awaitCheck(node.api, {
      check: path`health/checks/node-is-mirror-sync-critical`,
      seconds: settings.timeout.value ?? seconds,
      signal,
      lacks: 'mirror check',
    });
    if (answer.reason !== 'single node cluster') return nothing;
    return value(
      face === 'json' ? { result: 'ok', message: `${alone} check does not apply` } : `${alone} command does not apply`,
    );
  }
}
