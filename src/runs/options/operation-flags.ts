import { commandOf, type RunKind } from '../../cluster/stored-runs/run-kind.ts';
import { type Override, overrides, type RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { defaultTimeouts, type StateName } from '../../cluster/stored-runs/state-name.ts';
import { UsageError } from '../../errors.ts';
import { anyPackageSystem } from '../../machines/packages/package-systems.ts';
import type { Action } from '../../run-options/actions.ts';
import { definedFields, type GivenFor, type OptionTable, type Stored } from '../../run-options/declare.ts';
import type { rollingRestartOptions } from '../../run-options/nodes.ts';
import { defaultOptions } from '../../run-options/shared.ts';
import { type DeclaredOptions, optionTables } from '../../run-options/tables.ts';
import { nearest } from '../../text/nearest.ts';

/** The flags that all operations read, as they were typed. */
export interface OperationFlags {
  readonly 'state-timeout'?: Readonly<Record<string, number>>;
  readonly accept?: boolean;
  readonly [allow: `allow-${string}`]: boolean | undefined;
}

/** The flags of an operation with this table of options. */
export type FlagsFor<Table extends OptionTable> = OperationFlags & GivenFor<Table>;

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

/**
 * Builds the options of a new run from the table of its operation. `names` are the nodes, queue or directory on the
 * command line. Throws UsageError for invalid combinations of the options that operations share.
 */
export function runOptionsOf<Flags extends OperationFlags>(
  kind: RunKind,
  flags: Flags,
  names: readonly string[] = [],
): RunOptions {
  checkSharedFlags(flags as object);
  const stored = storedFields(optionTables[commandOf[kind]] ?? {}, flags, names) as DeclaredOptions;
  return {
    kind,
    ...defaultOptions,
    ...stored,
    ...(stored.commands && { packages: 'command' }),
    timeouts: flags['state-timeout'] ?? {},
    overrides: overridesOf(flags),
  };
}

/** Returns what a plan stores for the options of a table. */
export function storedFields<Table extends OptionTable>(table: Table, flags: object, names: readonly string[] = []) {
  const fields = Object.entries(table).map(([field, option]) => [field, option.store?.({ ...flags }, names)]);
  return definedFields(Object.fromEntries(fields)) as Stored<Table>;
}

function checkSharedFlags(flags: GivenFor<typeof rollingRestartOptions>): void {
  if (flags['cold-backup'] && flags['backup-dir'] === undefined) {
    throw new UsageError('--cold-backup needs --backup-dir, the directory for the backups');
  }
  if (flags.trial && flags['skip-trial']) throw new UsageError('--trial and --skip-trial cannot be used together');
  const commands = [flags['stop-command'], flags['start-command'], flags['version-command']];
  if (commands.some(Boolean) && !commands.every(Boolean)) {
    throw new UsageError('custom commands need all of --stop-command, --start-command and --version-command');
  }
}

/** Throws UsageError for an `--erlang` that no run can install. */
export function checkErlang({
  erlang,
  packages,
}: {
  readonly erlang?: string | undefined;
  readonly packages?: string | undefined;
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
