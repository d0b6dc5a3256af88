import { BaseCommand, type Needs } from '../cli/base-command.js';
import { rollingArguments, rollingFlags, upgradeFlags } from '../cli/flags/rolling.js';
import { httpTo, rootSshTo } from '../cli/support/access.js';
import type { Result } from '../format/result.js';
import { runOptionsOf, validateOperationInput } from '../runs/options/operation-flags.js';

const { to, erlang, via, 'migrate-queues': migrateQueues, ...otherUpgradeFlags } = upgradeFlags;

export default class RollingUpgrade extends BaseCommand<typeof RollingUpgrade> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Upgrades a cluster node by node: plan, run, status, resume, abort, history';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [
      httpTo('every node', 'administrator'),
      rootSshTo('every node'),
      'apt or dnf on the nodes, with repositories that have the version; or custom commands (--install-command)',
    ],
  };
  static override guide = 'docs/rolling-upgrade.md';
  static override args = rollingArguments;
  static override flags = { to, erlang, via, 'migrate-queues': migrateQueues, ...rollingFlags, ...otherUpgradeFlags };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod rolling-upgrade plan --to 4.0.9',
    'rabbitctl -C prod rolling-upgrade plan --to 4.0.9 --trial',
    'rabbitctl -C prod rolling-upgrade --to 4.0.9 --canary 1 --soak 60',
    'rabbitctl -C prod rolling-upgrade --to 4.0.9 --all-at-once --drain-queues',
    'rabbitctl -C prod rolling-upgrade plan --to 4.3.6 --via auto --migrate-queues --khepri',
    'rabbitctl -C prod rolling-upgrade --erlang 27.3.4',
    'rabbitctl -C prod rolling-upgrade resume',
  ];

  override validate(): void {
    // The target may be chosen later, so check the other options without it.
    const flags = this.#listsVersions() ? { ...this.flags, to: '' } : this.flags;
    validateOperationInput('upgrade', { args: this.args, flags });
  }

  #listsVersions(): boolean {
    const { action = 'run' } = this.args;
    return (
      (this.flags.to ?? this.flags.erlang) === undefined &&
      this.flags.packages !== 'command' &&
      (action === 'run' || action === 'plan')
    );
  }

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    const to = this.#listsVersions()
      ? await (await import('../operations/rolling-upgrade/choose-target.js')).chooseTarget(this.context)
      : this.flags.to;
    return (await import('../runs/runner/dispatch.js')).operation('upgrade', this.context, () =>
      runOptionsOf('upgrade', { ...this.flags, to }),
    );
  }
}
