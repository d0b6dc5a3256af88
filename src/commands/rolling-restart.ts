import { BaseCommand } from '../cli/base-command.js';
import { rollingArguments, rollingFlags } from '../cli/rolling-options.js';
import type { Result } from '../format/result.js';
import { checkAsked, runOptionsOf } from '../operations/asked-options.js';

export default class RollingRestart extends BaseCommand<typeof RollingRestart> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Restarts every node of a cluster, one by one: plan, run, status, resume, abort, history';
  static override args = rollingArguments;
  static override flags = rollingFlags;
  static override stopsInOrder = true;
  // Of one request: a machine that lost its power says nothing at all, and others are to be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod rolling-restart',
    'rabbitctl -C prod rolling-restart --nodes rabbit@mq2 --yes',
  ];

  override validate(): void {
    checkAsked('restart', this);
  }

  // All else of it is loaded when it runs.
  async run(): Promise<Result> {
    return (await import('../operations/operation.js')).operation('restart', this.context, () =>
      runOptionsOf('restart', this.flags),
    );
  }
}
