import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo, rootSshTo } from '../cli/declaration/access.ts';
import { overrideFlags } from '../cli/flags/operations.ts';
import { rollingArguments, rollingFlags } from '../cli/flags/rolling.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import { UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { chooseTarget } from '../operations/rolling-upgrade/choose-target.ts';
import { upgradeKindOf } from '../operations/rolling-upgrade/options.ts';
import { allAtOnceSpec } from '../operations/upgrade-all-at-once/spec.ts';
import { upgradeViaSpec } from '../operations/upgrade-via/spec.ts';
import { currentUpgradeKind, upgradeSpecs } from '../operations/upgrade-via/upgrade-specs.ts';
import { upgradeOptions } from '../run-options/upgrade.ts';
import { checkOptions } from '../runs/options/operation-flags.ts';
import { operation } from '../runs/runner/dispatch.ts';

export default class RollingUpgrade extends BaseCommand<typeof RollingUpgrade> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Upgrades a cluster node by node: plan, run, status, resume, abort, history';
  static override description =
    'The clients of one node at a time are disconnected, and must connect to another node. Classic queues without a mirror are unavailable while their node is down. The run blocks if transient messages wait in them. --migrate-queues and --all-at-once add a downtime for all clients. A node that has booted the new version cannot be rolled back. `plan` runs every check and changes nothing.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [
      httpTo('every node', 'administrator'),
      rootSshTo('every node'),
      'apt or dnf on the nodes, with repositories that have the version; Docker Compose; or custom commands (--install-command)',
    ],
  };
  static override guide = 'docs/upgrade.md';
  static override args = rollingArguments;
  static override flags = {
    ...optionFlags(upgradeOptions),
    ...rollingFlags,
    ...overrideFlags(allAtOnceSpec),
    ...overrideFlags(upgradeViaSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# Check the cluster, and show the steps',
    'rabbitctl -C prod rolling-upgrade plan --to 4.0.9',
    '# Also boot the new version in isolation on each machine',
    'rabbitctl -C prod rolling-upgrade plan --to 4.0.9 --trial',
    '# Upgrade, watch each node for a minute, and ask after the first',
    'rabbitctl -C prod rolling-upgrade --to 4.0.9 --canary 1 --soak 60',
    '# Empty the queues, and upgrade all nodes in one downtime',
    'rabbitctl -C prod rolling-upgrade --to 4.0.9 --all-at-once --drain-queues',
    '# Plan every hop from 3.x with mirrored queues to 4.3',
    'rabbitctl -C prod rolling-upgrade plan --to 4.3.6 --via auto --migrate-queues --khepri',
    '# Upgrade only Erlang',
    'rabbitctl -C prod rolling-upgrade --erlang 27.3.4',
    '# Continue after a pause',
    'rabbitctl -C prod rolling-upgrade resume',
  ];

  override validate(): void {
    // The target may be chosen later, so check the other options without it.
    const flags = this.#listsVersions() ? { ...this.flags, to: '' } : this.flags;
    const spec = upgradeSpecs[upgradeKindOf(flags)];
    const { action } = this.args;
    const ofPlan = (['details', 'measure'] as const).find((name) => flags[name]);
    if (ofPlan !== undefined && action !== 'plan') throw new UsageError(`--${ofPlan} belongs to rolling-upgrade plan`);
    // Only the cluster knows the kind of an open run.
    const specs = action === 'resume' || action === 'abort' ? Object.values(upgradeSpecs) : [spec];
    checkOptions({ states: specs.flatMap(({ states }) => states) }, action, flags, () => spec.options(flags, []));
  }

  #listsVersions(): boolean {
    const { action = 'run' } = this.args;
    return (
      (this.flags.to ?? this.flags.erlang) === undefined &&
      this.flags.packages !== 'command' &&
      (action === 'run' || action === 'plan')
    );
  }

  async run(): Promise<Result> {
    const to = this.#listsVersions() ? await chooseTarget(this.context) : this.flags.to;
    const spec = upgradeSpecs[upgradeKindOf(this.flags)];
    return operation(spec, this.context, () => spec.options({ ...this.flags, to }, []), {
      findSpec: async (console) => upgradeSpecs[await currentUpgradeKind(console)],
    });
  }
}
