import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { httpTo } from '../../cli/declaration/access.ts';
import { vhost } from '../../cli/flags/input.ts';
import { newRunFlags, overrideFlags, timeoutFlag } from '../../cli/flags/operations.ts';
import type { Result } from '../../format/result.ts';
import { migrationCommand } from '../../operations/migrate-queues/entry.ts';
import { migrateQueuesSpec } from '../../operations/migrate-queues/spec.ts';
import { checkTimeouts } from '../../runs/options/operation-flags.ts';

export default class MigrateQueuesFinish extends BaseCommand<typeof MigrateQueuesFinish> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Closes the old virtual host after run --into, and moves its remaining messages';
  static override description =
    'Disconnects the clients that still use the old virtual host, and does not let them connect again. Streams and the messages of delayed-message exchanges stay behind. This cannot be undone once it has ended. `migrate-queues status` lists the remaining clients.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [
      httpTo('every node', 'administrator'),
      'the plugin rabbitmq_shovel; for a new virtual host, rabbitmq_federation too',
    ],
  };
  static override guide = 'docs/queues.md';
  static override flags = {
    vhost,
    ...newRunFlags,
    ...timeoutFlag(migrateQueuesSpec),
    ...overrideFlags(migrateQueuesSpec),
  };
  static override preview = { command: 'migrate-queues status' };
  static override stopsGracefully = true;
  // Per request.
  static override timeout = 60;
  static override examples = [
    '# Close shop, after its clients have moved',
    'rabbitctl -C prod migrate-queues finish -p shop',
  ];

  override validate(): void {
    checkTimeouts(migrateQueuesSpec, this.flags);
  }

  async run(): Promise<Result> {
    return migrationCommand('finish', this.context);
  }
}
