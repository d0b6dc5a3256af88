import { path } from '../api/management-api.ts';
import { listVhosts } from '../api/vhosts.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import type { Node } from '../cluster/cluster.ts';
import { unlistedVhostsGap, wholeHealthCheck } from '../cluster/visibility.ts';
import { CheckFailed } from '../errors.ts';
import { nothing, type Result, value } from '../format/result.ts';

export default class CheckVirtualHosts extends BaseCommand<typeof CheckVirtualHosts> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Fails when a virtual host is down on the node';
  static override description =
    'Since 4.3.7, RabbitMQ checks all virtual hosts only for the tags monitoring and administrator. Other users get exit code 77 instead of a pass.';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 check_virtual_hosts'];

  override banner(): Banner {
    return `Checking if all vhosts are running on node ${this.node.name} ...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat, flags } = this.context;
    const down = await downVhosts(node);
    if (down.length === 0) {
      if (outputFormat === 'json') return value({ result: 'ok' });
      return flags.silent ? nothing : value(`Node ${node.name} reported all vhosts as running`);
    }
    const message = `Some virtual hosts on node ${node.name} are down:\n${down.join('\n')}`;
    throw new CheckFailed(flags.silent ? '' : message, { node: node.name, details: { down_vhosts: down } });
  }
}

/**
 * Returns the virtual hosts that are down. Before 3.8.10 the check does not exist, so this uses the per-node state in
 * the list of virtual hosts.
 */
async function downVhosts({ api, name }: Node): Promise<readonly string[]> {
  const verdict = await wholeHealthCheck(api, path`health/checks/virtual-hosts`);
  if (verdict?.ok === true) return [];
  const reported = verdict?.answer['virtual-hosts'];
  if (Array.isArray(reported) && reported.length > 0) return reported.map(String);
  if (verdict !== undefined) {
    throw new CheckFailed(
      `${name} reports virtual hosts as down: ${String(verdict.answer.reason ?? 'no names given')}`,
    );
  }
  const gap = await unlistedVhostsGap(api);
  if (gap !== undefined) throw gap;
  const vhosts = await listVhosts(api);
  return vhosts.filter((vhost) => vhost.cluster_state?.[name] !== 'running').map((vhost) => vhost.name ?? '');
}
