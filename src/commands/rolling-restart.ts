import { BaseCommand, type Needs } from '../cli/base-command.js';
import { rollingArguments, rollingFlags } from '../cli/flags/rolling.js';
import { httpTo, ownerSshTo } from '../cli/support/access.js';
import type { Result } from '../format/result.js';
import { runOptionsOf, validateOperationInput } from '../operations/options/operation-flags.js';

export default class RollingRestart extends BaseCommand<typeof RollingRestart> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Restarts every node of a cluster, one by one: plan, run, status, resume, abort, history';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [httpTo('every node', 'administrator'), ownerSshTo('every node')],
  };
  static override guide = 'docs/rolling-upgrade.md';
  static override args = rollingArguments;
  static override flags = rollingFlags;
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod rolling-restart',
    'rabbitctl -C prod rolling-restart --nodes rabbit@mq2 --yes',
  ];

  override validate(): void {
    validateOperationInput('restart', this);
  }

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../operations/operation.js')).operation('restart', this.context, () =>
      runOptionsOf('restart', this.flags),
    );
  }
}
