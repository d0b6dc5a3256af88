import { resolve } from 'node:path';
import { commandToType } from '../../advice.js';
import { compareVersions } from '../../cluster/capabilities.js';
import type { RunKind, StopKind } from '../../cluster/runs/run-kind.js';
import { type Hook, type Override, overrides, type RunOptions } from '../../cluster/runs/run-options.js';
import { defaultTimeouts, type StateName } from '../../cluster/runs/state-name.js';
import { UsageError } from '../../errors.js';
import { nearest } from '../../nearest.js';
import type { CommandTemplates } from '../../ssh/packages/command.js';
import { rabbitVersion } from '../../ssh/packages/package-manager.js';

/** The subcommands of every operation. */
export const actions = ['plan', 'run', 'status', 'resume', 'abort', 'history'] as const;
export type Action = (typeof actions)[number];

/** The options of a rolling operation as they were typed. */
export interface OperationFlags {
  readonly to?: string | undefined;
  readonly erlang?: string | undefined;
  readonly via?: RunOptions['via'];
  readonly 'migrate-queues'?: boolean;
  readonly nodes: readonly string[] | undefined;
  readonly canary: number | undefined;
  readonly soak: number | undefined;
  readonly 'hook-before': readonly string[] | undefined;
  readonly 'hook-after': readonly string[] | undefined;
  readonly 'hook-on': Hook['where'];
  readonly 'hook-stopped'?: readonly string[] | undefined;
  readonly reboot?: boolean;
  readonly 'if-needed'?: boolean;
  readonly put?: string | undefined;
  readonly 'state-timeout': Readonly<Record<string, number>>;
  readonly 'backup-dir': string | undefined;
  readonly 'cold-backup': boolean;
  readonly packages?: RunOptions['packages'];
  readonly 'install-command'?: readonly string[] | undefined;
  readonly 'stage-command'?: readonly string[] | undefined;
  readonly 'stop-command'?: readonly string[] | undefined;
  readonly 'start-command'?: readonly string[] | undefined;
  readonly 'version-command'?: readonly string[] | undefined;
  readonly 'commands-on'?: CommandTemplates['where'];
  readonly 'all-at-once'?: boolean;
  readonly 'drain-queues'?: boolean;
  readonly trial?: boolean;
  readonly 'skip-trial'?: boolean;
  readonly hold?: boolean;
  readonly 'parallel-stage'?: number | undefined;
  readonly 'feature-flags'?: RunOptions['featureFlags'];
  readonly khepri?: boolean;
  readonly 'sync-mirrors'?: boolean;
  readonly 'sync-cookie'?: boolean;
  readonly 'with-replicas'?: boolean;
  readonly install?: boolean;
  readonly 'install-version'?: string | undefined;
  readonly ram?: boolean;
  readonly name?: string | undefined;
  readonly definitions?: string | undefined;
  readonly admin?: string | undefined;
  readonly 'admin-password-file'?: string | undefined;
  readonly guest?: NonNullable<RunOptions['guest']>;
  readonly 'guest-password-file'?: string | undefined;
  readonly [allow: `allow-${string}`]: boolean | undefined;
}

/** Validates the command line without contacting the cluster. Throws UsageError. */
export function validateOperationInput(
  kind: RunKind,
  { args, flags }: { readonly args: { readonly action: Action | undefined }; readonly flags: OperationFlags },
): void {
  checkOptions(args.action, flags, () => runOptionsOf(kind, flags));
}

/** Validates the options of a new run, or those that `resume` and `abort` can change. Throws UsageError. */
export function checkOptions(
  action: Action = 'run',
  flags: Partial<OperationFlags>,
  buildRunOptions: () => unknown,
): void {
  if (action === 'plan' || action === 'run') buildRunOptions();
  if (action === 'resume' || action === 'abort') timeoutsOf(flags['state-timeout'] ?? {});
}

/** Options for stopping or starting all nodes; each command has a subset. */
export type ClusterStopFlags = Partial<Omit<OperationFlags, 'nodes' | 'canary'>>;

/** Validates the command line of a cluster stop or start. Throws UsageError. */
export function validateStopInput(
  kind: StopKind,
  { args, flags }: { readonly args: { readonly action: Action | undefined }; readonly flags: ClusterStopFlags },
): void {
  checkOptions(args.action, flags, () => stopOptionsOf(kind, flags));
}

