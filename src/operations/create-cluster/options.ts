import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import type { createClusterOptions } from '../../run-options/nodes.ts';
import { checkErlang, type FlagsFor, runOptionsOf } from '../../runs/options/operation-flags.ts';
import { checkedInstall } from '../add-node/options.ts';

export type CreationFlags = FlagsFor<typeof createClusterOptions>;

/** Throws UsageError for invalid combinations. */
export function creationOptionsOf(flags: CreationFlags, nodes: readonly string[]): RunOptions {
  const { install, 'install-version': installVersion, erlang } = flags;
  checkErlang(flags);
  if (installVersion !== undefined && !install) throw new UsageError('--install-version needs --install');
  if (erlang !== undefined && !install) throw new UsageError('--erlang needs --install');
  const options = checkedInstall(runOptionsOf('create-cluster', flags, nodes));
  checkUsers(flags);
  return options;
}

function checkUsers(flags: CreationFlags): void {
  const { admin, guest } = flags;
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
}
