import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo, ownerSshTo } from '../cli/declaration/access.ts';
import { overrideFlags, restoreArguments, runFlags, timeoutFlag } from '../cli/flags/operations.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import type { Result } from '../format/result.ts';
import { runRestore } from '../operations/restore/entry.ts';
import { restoreSpec } from '../operations/restore/spec.ts';
import { restoreOptions } from '../run-options/backups.ts';
import { parseDirectoryArguments } from '../runs/options/directory-arguments.ts';
import { checkOptions } from '../runs/options/operation-flags.ts';

export default class Restore extends BaseCommand<typeof Restore> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Restores definitions, configuration files or data from a backup, also onto new machines';
  static override description =
    "--definitions adds and overwrites objects, and gives users the passwords of the backup; it deletes no object. --configuration overwrites each node's files. --data needs a stopped cluster, and replaces all its messages with those of the backup; the previous data stays on each machine. `plan` shows what would change.";
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [
      `with --definitions, and with --configuration if the cluster answers: ${httpTo('every node', 'administrator')}`,
      `with --configuration and --data: ${ownerSshTo('every node')}`,
      'with --data: the same RabbitMQ series on every node; the nodes must be stopped, unless they are new and you also give --configuration',
    ],
  };
  static override risky = true;
  static override guide = 'docs/backup.md';
  static override args = restoreArguments;
  static override flags = {
    ...optionFlags(restoreOptions),
    ...runFlags,
    ...timeoutFlag(restoreSpec),
    ...overrideFlags(restoreSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# See which definitions differ from the backup',
    'rabbitctl -C prod restore plan /backups/prod-monday --definitions',
    '# Restore definitions and configuration files',
    'rabbitctl -C prod restore /backups/prod-monday --definitions --configuration',
    '# Restore the data, after stop-cluster',
    'rabbitctl -C prod restore /backups/prod-monday --data',
    '# Restore onto new machines that have the old host names',
    'rabbitctl -C prod restore /backups/prod-monday --configuration --data',
  ];

  override validate(): void {
    const { action, directory } = parseDirectoryArguments(restoreSpec, this.args.directory);
    checkOptions(restoreSpec, action, this.flags, () => restoreSpec.options(this.flags, [directory]));
  }

  async run(): Promise<Result> {
    return runRestore(this.context, this.args.directory);
  }
}
