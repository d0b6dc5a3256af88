import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { httpTo } from '../../cli/declaration/access.ts';
import { vhost } from '../../cli/flags/input.ts';
import { checkSelection, selectionFlags } from '../../cli/flags/migration.ts';
import { newRunFlags, overrideFlags, timeoutFlag } from '../../cli/flags/operations.ts';
import type { Result } from '../../format/result.ts';
import { migrationCommand } from '../../operations/migrate-queues/entry.ts';
import { migrateQueuesSpec } from '../../operations/migrate-queues/spec.ts';
import { checkTimeouts } from '../../runs/options/operation-flags.ts';

export default class MigrateQueuesRun extends BaseCommand<typeof MigrateQueuesRun> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Converts the classic queues of one virtual host to quorum queues, with their messages';
  static override description =
    'All clients of the virtual host are disconnected, and cannot connect while the messages move. Exclusive and auto-delete queues end with their clients; the run blocks if an auto-delete queue has a backlog. A converted queue stays a quorum queue, also after `abort`; `change-queue` can convert it back. With --into, clients stay connected until `migrate-queues finish`. `migrate-queues plan` estimates the downtime and changes nothing.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [
      httpTo('every node', 'administrator'),
      'optional: SSH to every node, with sudo, to read its log and the definitions that it imports at boot',
      'the plugin rabbitmq_shovel; for a new virtual host, rabbitmq_federation too',
    ],
  };
  static override guide = 'docs/queues.md';
  static override flags = {
    ...selectionFlags,
    vhost,
    ...newRunFlags,
    ...timeoutFlag(migrateQueuesSpec),
    ...overrideFlags(migrateQueuesSpec),
  };
  static override preview = { command: 'migrate-queues plan', options: Object.keys(selectionFlags) };
  static override stopsGracefully = true;
  // Per request.
  static override timeout = 60;
  static override examples = [
    '# Convert the queues in place, with a downtime',
    'rabbitctl -C prod migrate-queues run -p shop',
    '# Copy them to a new virtual host, to which clients move one by one',
    'rabbitctl -C prod migrate-queues run -p shop --into shop-quorum',
  ];

  override validate(): void {
    checkSelection(this.flags);
    checkTimeouts(migrateQueuesSpec, this.flags);
  }

  async run(): Promise<Result> {
    return migrationCommand('run', this.context);
  }
}
