import { isErlangOnly, type RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import { rabbitVersion } from '../../machines/packages/package-manager.ts';
import { anyPackageSystem } from '../../machines/packages/package-systems.ts';
import type { upgradeOptions } from '../../run-options/upgrade.ts';
import { checkErlang, type FlagsFor, runOptionsOf } from '../../runs/options/operation-flags.ts';
import { commandToType } from '../../text/advice.ts';
import { compareVersions } from '../../versions/capabilities.ts';
import { checkFileName } from '../rolling-restart/options.ts';

export type UpgradeFlags = FlagsFor<typeof upgradeOptions>;

/** The kind of upgrade that a command line asks for. `--migrate-queues` alone makes a way with one hop. */
export function upgradeKindOf(flags: UpgradeFlags): UpgradeKind {
  if (flags.via !== undefined || flags['migrate-queues']) return 'upgrade-via';
  return flags['all-at-once'] ? 'upgrade-all-at-once' : 'upgrade';
}

export type UpgradeKind = 'upgrade' | 'upgrade-all-at-once' | 'upgrade-via';

/** Builds the options of any kind of upgrade. Throws UsageError for invalid combinations. */
export function upgradeOptionsOf(flags: UpgradeFlags): RunOptions {
  if (flags.to === undefined && flags.erlang === undefined) {
    throw new UsageError('missing target version', {
      hint: `Specify it with --to: ${commandToType('rolling-upgrade', [], { to: '4.0.9' })}`,
    });
  }
  checkAllAtOnce(flags);
  checkErlang(flags);
  if (flags['keep-classic'] !== undefined && !flags['migrate-queues'])
    throw new UsageError('--keep-classic needs --migrate-queues: without it, an upgrade converts no queue');
  const isWay = upgradeKindOf(flags) === 'upgrade-via';
  if (isWay) checkVia(flags);
  if (flags.measure && !flags['migrate-queues'])
    throw new UsageError('--measure needs --migrate-queues: it measures how fast a conversion moves messages');
  if (flags.details && !isWay)
    throw new UsageError('--details needs --via or --migrate-queues', {
      hint: 'For all facts of a single hop, add -o json.',
    });
  checkCommands(flags);
  const options = runOptionsOf(upgradeKindOf(flags), flags);
  checkPut(flags);
  checkConversion(flags);
  // Enabling a flag cannot be undone, so --yes does not do it in a run that only upgrades Erlang.
  return flags['feature-flags'] === 'ask' && isErlangOnly(options) ? { ...options, featureFlags: 'leave' } : options;
}

function checkConversion(flags: UpgradeFlags): void {
  const names = ['default-queue-type', 'delivery-limit', 'dead-letter-strategy'] as const;
  // Without a conversion, `default` is the choice for the quorum queues that exist.
  const isUpgradeChoice = (name: string) => name === 'delivery-limit' && flags[name] === 'default';
  const needing = names.find((name) => flags[name]?.length && !isUpgradeChoice(name));
  if (needing !== undefined && !flags['migrate-queues']) throw new UsageError(`--${needing} needs --migrate-queues`);
}

function checkPut(flags: UpgradeFlags): void {
  if (flags.put === undefined) return;
  checkFileName(flags.put);
  const conflict = flags['all-at-once'] ? '--all-at-once' : flags.packages === 'command' && '--packages command';
  if (!conflict) return;
  throw new UsageError(`--put cannot be used with ${conflict}`, {
    hint: 'Copy the file to the nodes before the upgrade. The plan reads it there.',
  });
}

function checkCommands(flags: UpgradeFlags): void {
  const { 'install-command': install, 'stop-command': stop, 'start-command': start } = flags;
  const { 'version-command': version, 'stage-command': stage } = flags;
  if (flags.packages !== 'command') {
    if (install ?? stop ?? start ?? version ?? stage) throw new UsageError('custom commands need --packages command');
    return;
  }
  if (stop && start && version && install) return;
  throw new UsageError(
    '--packages command needs --install-command, --stop-command, --start-command and --version-command',
  );
}

function checkVia(flags: UpgradeFlags): void {
  const { via = [] } = flags;
  const option = flags.via === undefined ? '--migrate-queues' : '--via';
  if (!flags.to) throw new UsageError(`${option} needs --to, the version at the end of the upgrade path`);
  const conflicts = [
    flags.nodes !== undefined && '--nodes: all nodes must finish a hop before the next step',
    flags['all-at-once'] && '--all-at-once: run one such upgrade for each hop',
    flags['feature-flags'] === 'leave' && '--feature-flags leave: each hop needs the flags of the version before it',
  ];
  const conflict = conflicts.find(Boolean);
  if (conflict) throw new UsageError(`${option} cannot be used with ${conflict}`);
  const versions = [...(via === 'auto' ? [] : via), flags.to].map(rabbitVersion);
  if (versions.slice(1).some((version, index) => compareVersions(versions[index] ?? '', version) >= 0))
    throw new UsageError('--via takes versions in rising order, all below that of --to');
  if (via === 'auto' && flags.packages === 'command') {
    throw new UsageError(`--via auto needs ${anyPackageSystem} to list the versions`, {
      hint: 'With --packages command, name them: --via 3.13.7,4.2.5',
    });
  }
}

function checkAllAtOnce(flags: UpgradeFlags): void {
  if (flags['drain-queues'] && !flags['all-at-once']) throw new UsageError('--drain-queues needs --all-at-once');
  const perNode = (['nodes', 'canary', 'soak'] as const).find((name) => flags[name] !== undefined);
  if (flags['all-at-once'] && perNode !== undefined) {
    throw new UsageError(`--${perNode} cannot be used with --all-at-once, which upgrades all nodes together`);
  }
}
