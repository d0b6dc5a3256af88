import { BaseCommand, type Needs } from '../cli/base-command.js';
import { restartFlags, rollingArguments, rollingFlags } from '../cli/flags/rolling.js';
import { httpTo, ownerSshTo } from '../cli/support/access.js';
import type { Result } from '../format/result.js';
import { checkOptions } from '../runs/options/operation-flags.js';
import { restartOptionsOf } from '../operations/rolling-restart/options.js';

const { nodes, ...otherFlags } = rollingFlags;

export default class RollingRestart extends BaseCommand<typeof RollingRestart> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Restarts every node of a cluster, one by one: plan, run, status, resume, abort, history';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [
      httpTo('every node', 'administrator'),
      ownerSshTo('every node'),
      'root and systemd for --put, --hook-stopped and --reboot',
    ],
  };
  static override guide = 'docs/rolling-restart.md';
  static override args = rollingArguments;
  static override flags = { nodes, ...restartFlags, ...otherFlags };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod rolling-restart',
    'rabbitctl -C prod rolling-restart --nodes rabbit@mq2 --yes',
    'rabbitctl -C prod rolling-restart --if-needed --yes',
    'rabbitctl -C prod rolling-restart --put 50-limits.conf',
    "rabbitctl -C prod rolling-restart --hook-stopped 'apt-get -y upgrade' --reboot",
  ];

  override validate(): void {
    checkOptions(this.args.action, this.flags, () => restartOptionsOf(this.flags));
  }

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../runs/runner/dispatch.js')).operation('restart', this.context, () =>
      restartOptionsOf(this.flags),
    );
  }
}
