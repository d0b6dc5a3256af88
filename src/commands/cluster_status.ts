import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { PartlyOverHttp } from '../errors.ts';
import { type Result, value } from '../format/result.ts';
import { gatherClusterStatus } from '../status/cluster-status.ts';
import { clusterStatusJson, clusterStatusTerm, clusterStatusText } from '../status/cluster-status-format.ts';

export default class ClusterStatus extends BaseCommand<typeof ClusterStatus> {
  static override readonly section = 'cluster_management';
  static override summary =
    'Shows cluster members, running nodes, versions, alarms, partitions, listeners and feature flags';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring' };
  static override readonly partialAnswer = 'always';
  static override repeatable = true;
  static override readonly target = 'node';
  static readonly failsOver = true;
  static override allNodes = true;
  static override timeout = 60;
  static override examples = [
    'rabbitctl -n rabbit@mq1 cluster_status',
    'rabbitctl cluster_status -o json | jq .running_nodes',
  ];

  override banner(): Banner {
    return `Cluster status of node ${this.node.name} ...`;
  }

  async run(): Promise<Result> {
    const { node, cluster, settings, outputFormat, note } = this.context;
    if (outputFormat === 'erlang' && !settings.apiOnly.value) throw new PartlyOverHttp('HTTP has no listener records');
    const status = await gatherClusterStatus(node, cluster);
    if (outputFormat === 'erlang') return value(clusterStatusTerm(status));
    const [gap] = status.gaps;
    if (gap !== undefined && !settings.apiOnly.value) throw new PartlyOverHttp(gap);
    for (const line of status.gaps) note(`The status is incomplete: ${line}.`);
    return value(outputFormat === 'json' ? clusterStatusJson(status) : clusterStatusText(status));
  }
}
