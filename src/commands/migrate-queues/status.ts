import { BaseCommand } from '../../cli/base-command.js';
import type { Result } from '../../format/result.js';

export default class MigrateQueuesStatus extends BaseCommand<typeof MigrateQueuesStatus> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Shows the open migrations, and the queues that hold their messages';
  // Per request.
  static override timeout = 60;
  static override examples = ['rabbitctl -C prod migrate-queues status'];

  async run(): Promise<Result> {
    const { migrationCommand } = await import('../../operations/migration-operation.js');
    return migrationCommand('status', this.context);
  }
}
