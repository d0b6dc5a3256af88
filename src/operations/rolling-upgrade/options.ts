import { resolve } from 'node:path';
import { type ConversionChoices, type RunOptions, splitQueueTypes } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import type { CommandTemplates } from '../../machines/packages/command.ts';
import { rabbitVersion } from '../../machines/packages/package-manager.ts';
import { anyPackageSystem, packageSystemNames } from '../../machines/packages/package-systems.ts';
import { checkErlang, definedFields, type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.ts';
import { commandToType } from '../../text/advice.ts';
import { compareVersions } from '../../versions/capabilities.ts';
import { checkFileName } from '../rolling-restart/options.ts';

/** The values of `--packages`. */
export const packageChoices = ['auto', ...packageSystemNames, 'command'] as const;

export interface UpgradeFlags extends OperationFlags {
  readonly to?: string | undefined;
  readonly erlang?: string | undefined;
  readonly via?: RunOptions['via'];
  readonly 'migrate-queues'?: boolean;
  readonly 'default-queue-type'?: readonly string[];
  readonly 'dead-letter-strategy'?: string | undefined;
  readonly 'delivery-limit'?: string | undefined;
  readonly 'keep-classic'?: string | undefined;
  readonly 'all-at-once'?: boolean;
  readonly 'drain-queues'?: boolean;
  readonly packages?: RunOptions['packages'];
  readonly 'install-command'?: readonly string[] | undefined;
  readonly 'stage-command'?: readonly string[] | undefined;
  readonly hold?: boolean;
  readonly 'parallel-stage'?: number | undefined;
  readonly 'feature-flags'?: RunOptions['featureFlags'];
  readonly khepri?: boolean;
  readonly details?: boolean;
  readonly measure?: boolean;
  readonly put?: string | undefined;
}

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
  const via = viaOf(flags);
  if (flags.measure && !flags['migrate-queues'])
    throw new UsageError('--measure needs --migrate-queues: it measures how fast a conversion moves messages');
  if (flags.details && via === undefined)
    throw new UsageError('--details needs --via or --migrate-queues', {
      hint: 'For all facts of a single hop, add -o json.',
    });
  const commands = upgradeCommandsOf(flags);
  return {
    ...runOptionsOf(upgradeKindOf(flags), flags),
    ...definedFields({
      target: flags.to,
      erlang: flags.erlang,
      commands,
      put: putOf(flags),
      keepClassic: flags['keep-classic'],
      conversion: conversionOf(flags),
    }),
    ...definedFields({ packages: flags.packages, parallelStage: flags['parallel-stage'] }),
    ...(via !== undefined && { via, migrateQueues: flags['migrate-queues'] === true }),
    ...(flags['drain-queues'] === true && { drainQueues: true }),
    ...(flags['skip-trial'] === false && { trial: true }),
    ...(flags.details && { details: true }),
    ...(flags.measure && { measure: true }),
    hold: flags.hold ?? false,
    featureFlags: featureFlagsOf(flags),
    khepri: flags.khepri ?? false,
  };
}

function conversionOf(flags: UpgradeFlags): ConversionChoices | undefined {
  const names = ['default-queue-type', 'delivery-limit', 'dead-letter-strategy'] as const;
  if (!names.some((name) => flags[name]?.length)) return undefined;
  // Without a conversion, `default` is the choice for the quorum queues that exist.
  const isUpgradeChoice = (name: string) => name === 'delivery-limit' && flags[name] === 'default';
  const needing = names.find((name) => flags[name]?.length && !isUpgradeChoice(name));
  if (needing !== undefined && !flags['migrate-queues']) throw new UsageError(`--${needing} needs --migrate-queues`);
  return {
    ...splitQueueTypes(flags['default-queue-type']),
    deliveryLimit: flags['delivery-limit'],
    ...definedFields({ deadLetterStrategy: flags['dead-letter-strategy'] }),
  };
}

function putOf(flags: UpgradeFlags): string | undefined {
  if (flags.put === undefined) return undefined;
  checkFileName(flags.put);
  const conflict = flags['all-at-once'] ? '--all-at-once' : flags.packages === 'command' && '--packages command';
  if (!conflict) return resolve(flags.put);
  throw new UsageError(`--put cannot be used with ${conflict}`, {
    hint: 'Copy the file to the nodes before the upgrade. The plan reads it there.',
  });
}

function upgradeCommandsOf(flags: UpgradeFlags): CommandTemplates | undefined {
  const { 'install-command': install, 'stop-command': stop, 'start-command': start } = flags;
  const { 'version-command': version, 'stage-command': stage, 'commands-on': where = 'node' } = flags;
  if (flags.packages !== 'command') {
    if (install ?? stop ?? start ?? version ?? stage) throw new UsageError('custom commands need --packages command');
    return undefined;
  }
  if (stop && start && version && install) return { stop, start, version, install, ...definedFields({ stage }), where };
  throw new UsageError(
    '--packages command needs --install-command, --stop-command, --start-command and --version-command',
  );
}

/** Enabling a flag cannot be undone, so --yes does not do it in a run that only upgrades Erlang. */
function featureFlagsOf({ to, erlang, 'feature-flags': choice }: UpgradeFlags): RunOptions['featureFlags'] {
  return choice === 'ask' && to === undefined && erlang !== undefined ? 'leave' : (choice ?? 'ask');
}

function viaOf(flags: UpgradeFlags): RunOptions['via'] {
  const via = flags.via ?? (flags['migrate-queues'] ? [] : undefined);
  if (via === undefined) return undefined;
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
  return via;
}

function checkAllAtOnce(flags: UpgradeFlags): void {
  if (flags['drain-queues'] && !flags['all-at-once']) throw new UsageError('--drain-queues needs --all-at-once');
  const perNode = (['nodes', 'canary', 'soak'] as const).find((name) => flags[name] !== undefined);
  if (flags['all-at-once'] && perNode !== undefined) {
    throw new UsageError(`--${perNode} cannot be used with --all-at-once, which upgrades all nodes together`);
  }
}