/** Builds the run options of a cluster stop or start. Throws UsageError. */
export const stopOptionsOf = (kind: StopKind, flags: ClusterStopFlags): RunOptions =>
  runOptionsOf(kind, { ...defaultOperationFlags, ...flags, nodes: undefined });

/** Defaults for commands that lack these options. */
export const defaultOperationFlags: OperationFlags = {
  ...{ nodes: undefined, canary: undefined, soak: undefined, 'hook-before': undefined, 'hook-after': undefined },
  ...{ 'hook-on': 'local', 'state-timeout': {}, 'backup-dir': undefined, 'cold-backup': false },
};

/** Builds the run options. Throws UsageError for invalid combinations. */
export function runOptionsOf(kind: RunKind, flags: OperationFlags): RunOptions {
  if (kind === 'upgrade' && flags.to === undefined && flags.erlang === undefined) {
    throw new UsageError('missing target version', {
      hint: `Specify it with --to: ${commandToType('rolling-upgrade', [], { to: '4.0.9' })}`,
    });
  }
  if (flags['cold-backup'] && flags['backup-dir'] === undefined) {
    throw new UsageError('--cold-backup needs --backup-dir, the directory for the backups');
  }
  if (flags.trial && flags['skip-trial']) throw new UsageError('--trial and --skip-trial cannot be used together');
  checkAllAtOnce(flags);
  checkErlang(flags);
  const via = viaOf(flags);
  const commands = commandsOf(kind, flags);
  const hook = (argv: readonly string[] | undefined): Hook | undefined => argv && { argv, where: flags['hook-on'] };
  return {
    kind: via !== undefined ? 'upgrade-via' : flags['all-at-once'] ? 'upgrade-all-at-once' : kind,
    ...(via !== undefined && { via, migrateQueues: flags['migrate-queues'] === true }),
    ...(flags['drain-queues'] === true && { drainQueues: true }),
    ...definedFields({
      target: flags.to,
      erlang: flags.erlang,
      nodes: flags.nodes,
      canary: flags.canary,
      backupDir: flags['backup-dir'],
      commands,
    }),
    ...definedFields({ hookBefore: hook(flags['hook-before']), hookAfter: hook(flags['hook-after']) }),
    ...definedFields({ clusterName: flags.name, ...creationOptions(flags) }),
    ...(flags['sync-mirrors'] === true && { syncMirrors: true }),
    ...(flags['sync-cookie'] === true && { syncCookie: true }),
    ...(flags['with-replicas'] === true && { withReplicas: true }),
    ...(flags['skip-trial'] === false && { trial: true }),
    soak: flags.soak ?? 0,
    parallelStage: flags['parallel-stage'] ?? 5,
    timeouts: timeoutsOf(flags['state-timeout']),
    packages: flags.packages ?? (commands === undefined ? 'auto' : 'command'),
    hold: flags.hold ?? false,
    coldBackup: flags['cold-backup'],
    overrides: overridesOf(flags),
    featureFlags: featureFlagsOf(flags),
    khepri: flags.khepri ?? false,
  };
}

/** Enabling a flag cannot be undone, so --yes does not do it in a run that only upgrades Erlang. */
function featureFlagsOf({ to, erlang, 'feature-flags': choice }: OperationFlags): RunOptions['featureFlags'] {
  return choice === 'ask' && to === undefined && erlang !== undefined ? 'leave' : (choice ?? 'ask');
}

function checkErlang({ erlang, packages }: OperationFlags): void {
  if (erlang === undefined) return;
  if (!/^\d[\w.:~+^-]*$/.test(erlang)) {
    throw new UsageError(`--erlang takes a version such as 27, 27.3.4 or 1:27.3.4-1, not "${erlang}"`);
  }
  if (packages === 'command') {
    throw new UsageError('--erlang needs apt or dnf', {
      hint: 'With --packages command, omit --erlang and let your --install-command install Erlang.',
    });
  }
}

