import { BaseCommand, type Needs } from '../cli/base-command.js';
import { stopArguments, stopFlags } from '../cli/flags/operations.js';
import { httpTo, ownerSshTo } from '../cli/support/access.js';
import type { Result } from '../format/result.js';
import { stopOptionsOf, validateStopInput } from '../runs/options/operation-flags.js';

export default class StopCluster extends BaseCommand<typeof StopCluster> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Stops all nodes one by one and records the order on every machine for start-cluster';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [httpTo('every node', 'administrator'), ownerSshTo('every node')],
  };
  static override risky = true;
  static override guide = 'docs/cluster-operations.md';
  static override args = stopArguments;
  static override flags = stopFlags;
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod stop-cluster plan',
    'rabbitctl -C prod stop-cluster',
    'rabbitctl -C prod start-cluster',
  ];

  override validate(): void {
    validateStopInput('stop-cluster', this);
  }

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../runs/runner/dispatch.js')).operation('stop-cluster', this.context, () =>
      stopOptionsOf('stop-cluster', this.flags),
    );
  }
}
