import { resolve } from 'node:path';
import { commandToType } from '../../advice.js';
import { UsageError } from '../../errors.js';
import type { NodeOptions } from '../asked-node.js';
import { type Action, actions, checkOptions, nothingAsked, runOptionsOf } from '../asked-options.js';
import { commandOf } from '../run-kind.js';
import type { RestorePart, RunOptions } from '../run-options.js';

/** The command line of `backup` or `restore`. */
export interface BackupWords {
  readonly args: { readonly directory: readonly string[] };
  readonly flags: Omit<NodeOptions, 'definitions'> & {
    readonly cold?: boolean;
    readonly 'with-secrets'?: boolean;
    readonly definitions?: boolean;
    readonly configuration?: boolean;
    readonly data?: boolean;
    /** Used only by `restore`; the option of the same name in other commands is unrelated. */
    readonly nodes?: readonly string[] | string | undefined;
  };
}

export interface AskedWords {
  readonly action: Action;
  readonly directory: string | undefined;
  readonly run: string | undefined;
}

export type BackupKind = 'backup' | 'restore';

/** Validates the command line without contacting the cluster. Throws UsageError. */
export function checkBackup(kind: BackupKind, asked: BackupWords): void {
  const { action } = wordsOf(kind, asked.args.directory);
  const { nodes: _, definitions: __, ...flags } = asked.flags;
  checkOptions(action, flags, () => (kind === 'backup' ? backupOptions : restoreOptions)(asked));
}

/** Parses the command-line arguments. Throws UsageError. */
export function wordsOf(kind: BackupKind, words: readonly string[]): AskedWords {
  const [first = '', ...rest] = words;
  const action = actions.find((known) => known === first);
  const forRun = action === undefined || action === 'plan' || action === 'run';
  const [directory, ...more] = action === undefined ? words : rest;
  const surplus = forRun || action === 'history' ? more : rest;
  const usage = `${commandToType(commandOf[kind], ['DIRECTORY'])}, or to preview: ${commandToType(commandOf[kind], ['plan', 'DIRECTORY'])}. For a run in progress: status, resume, abort`;
  if (surplus.length > 0) throw new UsageError(`too many arguments: ${surplus.join(' ')}`, { hint: usage });
  if (forRun && directory === undefined) throw new UsageError('missing argument: DIRECTORY', { hint: usage });
  return { action: action ?? 'run', directory: forRun ? directory : undefined, run: forRun ? undefined : directory };
}

/** Builds the run options of a backup. Throws UsageError. */
export function backupOptions({ args, flags }: BackupWords): RunOptions {
  return optionsOf('backup', args.directory, flags, {
    coldBackup: flags.cold === true,
    ...(flags['with-secrets'] === true && { withSecrets: true }),
  });
}

const parts: readonly RestorePart[] = ['definitions', 'configuration', 'data'];

/** Builds the run options of a restore. Throws UsageError for invalid combinations. */
export function restoreOptions({ args, flags }: BackupWords): RunOptions {
  const restores = parts.filter((part) => flags[part] === true);
  if (restores.length === 0) {
    throw new UsageError('specify what to restore', {
      hint: 'Use --definitions and --configuration on a running cluster, or --data when all nodes are stopped.',
    });
  }
  if (restores.includes('data') && (restores.length > 1 || flags.nodes !== undefined))
    throw new UsageError('--data must be used alone: it restores all nodes while they are stopped');
  if (flags.nodes !== undefined && !restores.includes('configuration'))
    throw new UsageError('--nodes needs --configuration: definitions apply to the whole cluster');
  return optionsOf('restore', args.directory, flags, { restores });
}

function optionsOf(
  kind: BackupKind,
  words: readonly string[],
  { nodes, definitions: _ofRestore, ...flags }: BackupWords['flags'],
  more: Partial<RunOptions>,
): RunOptions {
  const { directory = '' } = wordsOf(kind, words);
  const chosen = kind === 'restore' && typeof nodes === 'object' ? nodes : undefined;
  const asked = { ...nothingAsked, ...flags, 'backup-dir': resolve(directory), nodes: chosen };
  return { ...runOptionsOf(kind, asked), ...more };
}
