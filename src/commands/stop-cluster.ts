import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo, ownerSshTo } from '../cli/declaration/access.ts';
import { overrideFlags, runFlags, timeoutFlag } from '../cli/flags/operations.ts';
import { rollingArguments } from '../cli/flags/rolling.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import type { Result } from '../format/result.ts';
import { stopClusterSpec } from '../operations/stop-cluster/spec.ts';
import { stopClusterOptions } from '../run-options/nodes.ts';
import { checkOptions } from '../runs/options/operation-flags.ts';
import { operation } from '../runs/runner/dispatch.ts';

export default class StopCluster extends BaseCommand<typeof StopCluster> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Stops all nodes one by one and records the order on every machine for start-cluster';
  static override description =
    'All clients are disconnected until `start-cluster` starts the nodes again. Quorum queues, streams and the persistent messages of durable classic queues survive. Non-durable queues end, and the run blocks if other messages are waiting. `plan` shows the order and stops nothing.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [httpTo('every node', 'administrator'), ownerSshTo('every node')],
  };
  static override risky = true;
  static override guide = 'docs/restarts.md';
  static override args = rollingArguments;
  static override flags = {
    ...optionFlags(stopClusterOptions),
    ...runFlags,
    ...timeoutFlag(stopClusterSpec),
    ...overrideFlags(stopClusterSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# See the order in which the nodes would stop',
    'rabbitctl -C prod stop-cluster plan',
    '# Stop them',
    'rabbitctl -C prod stop-cluster',
    '# Start them again',
    'rabbitctl -C prod start-cluster',
  ];

  override validate(): void {
    checkOptions(stopClusterSpec, this.args.action, this.flags, () => stopClusterSpec.options(this.flags, []));
  }

  async run(): Promise<Result> {
    return operation(stopClusterSpec, this.context, () => stopClusterSpec.options(this.flags, []));
  }
}
