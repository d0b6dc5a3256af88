import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { httpTo } from '../../cli/declaration/access.ts';
import { flag, rabbitctlOnly } from '../../cli/flags/input.ts';
import { checkSelection, selectionFlags } from '../../cli/flags/migration.ts';
import type { Result } from '../../format/result.ts';

export default class MigrateQueuesPlan extends BaseCommand<typeof MigrateQueuesPlan> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Shows how mirrored and classic queues would become quorum queues, and what is in the way';
  static override description =
    'Changes none of your queues, and clients stay connected. --measure sends test messages through a temporary virtual host, and deletes it again.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [
      httpTo('every node', 'administrator'),
      'optional: SSH to every node, with sudo, to read its log and the definitions that it imports at boot',
      'before 3.10.13: SSH to every node, with sudo, to read its settings; otherwise that check is skipped',
      'with --measure: the plugin rabbitmq_shovel',
    ],
  };
  static override guide = 'docs/queues.md';
  static override onlyReads = { unless: 'measure' };
  static override stopsGracefully = true;
  static override flags = {
    ...selectionFlags,
    measure: rabbitctlOnly(flag('measure the speed of this cluster with test messages in a temporary virtual host')),
  };
  static override examples = [
    '# Plan for every virtual host',
    'rabbitctl -C prod migrate-queues plan',
    '# Plan for some queues, and measure how long the downtime would be',
    "rabbitctl -C prod migrate-queues plan -p shop --pattern '^orders' --measure",
    '# Plan a move to a new virtual host, as JSON',
    'rabbitctl -C prod migrate-queues plan -p shop --into shop-quorum -o json',
  ];

  override validate(): void {
    checkSelection(this.flags);
  }

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../../runs/migration/plan/report.ts')).showMigrationPlan(this.context);
  }
}
