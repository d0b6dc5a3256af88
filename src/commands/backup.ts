import { BaseCommand, type Needs } from '../cli/base-command.js';
import { backupArguments, backupFlags } from '../cli/flags/operations.js';
import { httpTo, ownerSshTo } from '../cli/support/access.js';
import type { Result } from '../format/result.js';
import { validateBackupInput } from '../operations/backup/options.js';

export default class Backup extends BaseCommand<typeof Backup> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Backs up definitions and configuration to a local directory; --cold includes the data directories';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [httpTo('every node', 'administrator'), ownerSshTo('every node'), 'a new or empty local directory'],
  };
  static override takesRetry = true;
  static override guide = 'docs/backup.md';
  static override args = backupArguments;
  static override flags = backupFlags;
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod backup /backups/prod-monday',
    'rabbitctl -C prod backup plan /backups/prod-monday --cold',
    'rabbitctl -C prod backup /backups/prod-monday --cold --yes',
  ];

  override validate(): void {
    validateBackupInput('backup', this);
  }

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../operations/backup/entry.js')).runBackup(this.context);
  }
}
