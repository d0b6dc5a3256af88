import { ApiRefused } from '../api/errors.ts';
import { path } from '../api/management-api.ts';
import { expectObject } from '../api/shapes.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { hasBooted } from '../cluster/booted.ts';
import { CheckFailed, NotOverHttp } from '../errors.ts';
import { nothing, type Result, value } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

const alternativesHint =
  'Use one of the options covered in https://www.rabbitmq.com/monitoring.html#health-checks instead.';

export default class NodeHealthCheck extends BaseCommand<typeof NodeHealthCheck> {
  static override readonly section = 'deprecated';
  static override summary = 'Up to 3.12: runs a broad health check of the node; does nothing since 3.13';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override timeout = 70;
  static override examples = ['rabbitctl -n rabbit@mq1 node_health_check'];

  override async banner(): Promise<Banner> {
    return hasFeature((await this.version()).rabbitmq, 'node_health_check')
      ? [
          'This command is DEPRECATED and will be removed in a future version.',
          'It performs intrusive, opinionated health checks and requires a fully booted node.',
          alternativesHint,
          `Timeout: ${this.settings.timeout.value ?? 70} seconds ...`,
          `Checking health of node ${this.node.name} ...`,
        ]
      : ['This command is DEPRECATED and is a no-op. It will be removed in a future version. ', alternativesHint];
  }

  async run(): Promise<Result> {
    const { node, outputFormat } = this.context;
    if (!hasFeature((await this.version()).rabbitmq, 'node_health_check')) return nothing;
    if ((await hasBooted(node)) === false) throw new NotOverHttp(`${node.name} has not finished booting`);
    const answer = await node.api.request('GET', path`healthchecks/node/${node.name}`).catch(recoverFailedResponse);
    const { status, reason } = expectObject<{ readonly status?: string; readonly reason?: unknown }>(node.api, answer);
    if (status !== 'ok') {
      throw new CheckFailed(`health check failed. Message: ${String(reason)}`, {
        node: node.name,
        exitCode: 70,
        sameInJson: true,
      });
    }
    const message = 'Health check passed';
    return value(outputFormat === 'json' ? { message } : message);
  }
}

/** Recovers the response of an unhealthy node, which has status 200 or, as in 3.10.8, 503. */
function recoverFailedResponse(error: unknown): unknown {
  if (error instanceof ApiRefused && error.answer.status === 'failed') return error.answer;
  throw error;
}
