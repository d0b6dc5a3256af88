import { path } from '../api/management-api.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { checksAllQueues } from '../cli/declaration/access.ts';
import { wholeHealthCheck } from '../cluster/visibility.ts';
import { NotOverHttp } from '../errors.ts';
import { nothing, type Result, value } from '../format/result.ts';
import { type CheckExemption, endangeredQueuesError, singleNodeExemption } from '../status/node-check.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class CheckIfNodeIsQuorumCritical extends BaseCommand<typeof CheckIfNodeIsQuorumCritical> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Fails when a queue would lose its quorum without the node';
  static override description = checksAllQueues;
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 check_if_node_is_quorum_critical'];

  override async banner(): Promise<Banner> {
    return `Checking if node ${this.node.name} is critical for quorum of any ${queueKinds((await this.version()).rabbitmq)} ...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat, flags } = this.context;
    const verdict = await wholeHealthCheck(node.api, path`health/checks/node-is-quorum-critical`);
    if (verdict === undefined) throw new NotOverHttp('before 3.8.10 HTTP has no quorum check');
    const { reason } = verdict.answer;
    if (verdict.ok) {
      const message = findExemption(String(reason ?? ''), node.name);
      if (outputFormat === 'json') return value(message ? { result: 'ok', message: message.json } : { result: 'ok' });
      if (flags.silent) return nothing;
      const okMessage = `Node ${node.name} reported no ${queueKinds((await this.version()).rabbitmq)} with minimum quorum`;
      return value(message?.text ?? okMessage);
    }
    const effect = hasFeature((await this.version()).rabbitmq, 'quorum_check_of_streams')
      ? `will become unavailable if node ${node.name} stops`
      : `would lose quorum if node ${node.name} is stopped`;
    const message = `Node ${node.name} reported local queues with minimum online quorum`;
    throw endangeredQueuesError(node, verdict, { effect, message, silent: flags.silent });
  }
}

const queueKinds = (version: string): string =>
  hasFeature(version, 'quorum_check_of_streams') ? 'queues/streams' : 'quorum queues';

/** Returns the node tool's explanation of why the check does not apply. */
function findExemption(reason: string, node: string): CheckExemption | undefined {
  const singleNode = singleNodeExemption(reason, node);
  if (singleNode !== undefined || !reason.includes('maintenance')) return singleNode;
  const text = `Node ${node} seems to be in maintenance mode, the check does not apply`;
  return { text, json: text };
}
