import { BaseCommand, type Needs } from '../cli/base-command.js';
import { restoreArguments, restoreFlags } from '../cli/flags/operations.js';
import { httpTo, ownerSshTo } from '../cli/support/access.js';
import type { Result } from '../format/result.js';
import { validateBackupInput } from '../operations/backup/options.js';

export default class Restore extends BaseCommand<typeof Restore> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Restores a backup: definitions and configuration files to a running cluster, data to a stopped one';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [
      `with --definitions and --configuration: ${httpTo('every node', 'administrator')}`,
      `with --configuration and --data: ${ownerSshTo('every node')}`,
      'with --data: the same RabbitMQ series installed and stopped on every node',
    ],
  };
  static override risky = true;
  static override guide = 'docs/backup.md';
  static override args = restoreArguments;
  static override flags = restoreFlags;
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod restore plan /backups/prod-monday --definitions',
    'rabbitctl -C prod restore /backups/prod-monday --definitions --configuration',
    'rabbitctl -C prod restore /backups/prod-monday --data',
  ];

  override validate(): void {
    validateBackupInput('restore', this);
  }

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../operations/backup/entry.js')).runRestore(this.context);
  }
}
