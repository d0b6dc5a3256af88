import { resolve } from 'node:path';
import { commandToType } from '../../advice.js';
import { commandOf } from '../../cluster/runs/run-kind.js';
import type { RestorePart, RunOptions } from '../../cluster/runs/run-options.js';
import { UsageError } from '../../errors.js';
import type { NodeOperationFlags } from '../../runs/options/node-arguments.js';
import {
  type Action,
  actions,
  checkOptions,
  defaultOperationFlags,
  runOptionsOf,
} from '../../runs/options/operation-flags.js';

/** The command line of `backup` or `restore`. */
export interface BackupCommandLine {
  readonly args: { readonly directory: readonly string[] };
  readonly flags: Omit<NodeOperationFlags, 'definitions'> & {
    readonly cold?: boolean;
    readonly 'with-secrets'?: boolean;
    readonly definitions?: boolean;
    readonly configuration?: boolean;
    readonly data?: boolean;
    /** Used only by `restore`; the option of the same name in other commands is unrelated. */
    readonly nodes?: readonly string[] | string | undefined;
  };
}

export interface BackupArguments {
  readonly action: Action;
  readonly directory: string | undefined;
  readonly run: string | undefined;
}

export type BackupKind = 'backup' | 'restore';

/** Validates the command line without contacting the cluster. Throws UsageError. */
export function validateBackupInput(kind: BackupKind, input: BackupCommandLine): void {
  const { action } = parseBackupArguments(kind, input.args.directory);
  const { nodes: _, definitions: __, ...flags } = input.flags;
  checkOptions(action, flags, () => (kind === 'backup' ? backupOptions : restoreOptions)(input));
}

/** Parses the command-line arguments. Throws UsageError. */
export function parseBackupArguments(kind: BackupKind, positionals: readonly string[]): BackupArguments {
  const [first = '', ...rest] = positionals;
  const action = actions.find((known) => known === first);
  const needsDirectory = action === undefined || action === 'plan' || action === 'run';
  const [directory, ...more] = action === undefined ? positionals : rest;
  const surplus = needsDirectory || action === 'history' ? more : rest;
  const usage = `${commandToType(commandOf[kind], ['DIRECTORY'])}, or to preview: ${commandToType(commandOf[kind], ['plan', 'DIRECTORY'])}. For a run in progress: status, resume, abort`;
  if (surplus.length > 0) throw new UsageError(`too many arguments: ${surplus.join(' ')}`, { hint: usage });
  if (needsDirectory && directory === undefined) throw new UsageError('missing argument: DIRECTORY', { hint: usage });
  return {
    action: action ?? 'run',
    directory: needsDirectory ? directory : undefined,
    run: needsDirectory ? undefined : directory,
  };
}

/** Builds the run options of a backup. Throws UsageError. */
export function backupOptions({ args, flags }: BackupCommandLine): RunOptions {
  return buildOptions('backup', args.directory, flags, {
    coldBackup: flags.cold === true,
    ...(flags['with-secrets'] === true && { withSecrets: true }),
  });
}

const restoreParts: readonly RestorePart[] = ['definitions', 'configuration', 'data'];

/** Builds the run options of a restore. Throws UsageError for invalid combinations. */
export function restoreOptions({ args, flags }: BackupCommandLine): RunOptions {
  const restores = restoreParts.filter((part) => flags[part] === true);
  if (restores.length === 0) {
    throw new UsageError('specify what to restore', {
      hint: 'Use --definitions and --configuration on a running cluster, or --data when all nodes are stopped.',
    });
  }
  if (restores.includes('data') && (restores.length > 1 || flags.nodes !== undefined))
    throw new UsageError('--data must be used alone: it restores all nodes while they are stopped');
  if (flags.nodes !== undefined && !restores.includes('configuration'))
    throw new UsageError('--nodes needs --configuration: definitions apply to the whole cluster');
  return buildOptions('restore', args.directory, flags, { restores });
}

function buildOptions(
  kind: BackupKind,
  positionals: readonly string[],
  { nodes, definitions: _definitions, ...flags }: BackupCommandLine['flags'],
  extraOptions: Partial<RunOptions>,
): RunOptions {
  const { directory = '' } = parseBackupArguments(kind, positionals);
  const chosen = kind === 'restore' && typeof nodes === 'object' ? nodes : undefined;
  const input = { ...defaultOperationFlags, ...flags, 'backup-dir': resolve(directory), nodes: chosen };
  return { ...runOptionsOf(kind, input), ...extraOptions };
}
