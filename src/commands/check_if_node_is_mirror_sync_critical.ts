import { healthCheckIfSupported } from '../api/health.ts';
import { path } from '../api/management-api.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { NotOverHttp } from '../errors.ts';
import { nothing, type Result, value } from '../format/result.ts';
import { endangeredQueuesError, singleNodeExemption } from '../status/node-check.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class CheckIfNodeIsMirrorSyncCritical extends BaseCommand<typeof CheckIfNodeIsMirrorSyncCritical> {
  static override readonly section = 'deprecated';
  static override summary =
    'Up to 3.x: fails when a mirrored queue would lose its only synchronised mirror without the node';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 check_if_node_is_mirror_sync_critical'];

  override async banner(): Promise<Banner> {
    return hasFeature((await this.version()).rabbitmq, 'mirrored_queues')
      ? `Checking if node ${this.node.name} is critical for data safety of any classic mirrored queues ...`
      : 'This command is DEPRECATED and is a no-op. It will be removed in a future version.';
  }

  async run(): Promise<Result> {
    const { node, outputFormat, flags } = this.context;
    if (!hasFeature((await this.version()).rabbitmq, 'mirrored_queues'))
      return value(outputFormat === 'json' ? { result: 'ok' } : 'ok');
    const verdict = await healthCheckIfSupported(node.api, path`health/checks/node-is-mirror-sync-critical`);
    if (verdict === undefined) throw new NotOverHttp('before 3.8.10 HTTP has no mirror check');
    const { reason } = verdict.answer;
    if (verdict.ok) {
      const exempt = singleNodeExemption(String(reason ?? ''), node.name);
      if (outputFormat === 'json') return value(exempt ? { result: 'ok', message: exempt.json } : { result: 'ok' });
      if (flags.silent) return nothing;
      const okMessage = `Node ${node.name} reported no classic mirrored queues without a synchronised mirror`;
      return value(exempt?.text ?? okMessage);
    }
    throw endangeredQueuesError(node, verdict, {
      effect: `would lose its only synchronised replica (master) if node ${node.name} is stopped`,
      message: `Node ${node.name} reported local classic mirrored queues without online synchronised mirrors`,
      silent: flags.silent,
    });
  }
}
