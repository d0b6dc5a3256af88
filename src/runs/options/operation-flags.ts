import { resolve } from 'node:path';
import type { RunKind } from '../../cluster/stored-runs/run-kind.ts';
import {
  defaultOptions,
  type Hook,
  type Override,
  overrides,
  type RunOptions,
} from '../../cluster/stored-runs/run-options.ts';
import { defaultTimeouts, type StateName } from '../../cluster/stored-runs/state-name.ts';
import { UsageError } from '../../errors.ts';
import type { CommandTemplates } from '../../machines/packages/command.ts';
import { anyPackageSystem } from '../../machines/packages/package-systems.ts';
import { isWindows } from '../../system/platform.ts';
import { nearest } from '../../text/nearest.ts';

/** The subcommands of every operation. */
export const actions = ['plan', 'run', 'status', 'resume', 'abort', 'history'] as const;
export type Action = (typeof actions)[number];

/** The options that several operations share, as they were typed. Each command has a subset. */
export interface OperationFlags {
  /** A string is the `--nodes` of other commands, which no operation accepts. */
  readonly nodes?: readonly string[] | string | undefined;
  readonly canary?: number | undefined;
  readonly soak?: number | undefined;
  readonly 'hook-before'?: readonly string[] | undefined;
  readonly 'hook-after'?: readonly string[] | undefined;
  readonly 'hook-switch'?: readonly string[] | undefined;
  readonly 'hook-on'?: Hook['where'];
  readonly 'state-timeout'?: Readonly<Record<string, number>>;
  readonly 'backup-dir'?: string | undefined;
  readonly 'cold-backup'?: boolean;
  readonly 'stop-command'?: readonly string[] | undefined;
  readonly 'start-command'?: readonly string[] | undefined;
  readonly 'version-command'?: readonly string[] | undefined;
  readonly 'commands-on'?: CommandTemplates['where'];
  readonly accept?: boolean;
  readonly trial?: boolean;
  readonly 'skip-trial'?: boolean;
  readonly 'sync-mirrors'?: boolean;
  readonly 'sync-cookie'?: boolean;
  readonly 'keep-connections'?: boolean;
  readonly [allow: `allow-${string}`]: boolean | undefined;
}

/** Validates the options of a new run, or those that `resume` and `abort` can change. Throws UsageError. */
export function checkOptions(
  spec: HasStates,
  action: Action | undefined,
  flags: OperationFlags,
  buildRunOptions: () => unknown,
): void {
  if (action === 'status' || action === 'history') return;
  if (action !== 'resume' && action !== 'abort') buildRunOptions();
  checkTimeouts(spec, flags);
}

export interface HasStates {
  readonly states: readonly StateName[];
}

/** Builds the options that operations share. Throws UsageError for invalid combinations. */
export function runOptionsOf(kind: RunKind, flags: OperationFlags): RunOptions {
  const { canary, 'backup-dir': typedDir, 'cold-backup': coldBackup = false, 'hook-on': where = 'local' } = flags;
  // By its drive, a stored path shows that it is from Windows.
  const backupDir = isWindows && typedDir ? resolve(typedDir) : typedDir;
  if (coldBackup && backupDir === undefined) {
    throw new UsageError('--cold-backup needs --backup-dir, the directory for the backups');
  }
  if (flags.trial && flags['skip-trial']) throw new UsageError('--trial and --skip-trial cannot be used together');
  const nodes = typeof flags.nodes === 'string' ? undefined : flags.nodes;
  const commands = commandsOf(flags);
  const hook = (argv: readonly string[] | undefined): Hook | undefined => argv && { argv, where };
  return {
    kind,
    ...definedFields({ nodes, canary, backupDir, commands }),
    ...definedFields({ hookBefore: hook(flags['hook-before']), hookAfter: hook(flags['hook-after']) }),
    ...(flags['sync-mirrors'] === true && { syncMirrors: true }),
    ...(flags['sync-cookie'] === true && { syncCookie: true }),
    ...(flags['keep-connections'] === true && { keepConnections: true }),
    ...defaultOptions,
    ...definedFields({
      soak: flags.soak,
      timeouts: flags['state-timeout'],
      packages: commands && ('command' as const),
    }),
    coldBackup,
    overrides: overridesOf(flags),
  };
}

/** Its path is absolute, because a resume may run in another directory. */
export function switchHookOf(flags: OperationFlags): Pick<RunOptions, 'hookSwitch'> {
  const [program, ...words] = flags['hook-switch'] ?? [];
  if (!program) return {};
  return { hookSwitch: { argv: [program.includes('/') ? resolve(program) : program, ...words], where: 'local' } };
}

/** Throws UsageError for an `--erlang` that no run can install. */
export function checkErlang({
  erlang,
  packages,
}: {
  readonly erlang?: string | undefined;
  readonly packages?: string;
}): void {
  if (erlang === undefined) return;
  if (!/^\d[\w.:~+^-]*$/.test(erlang)) {
    throw new UsageError(`--erlang takes a version such as 27, 27.3.4 or 1:27.3.4-1, not "${erlang}"`);
  }
  if (packages === 'command') {
    throw new UsageError(`--erlang needs ${anyPackageSystem}`, {
      hint: 'With --packages command, omit --erlang and let your --install-command install Erlang.',
    });
  }
}

function commandsOf(flags: OperationFlags): CommandTemplates | undefined {
  const { 'stop-command': stop, 'start-command': start, 'version-command': version } = flags;
  if (stop && start && version) return { stop, start, version, where: flags['commands-on'] ?? 'node' };
  if ((stop ?? start ?? version) === undefined) return undefined;
  throw new UsageError('custom commands need all of --stop-command, --start-command and --version-command');
}

/** The options `--allow-…` that were given. */
export const overridesOf = (flags: OperationFlags): readonly Override[] =>
  (Object.keys(overrides) as Override[]).filter((name) => flags[`allow-${name}`] === true);

/** Throws UsageError for a state that no operation has. Scripts may pass one list to several operations. */
export function checkTimeouts({ states }: HasStates, flags: OperationFlags): void {
  const unknown = Object.keys(flags['state-timeout'] ?? {}).find((state) => !Object.hasOwn(defaultTimeouts, state));
  if (unknown === undefined) return;
  const likely = nearest(unknown, states);
  throw new UsageError(`--state-timeout: unknown state ${unknown}`, {
    hint: likely === undefined ? `Valid states: ${[...new Set(states)].join(', ')}.` : `Did you mean ${likely}?`,
  });
}

/** Drops undefined fields. */
export function definedFields<T extends object>(fields: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as never;
}
