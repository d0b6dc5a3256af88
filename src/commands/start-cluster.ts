import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo, ownerSshTo } from '../cli/declaration/access.ts';
import { overrideFlags, runFlags, timeoutFlag } from '../cli/flags/operations.ts';
import { rollingArguments } from '../cli/flags/rolling.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import type { Result } from '../format/result.ts';
import { startClusterSpec } from '../operations/start-cluster/spec.ts';
import { startClusterOptions } from '../run-options/nodes.ts';
import { checkOptions } from '../runs/options/operation-flags.ts';
import { operation } from '../runs/runner/dispatch.ts';

export default class StartCluster extends BaseCommand<typeof StartCluster> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Starts a stopped cluster using only SSH: in reverse stop order, or all nodes in parallel';
  static override description =
    'Starts the brokers in an order in which no node loses data. Clients can connect as soon as a node has booted. `stop-cluster` stops them again. `plan` shows the order and starts nothing.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [ownerSshTo('every node'), `once the nodes are up, ${httpTo('every node', 'administrator')}`],
  };
  static override guide = 'docs/restarts.md';
  static override args = rollingArguments;
  static override flags = {
    ...optionFlags(startClusterOptions),
    ...runFlags,
    ...timeoutFlag(startClusterSpec),
    ...overrideFlags(startClusterSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# See the order in which the nodes would start',
    'rabbitctl -C prod start-cluster plan',
    '# Start them, without a question',
    'rabbitctl -C prod start-cluster --yes',
  ];

  override validate(): void {
    checkOptions(startClusterSpec, this.args.action, this.flags, () => startClusterSpec.options(this.flags, []));
  }

  async run(): Promise<Result> {
    return operation(startClusterSpec, this.context, () => startClusterSpec.options(this.flags, []));
  }
}
