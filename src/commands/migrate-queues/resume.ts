import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { httpTo } from '../../cli/declaration/access.ts';
import { option, rabbitctlOnly } from '../../cli/flags/input.ts';
import { overrideFlags, runFlags, timeoutFlag } from '../../cli/flags/operations.ts';
import type { Result } from '../../format/result.ts';
import { migrationCommand } from '../../operations/migrate-queues/entry.ts';
import { migrateQueuesSpec } from '../../operations/migrate-queues/spec.ts';
import { checkTimeouts } from '../../runs/options/operation-flags.ts';

export default class MigrateQueuesResume extends BaseCommand<typeof MigrateQueuesResume> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Continues a paused or killed migration';
  static override description =
    'The clients of the virtual host are disconnected until the messages are back in their queues, as in `migrate-queues run`. `migrate-queues status` shows how far the migration has come, and `migrate-queues abort` ends it instead.';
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
    vhost: rabbitctlOnly(option('resume only the migration of this virtual host', 'p')),
    ...runFlags,
    ...timeoutFlag(migrateQueuesSpec),
    ...overrideFlags(migrateQueuesSpec),
  };
  static override preview = { command: 'migrate-queues status' };
  static override stopsGracefully = true;
  // Per request.
  static override timeout = 60;
  static override examples = [
    '# Continue on the machine that began the migration',
    'rabbitctl -C prod migrate-queues resume',
    '# Continue on another machine',
    'rabbitctl -C prod migrate-queues resume --take-over',
  ];

  override validate(): void {
    checkTimeouts(migrateQueuesSpec, this.flags);
  }

  async run(): Promise<Result> {
    return migrationCommand('resume', this.context);
  }
}
