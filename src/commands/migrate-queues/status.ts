import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { httpTo } from '../../cli/declaration/access.ts';
import type { Result } from '../../format/result.ts';
import { migrationCommand } from '../../operations/migrate-queues/entry.ts';

export default class MigrateQueuesStatus extends BaseCommand<typeof MigrateQueuesStatus> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Shows the open migrations, and the queues that hold their messages';
  static override description = 'Only reads, and works from any machine.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [httpTo('every node', 'administrator')],
  };
  static override onlyReads = true;
  static override guide = 'docs/queues.md';
  // Per request.
  static override timeout = 60;
  static override examples = [
    '# See where the messages of a stopped migration are',
    'rabbitctl -C prod migrate-queues status',
  ];

  async run(): Promise<Result> {
    return migrationCommand('status', this.context);
  }
}