/** `--migrate-queues` alone makes a way with one hop. */
function viaOf(flags: OperationFlags): RunOptions['via'] {
  const via = flags.via ?? (flags['migrate-queues'] ? [] : undefined);
  if (via === undefined) return undefined;
  const option = flags.via === undefined ? '--migrate-queues' : '--via';
  if (!flags.to) throw new UsageError(`${option} needs --to, the version at the end of the way`);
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
    throw new UsageError('--via auto needs apt or dnf to list the versions', {
      hint: 'With --packages command, name them: --via 3.13.7,4.2.5',
    });
  }
  return via;
}

function checkAllAtOnce(flags: OperationFlags): void {
  if (flags['drain-queues'] && !flags['all-at-once']) throw new UsageError('--drain-queues needs --all-at-once');
  const perNode = (['nodes', 'canary', 'soak'] as const).find((name) => flags[name] !== undefined);
  if (flags['all-at-once'] && perNode !== undefined) {
    throw new UsageError(`--${perNode} cannot be used with --all-at-once, which upgrades all nodes together`);
  }
}

/** Returns the options for a new cluster. Paths are absolute because the run may be resumed from another directory. */
function creationOptions(flags: OperationFlags) {
  const { admin, guest = 'keep' } = flags;
  const [adminPasswordFile, guestPasswordFile] = [flags['admin-password-file'], flags['guest-password-file']];
  if (admin === '') throw new UsageError('--admin: the user name must not be empty');
  if (adminPasswordFile !== undefined && admin === undefined) {
    throw new UsageError('--admin-password-file needs --admin NAME');
  }
  const changesPassword = guest === 'change-password';
  if (guestPasswordFile !== undefined && !changesPassword) {
    throw new UsageError('--guest-password-file needs --guest change-password');
  }
  if (changesPassword && admin !== undefined && adminPasswordFile === undefined && guestPasswordFile === undefined) {
    throw new UsageError('cannot prompt for two passwords', {
      hint: 'Pass one of them in a file: --admin-password-file or --guest-password-file',
    });
  }
  const absolutePath = (file: string | undefined) => (file === undefined ? undefined : resolve(file));
  return {
    ...{ admin, definitions: absolutePath(flags.definitions), guest: guest === 'keep' ? undefined : guest },
    ...{ adminPasswordFile: absolutePath(adminPasswordFile), guestPasswordFile: absolutePath(guestPasswordFile) },
  };
}

function commandsOf(kind: RunKind, flags: OperationFlags): CommandTemplates | undefined {
  const { 'install-command': install, 'stop-command': stop, 'start-command': start } = flags;
  const { 'version-command': version, 'stage-command': stage } = flags;
  const hasCommands = [install, stop, start, version, stage].some((argv) => argv !== undefined);
  if (kind === 'upgrade' && flags.packages !== 'command') {
    if (hasCommands) throw new UsageError('custom commands need --packages command');
    return undefined;
  }
  if (kind !== 'upgrade' && !hasCommands) return undefined;
  if (stop && start && version && (install || kind !== 'upgrade')) {
    return { stop, start, version, ...definedFields({ install, stage }), where: flags['commands-on'] ?? 'node' };
  }
  throw new UsageError(
    kind === 'upgrade'
      ? '--packages command needs --install-command, --stop-command, --start-command and --version-command'
      : 'custom commands need all of --stop-command, --start-command and --version-command',
  );
}

/** The options `--allow-…` that were given. */
export const overridesOf = (flags: Partial<OperationFlags>): readonly Override[] =>
  (Object.keys(overrides) as Override[]).filter((name) => flags[`allow-${name}`] === true);

/** Throws UsageError for a state that does not exist. */
export function timeoutsOf(timeouts: Readonly<Record<string, number>>): RunOptions['timeouts'] {
  const known = Object.keys(defaultTimeouts);
  for (const state of Object.keys(timeouts)) {
    if (known.includes(state)) continue;
    const likely = nearest(state, known);
    throw new UsageError(`--state-timeout: unknown state ${state}`, {
      hint: likely === undefined ? `Valid states: ${known.join(', ')}.` : `Did you mean ${likely}?`,
    });
  }
  return timeouts as Partial<Record<StateName, number>>;
}

/** Drops undefined fields. */
function definedFields<T extends object>(fields: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as never;
}
