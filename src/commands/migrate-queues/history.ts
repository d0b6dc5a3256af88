import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { optional, text } from '../../cli/flags/input.ts';
import type { Result } from '../../format/result.ts';
import { migrationCommand } from '../../operations/migrate-queues/entry.ts';

export default class MigrateQueuesHistory extends BaseCommand<typeof MigrateQueuesHistory> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Lists the runs that this machine recorded, or the steps of one run';
  static override description = 'Only reads. To see the steps of one run, give its id.';
  static override needs: Needs = { via: 'cluster', lines: ['the journals on this machine'] };
  static override onlyReads = true;
  static override guide = 'docs/queues.md';
  static override args = { run: optional(text('a run id')) };
  static override readonly formatter = 'table';
  static override examples = ['# List the runs', 'rabbitctl -C prod migrate-queues history'];

  async run(): Promise<Result> {
    return migrationCommand('history', this.context, this.args.run);
  }
}
