import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { httpTo } from '../../cli/declaration/access.ts';
import { option, rabbitctlOnly } from '../../cli/flags/input.ts';
import { overrideFlags, runFlags, timeoutFlag } from '../../cli/flags/operations.ts';
import type { Result } from '../../format/result.ts';
import { migrationCommand } from '../../operations/migrate-queues/entry.ts';
import { migrateQueuesSpec } from '../../operations/migrate-queues/spec.ts';
import { checkTimeouts } from '../../runs/options/operation-flags.ts';

export default class MigrateQueuesAbort extends BaseCommand<typeof MigrateQueuesAbort> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Ends a migration early: returns the messages, and lets clients connect again';
  static override description =
    'Messages in holding queues return to their queues. Queues that are already quorum queues stay so. After `migrate-queues run --into`, this disconnects the clients of the new virtual host, and moves its messages to the old one. `migrate-queues status` shows where the messages are.';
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
    vhost: rabbitctlOnly(
      option('virtual host of a migration that lost its lock, or the source virtual host of run --into', 'p'),
    ),
    ...runFlags,
    ...timeoutFlag(migrateQueuesSpec),
    ...overrideFlags(migrateQueuesSpec),
  };
  static override preview = { command: 'migrate-queues status' };
  static override stopsGracefully = true;
  // Per request.
  static override timeout = 60;
  static override examples = [
    '# End the paused migration',
    'rabbitctl -C prod migrate-queues abort',
    '# Undo a run --into that began in shop',
    'rabbitctl -C prod migrate-queues abort -p shop',
  ];

  override validate(): void {
    checkTimeouts(migrateQueuesSpec, this.flags);
  }

  async run(): Promise<Result> {
    return migrationCommand('abort', this.context);
  }
}
