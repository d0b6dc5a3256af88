import { resolve } from 'node:path';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import { checkErlang, definedFields, type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.ts';
import { type AddNodePlan, withInstall } from '../add-node/options.ts';

export interface CreationFlags extends OperationFlags {
  readonly install?: boolean;
  readonly erlang?: string | undefined;
  readonly 'install-version'?: string | undefined;
  readonly name?: string | undefined;
  readonly definitions?: string | undefined;
  readonly admin?: string | undefined;
  readonly 'admin-password-file'?: string | undefined;
  readonly guest?: NonNullable<CreationOptions['guest']>;
  readonly 'guest-password-file'?: string | undefined;
}

export interface CreationOptions extends RunOptions {
  /** Name of the new cluster. */
  readonly clusterName?: string;
  /** Local definitions file to import into the new cluster. */
  readonly definitions?: string;
  /** Administrator to create in the new cluster. The password comes from a file or a prompt, never from an option. */
  readonly admin?: string;
  readonly adminPasswordFile?: string;
  /** What to do with the user guest. */
  readonly guest?: 'keep' | 'delete' | 'change-password';
  readonly guestPasswordFile?: string;
}

export interface CreationPlan extends AddNodePlan {
  readonly options: CreationOptions;
}

/** Throws UsageError for invalid combinations. */
export function creationOptionsOf(flags: CreationFlags, nodes: readonly string[]): CreationOptions {
  const { install, 'install-version': installVersion, erlang, name: clusterName } = flags;
  checkErlang(flags);
  if (installVersion !== undefined && !install) throw new UsageError('--install-version needs --install');
  if (erlang !== undefined && !install) throw new UsageError('--erlang needs --install');
  return {
    ...withInstall(runOptionsOf('create-cluster', { ...flags, nodes }), install),
    ...definedFields({ installVersion, erlang, clusterName, ...setupOptions(flags) }),
  };
}

/** Returns the options for a new cluster. Paths are absolute because the run may be resumed from another directory. */
function setupOptions(flags: CreationFlags) {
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
    admin,
    definitions: absolutePath(flags.definitions),
    guest: guest === 'keep' ? undefined : guest,
    adminPasswordFile: absolutePath(adminPasswordFile),
    guestPasswordFile: absolutePath(guestPasswordFile),
  };
}
