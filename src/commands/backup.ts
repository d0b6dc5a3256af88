import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo, ownerSshTo } from '../cli/declaration/access.ts';
import { belongsTo, flag, rabbitctlOnly } from '../cli/flags/input.ts';
import { backupArguments, overrideFlags, restartNodeFlags, timeoutFlag } from '../cli/flags/operations.ts';
import type { Result } from '../format/result.ts';
import { runBackup } from '../operations/backup/entry.ts';
import { backupSpec } from '../operations/backup/spec.ts';
import { parseDirectoryArguments } from '../runs/options/directory-arguments.ts';
import { checkOptions } from '../runs/options/operation-flags.ts';

// With --cold, the options for restarting a node also apply.
const { 'backup-dir': _directory, 'cold-backup': _cold, ...coldBackupFlags } = restartNodeFlags;

export default class Backup extends BaseCommand<typeof Backup> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Backs up definitions and configuration to a local directory; --cold includes the data directories';
  static override description =
    'Without --cold, this only reads from the cluster, and saves no messages. With --cold, it restarts the nodes one at a time to copy their data, which disconnects the clients of each node in turn and drops the transient messages of its classic queues. The backup holds password hashes, so protect it. `plan` lists what would be copied.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [httpTo('every node', 'administrator'), ownerSshTo('every node'), 'a new or empty local directory'],
  };
  static override takesRetry = true;
  static override guide = 'docs/backup.md';
  static override args = backupArguments;
  static override flags = {
    cold: rabbitctlOnly(flag('include the data directories: stop, copy and start one node at a time')),
    'with-secrets': rabbitctlOnly(flag('include private keys and the Erlang cookie')),
    ...coldBackupFlags,
    soak: belongsTo(['cold'], coldBackupFlags.soak),
    'hook-before': belongsTo(['cold'], coldBackupFlags['hook-before']),
    'hook-after': belongsTo(['cold'], coldBackupFlags['hook-after']),
    'sync-mirrors': belongsTo(['cold'], coldBackupFlags['sync-mirrors']),
    'keep-connections': belongsTo(['cold'], coldBackupFlags['keep-connections']),
    ...timeoutFlag(backupSpec),
    ...overrideFlags(backupSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# Save the definitions and the configuration files',
    'rabbitctl -C prod backup /backups/prod-monday',
    '# Check whether the nodes can be stopped one at a time',
    'rabbitctl -C prod backup plan /backups/prod-monday --cold',
    '# Also save the messages, without a question',
    'rabbitctl -C prod backup /backups/prod-monday --cold --yes',
  ];

  override validate(): void {
    const { action, directory } = parseDirectoryArguments(backupSpec, this.args.directory);
    checkOptions(backupSpec, action, this.flags, () => backupSpec.options(this.flags, [directory]));
  }

  async run(): Promise<Result> {
    return runBackup(this.context, this.args.directory);
  }
}
