import { path } from '../api/management-api.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import type { Result } from '../format/result.ts';
import { runNodeCheck } from '../status/node-check.ts';

export default class HasReachedTargetClusterSize extends BaseCommand<typeof HasReachedTargetClusterSize> {
  static override readonly section = 'upgrade';
  static override summary = 'Fails while fewer nodes are running than the configured target size; since 4.2.4';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 has_reached_target_cluster_size'];

  override banner(): Banner {
    return `Checking if target cluster size has been reached on node ${this.node.name} ...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat, flags } = this.context;
    return runNodeCheck(node, path`health/checks/reached-target-cluster-size`, {
      successMessage: `Target cluster size has been reached on node ${node.name}`,
      failureMessage: ({ online, target }) =>
        `Target cluster size on node ${node.name} has not been reached${online === undefined ? '' : `: ${online} of ${target} nodes are online`}`,
      json: outputFormat === 'json',
      silent: flags.silent,
    });
  }
}
