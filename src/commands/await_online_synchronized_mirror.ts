import { path } from '../api/management-api.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { nothing, type Result, value } from '../format/result.ts';
import { pollHealthCheck } from '../status/node-check.ts';
import { hasFeature } from '../versions/capabilities.ts';

const defaultTimeout = 120;
const singleNodePrefix = 'Target node seems to be the only one in a single node cluster, the';

export default class AwaitOnlineSynchronizedMirror extends BaseCommand<typeof AwaitOnlineSynchronizedMirror> {
  static override readonly section = 'upgrade';
  static override summary = 'Up to 3.x: waits until every mirrored queue has a synchronised mirror on another node';
  static override readonly tool = 'rabbitmq-upgrade';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override waits = true;
  static override readonly target = 'node';
  static override allNodes = true;
  // The command applies this timeout to the whole wait.
  static override timeout = defaultTimeout;
  static override examples = ['rabbitctl -n rabbit@mq2 await_online_synchronized_mirror --timeout 300'];

  override banner(): Banner {
    return `Will wait for a synchronised mirror be online for all classic mirrored queues for ${this.settings.timeout.value ?? defaultTimeout} seconds...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat, settings, signal } = this.context;
    // The command was removed along with mirrored queues; the node tool reports that.
    if (!hasFeature((await this.version()).rabbitmq, 'mirrored_queues')) return this.nodeTool();
    const { answer } = await pollHealthCheck(node.api, {
      check: path`health/checks/node-is-mirror-sync-critical`,
      seconds: settings.timeout.value ?? defaultTimeout,
      signal,
      lacks: 'mirror check',
    });
    if (answer.reason !== 'single node cluster') return nothing;
    return value(
      outputFormat === 'json'
        ? { result: 'ok', message: `${singleNodePrefix} check does not apply` }
        : `${singleNodePrefix} command does not apply`,
    );
  }
}
