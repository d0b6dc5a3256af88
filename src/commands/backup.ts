import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo, ownerSshTo } from '../cli/declaration/access.ts';
import { belongsTo } from '../cli/flags/input.ts';
import { backupArguments, overrideFlags, timeoutFlag } from '../cli/flags/operations.ts';
import { rollingFlags } from '../cli/flags/rolling.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import type { Result } from '../format/result.ts';
import { runBackup } from '../operations/backup/entry.ts';
import { backupSpec } from '../operations/backup/spec.ts';
import { backupOptions } from '../run-options/backups.ts';
import { parseDirectoryArguments } from '../runs/options/directory-arguments.ts';
import { checkOptions } from '../runs/options/operation-flags.ts';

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
    ...optionFlags(backupOptions),
    ...rollingFlags,
    progress: belongsTo(['cold'], rollingFlags.progress),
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
