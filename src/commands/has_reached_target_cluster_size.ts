import { path } from '../api/management-api.js';
import { type Banner, BaseCommand } from '../cli/base-command.js';
import { nodeCheck } from '../cluster/status/node-check.js';
import type { Result } from '../format/result.js';

export default class HasReachedTargetClusterSize extends BaseCommand<typeof HasReachedTargetClusterSize> {
  static override readonly section = 'upgrade';
  static override summary = 'Fails while fewer nodes are running than the configured target size; since 4.2.4';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override repeatable = true;
  static override readonly about = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 has_reached_target_cluster_size'];

  override banner(): Banner {
    return `Checking if target cluster size has been reached on node ${this.node.name} ...`;
  }

  async run(): Promise<Result> {
    const { node, face, flags } = this.context;
    return nodeCheck(node, path`health/checks/reached-target-cluster-size`, {
      well: `Target cluster size has been reached on node ${node.name}`,
      json: face === 'json',
      silent: flags.silent,
    });
  }
}
